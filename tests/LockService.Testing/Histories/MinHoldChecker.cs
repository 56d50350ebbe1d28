namespace LockService.Testing.Histories;

/// <summary>
/// Checks minimum hold times: a lock that is released early must not be granted again until its minimum hold time has elapsed, even if
/// instances fail.
/// </summary>
public static class MinHoldChecker
{
    /// <summary>Checks all exclusive grants that were released.</summary>
    /// <param name="history">The recorded operations.</param>
    /// <param name="inexact">The tolerance for clock error.</param>
    /// <param name="isDeliveredLate">
    /// Whether the service renewed a lease before it returned the grant. The reported wait then ends at that renewal, whereas the minimum
    /// hold counts from the grant, which can be as early as the request.
    /// </param>
    public static CheckReport Check(LockHistory history, TimeSpan inexact, Func<LockOperation, bool>? isDeliveredLate = null)
    {
        ArgumentNullException.ThrowIfNull(history);
        var released = history
            .Operations.Where(o => o is { Call: LockCall.Release, Outcome: CallOutcome.Done })
            .Select(o => o.LeaseId)
            .ToHashSet();
        ILookup<string, LockOperation> grants = history
            .Operations.Where(o => o is { Call: LockCall.Acquire, Outcome: CallOutcome.Done })
            .ToLookup(o => o.Lock);
        LockOperation[] held =
        [
            .. grants
                .SelectMany(ofLock => ofLock)
                .Where(grant => grant.MinHold > TimeSpan.Zero && !grant.Shared && !grant.Reopens && released.Contains(grant.LeaseId)),
        ];
        return new CheckReport(
            "minimum hold",
            [
                .. held.SelectMany(grant =>
                    grants[grant.Lock]
                        .Where(next => next.Token > grant.Token && next.Completed < EarliestGrant(grant) + grant.MinHold - inexact)
                        .Select(next => $"{next} got a lock that {grant} was to keep for {grant.MinHold.TotalMilliseconds} ms.")
                ),
            ],
            new Dictionary<string, double> { ["released early"] = held.Length }
        );

        TimeSpan EarliestGrant(LockOperation grant) =>
            isDeliveredLate?.Invoke(grant) == true ? grant.Invoked : grant.Invoked + grant.Waited;
    }
}
