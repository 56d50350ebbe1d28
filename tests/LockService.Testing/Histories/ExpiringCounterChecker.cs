namespace LockService.Testing.Histories;

/// <summary>Checks the history of one counter that expires and is created again many times.</summary>
/// <remarks>
/// Every increment adds 1 and sends an <c>initial</c> of its own: its <see cref="ExpiringCounterCall.Id"/> times <see cref="Stride"/>. So
/// each value names the increment that created its incarnation. The first increment with a TTL sets the incarnation's expiry.
/// The checked properties:
/// <list type="bullet">
/// <item>An incarnation is created by an increment that was not rejected, and that returns its first value.</item>
/// <item>Within an incarnation, no two increments return the same value, and values never decrease.</item>
/// <item>An incarnation that was replaced never returns.</item>
/// <item>An incarnation does not end before its TTL. Without faults, it is not seen after its TTL.</item>
/// </list>
/// </remarks>
public static class ExpiringCounterChecker
{
    /// <summary>The distance between the initial values of two increments.</summary>
    public const long Stride = 1_000_000;

    /// <summary>Checks one counter.</summary>
    /// <param name="calls">All increments and reads.</param>
    /// <param name="tolerance">Returns the allowed error of a TTL, which is that of the instances' clocks.</param>
    /// <param name="hadFault">Returns whether a fault overlaps an interval. An outage extends a TTL.</param>
    public static CheckReport Check(
        IReadOnlyList<ExpiringCounterCall> calls,
        Func<TimeSpan, TimeSpan> tolerance,
        Func<TimeSpan, TimeSpan, bool> hadFault
    )
    {
        ArgumentNullException.ThrowIfNull(tolerance);
        ArgumentNullException.ThrowIfNull(hadFault);
        var violations = new List<string>();
        ExpiringCounterCall[] done = [.. calls.Where(call => call.Outcome == CallOutcome.Done)];
        ILookup<long, ExpiringCounterCall> incarnations = done.Where(call => call.Value is not null)
            .ToLookup(call => call.Value!.Value / Stride);
        foreach (IGrouping<long, ExpiringCounterCall> seen in incarnations)
        {
            ExpiringCounterCall? creator = calls.FirstOrDefault(call => call.Id == seen.Key);
            if (
                creator is not { Ttl: not null, Outcome: not CallOutcome.Rejected }
                || (creator.Outcome == CallOutcome.Done && creator.Value != (seen.Key * Stride) + 1)
            )
            {
                violations.Add($"The incarnation of {seen.First()} was not created by {creator}.");
                continue;
            }

            violations.AddRange(OrderViolations([.. seen]));

            // The incarnation was created between these two times, and was still there at the third.
            (TimeSpan earliest, TimeSpan latest) = (creator.Invoked, seen.Min(call => call.Completed));
            TimeSpan lastSeen = seen.Max(call => call.Invoked);

            // If the creator sent no TTL, an increment with an unknown outcome may have set one before the first that is known to.
            ExpiringCounterCall? first = SendsTtl(creator) ? creator : seen.Where(SendsTtl).MinBy(call => call.Value);
            (TimeSpan Sent, TimeSpan Ttl)[] possible =
            [
                .. calls
                    .Where(call => call == first || (first != creator && call.Outcome == CallOutcome.Unknown && SendsTtl(call)))
                    .Select(call => (call.Invoked, call.Ttl!.Value)),
            ];
            foreach (ExpiringCounterCall after in done.Where(call => call.Invoked > latest && call.Value / Stride != seen.Key))
            {
                if (possible.All(expiry => after.Completed < expiry.Sent + expiry.Ttl - tolerance(expiry.Ttl)))
                {
                    violations.Add($"The incarnation of {creator} ended early: {after}.");
                }

                // A read of a missing counter proves no replacement, because the instances' clocks may disagree about the expiry.
                if (after.Value is not null && after.Completed < lastSeen)
                {
                    violations.Add($"The incarnation of {creator} returned after it was replaced: {after}.");
                }
            }

            if (first is null)
            {
                continue;
            }

            TimeSpan latestEnd = (first == creator ? latest : first.Completed) + possible.Max(expiry => expiry.Ttl + tolerance(expiry.Ttl));
            violations.AddRange(
                seen.Where(call => call.Invoked > latestEnd && !hadFault(earliest, call.Completed))
                    .Select(call => $"The incarnation of {creator} outlived its TTL: {call}.")
            );
        }

        return new CheckReport(
            "expiring-counters",
            violations,
            new Dictionary<string, double> { ["calls"] = done.Length, ["incarnations"] = incarnations.Count }
        );
    }

    private static bool SendsTtl(ExpiringCounterCall call) => call.Ttl > TimeSpan.Zero;

    private static IEnumerable<string> OrderViolations(ExpiringCounterCall[] incarnation) =>
        from first in incarnation
        from second in incarnation
        let isDuplicate = first.Id < second.Id && first.Value == second.Value && first.Ttl is not null && second.Ttl is not null
        let isStale = first.Completed < second.Invoked && (second.Ttl is null ? second.Value < first.Value : second.Value <= first.Value)
        where isDuplicate || isStale
        select $"The value did not rise from {first} to {second}.";
}

/// <summary>An increment or a read of a counter that expires.</summary>
/// <param name="Id">A unique positive number.</param>
/// <param name="Ttl">The TTL that an increment sent, or <see cref="Timeout.InfiniteTimeSpan"/> if it sent none; null for a read.</param>
/// <param name="Invoked">When the first attempt was sent.</param>
/// <param name="Completed">When the last response arrived, or the client gave up.</param>
/// <param name="Outcome">Whether the call took effect, according to its response.</param>
/// <param name="Value">The value in the response; null if there was none, or the counter did not exist.</param>
public sealed record ExpiringCounterCall(long Id, TimeSpan? Ttl, TimeSpan Invoked, TimeSpan Completed, CallOutcome Outcome, long? Value);
