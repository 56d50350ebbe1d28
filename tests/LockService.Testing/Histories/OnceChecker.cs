namespace LockService.Testing.Histories;

/// <summary>Checks <c>once</c> values, which one client (the loader) computes for all. A turn is a loader's lease.</summary>
/// <remarks>
/// Only one client may compute a value at a time, and none while a fresh value exists. A loader whose lease has ended must not publish.
/// Every value that is read must have been published, and not replaced or removed before the read.
/// </remarks>
/// <param name="turns">The loaders' turns.</param>
/// <param name="reads">The values that clients received.</param>
/// <param name="removals">The removals, including those with an unknown outcome.</param>
public sealed class OnceChecker(IReadOnlyList<LoaderTurn> turns, IReadOnlyList<ValueRead> reads, IReadOnlyList<ValueRemoval> removals)
{
    /// <summary>Checks all values.</summary>
    /// <param name="drift">The maximum rate error of the instances' clocks, as a fraction.</param>
    /// <param name="early">The tolerance for a value that expires early.</param>
    /// <param name="late">
    /// The tolerance for a value that expires late, or null to skip this check because faults may have stopped the shared clock.
    /// </param>
    public CheckReport Check(double drift, TimeSpan early, TimeSpan? late)
    {
        var violations = new List<string>();
        foreach (string key in turns.Select(turn => turn.Key).Distinct())
        {
            LoaderTurn[] here = [.. turns.Where(turn => turn.Key == key).OrderBy(turn => turn.Granted)];
            violations.AddRange(Together(here));
            violations.AddRange(
                here.Where(turn => turn.Outcome == CallOutcome.Done && turn.Value is not null && SuccessorOf(turn) is not null)
                    .Select(turn => $"A loader published after its lease had ended: {turn}. The next turn was {SuccessorOf(turn)}.")
            );
            violations.AddRange(
                from turn in here
                from value in here
                where IsNeedless(turn, value, drift, early)
                select $"A turn was granted although a fresh value existed: {turn}. The value came from {value}."
            );
        }

        violations.AddRange(reads.Select(read => Fault(read, drift, late)).OfType<string>());
        return new CheckReport("once", violations, new Dictionary<string, double> { ["turns"] = turns.Count, ["reads"] = reads.Count });
    }

    private IEnumerable<string> Together(LoaderTurn[] here)
    {
        LoaderTurn? last = null;
        foreach (LoaderTurn turn in here.Where(turn => EndOf(turn) > turn.Granted))
        {
            if (last is not null && EndOf(last) > turn.Granted)
            {
                yield return $"Two turns overlap: {last}; {turn}.";
            }

            last = last is null || EndOf(turn) > EndOf(last) ? turn : last;
        }
    }

    /// <summary>The time until which the loader certainly held its turn. A removal of the value ends the turn early.</summary>
    private TimeSpan EndOf(LoaderTurn turn) =>
        removals
            .Where(removal => removal.Key == turn.Key && !(removal.Completed < turn.Invoked))
            .Select(removal => removal.Invoked)
            .Append(turn.Until)
            .Min();

    /// <summary>Returns a later turn that was granted before this loader sent its value, or null.</summary>
    private LoaderTurn? SuccessorOf(LoaderTurn turn) =>
        turns.FirstOrDefault(next => next.Key == turn.Key && next.Token > turn.Token && next.Granted < turn.PublishInvoked);

    /// <summary>
    /// Whether <paramref name="turn"/> was granted while the value from the earlier turn <paramref name="value"/> was still fresh. A value
    /// is published in the transaction that ends its turn, so it exists before any later turn begins.
    /// </summary>
    private bool IsNeedless(LoaderTurn turn, LoaderTurn value, double drift, TimeSpan early) =>
        value is { Value: not null, Outcome: CallOutcome.Done }
        && value.Token < turn.Token
        && turn.Granted < value.PublishInvoked + (value.Keep * (1 - (2 * drift))) - early
        && !turns.Any(other =>
            other.Key == value.Key && other.Value is not null && other.Token > value.Token && other.PublishInvoked < turn.Granted
        )
        && !removals.Any(removal =>
            removal.Key == value.Key && removal.Invoked < turn.Granted && !(removal.Completed < value.PublishInvoked)
        );

    /// <returns>The violation, or null if the read is valid.</returns>
    private string? Fault(ValueRead read, double drift, TimeSpan? late)
    {
        LoaderTurn? source = turns.FirstOrDefault(turn => turn.Key == read.Key && turn.Value == read.Value);
        string? fault =
            source is null || source.Outcome == CallOutcome.Rejected || source.PublishInvoked > read.Completed
                ? "The value was never published"
            : SuccessorOf(source) is not null ? "The value was published after its lease had ended"
            : turns.Any(next =>
                next.Key == read.Key
                && next is { Value: not null, Outcome: CallOutcome.Done }
                && next.Token > source.Token
                && next.PublishCompleted < read.Invoked
            )
                ? "The value had been replaced"
            : removals.Any(removal => removal.Key == read.Key && removal.Invoked > source.Granted && removal.Completed < read.Invoked)
                ? "The value had been removed"
            : source.Outcome == CallOutcome.Done && read.Invoked - source.PublishCompleted > (source.Keep * (1 + (2 * drift))) + late
                ? "The value had expired"
            : null;
        return fault is null ? null : $"{fault}: {read}, of {source}.";
    }
}
