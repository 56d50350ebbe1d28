namespace LockService.Testing.Histories;

/// <summary>
/// Checks that a request with a minimum hold time waits only for a run that is still in progress. A run is a lease with a minimum hold
/// time, and it completes when its holder releases it without <c>reopen</c>.
/// </summary>
/// <remarks>
/// <list type="bullet">
/// <item>A client that was queued when a run completed is not granted the lock, nor is its retry while the client is still queued.</item>
/// <item>An <c>already-ran</c> response names a run that may have completed, and that was the latest when the request was sent.</item>
/// </list>
/// </remarks>
public static class RunChecker
{
    /// <summary>Checks all locks.</summary>
    /// <param name="transactions">The log, in zxid order.</param>
    /// <param name="parent">The parent znode of the locks.</param>
    /// <param name="history">The clients' history.</param>
    public static CheckReport Check(IEnumerable<LoggedTransaction> transactions, string parent, LockHistory history)
    {
        ArgumentNullException.ThrowIfNull(history);
        IReadOnlyList<LockOperation> operations = history.Operations;
        LockOperation[] skipped = [.. operations.Where(operation => operation.RanBy is not null)];
        return new CheckReport(
            "runs",
            [.. RepeatedRuns(QueueLog.Read(transactions, parent), operations), .. skipped.SelectMany(one => WrongSkips(one, operations))],
            new Dictionary<string, double> { ["already ran"] = skipped.Length }
        );
    }

    private static IEnumerable<string> RepeatedRuns(IEnumerable<QueueStep> steps, IReadOnlyList<LockOperation> operations)
    {
        HashSet<string> completed = [.. operations.Where(o => EndsRun(o) && o.Outcome == CallOutcome.Done).Select(o => o.Owner)];
        HashSet<(string Lock, string Owner)> outrun = [];
        foreach (QueueStep step in steps)
        {
            IEnumerable<string> ended = step
                .Before.Holders.Where(holder => !holder.IsDelay)
                .ExceptBy(step.After.Holders.Select(holder => holder.Node), holder => holder.Node)
                .Select(holder => holder.Owner);
            if (ended.Any(completed.Contains))
            {
                outrun.UnionWith(
                    step.Before.Waiters.Where(waiter => waiter.Lease.MinHoldMs > 0).Select(waiter => (step.Name, waiter.Lease.Owner))
                );
            }

            foreach (LoggedHolder holder in step.Granted.Where(holder => outrun.Contains((step.Name, holder.Owner))))
            {
                yield return step.Tell($"'{holder.Owner}' got the lock although the job had run while it waited");
            }

            outrun.RemoveWhere(client => client.Lock == step.Name && step.After.Waiters.All(waiter => waiter.Lease.Owner != client.Owner));
        }
    }

    private static IEnumerable<string> WrongSkips(LockOperation skipped, IReadOnlyList<LockOperation> operations)
    {
        LockOperation[] ofLock = [.. operations.Where(o => o.Lock == skipped.Lock)];
        LockOperation? run = Array.Find(ofLock, o => EndsRun(o) && (o.Owner, o.Token) == skipped.RanBy && o.Invoked < skipped.Completed);
        if (skipped.MinHold == TimeSpan.Zero)
        {
            yield return $"A request without a minimum hold time was skipped: {skipped}.";
        }
        else if (run is null)
        {
            yield return $"A job was skipped because of a run that had not completed: {skipped}.";
        }
        else if (
            !run.Shared
            && Array.Exists(ofLock, o =>
                o is { Call: LockCall.Acquire, Outcome: CallOutcome.Done } && o.Token > run.Token && o.Completed < skipped.Invoked
            )
        )
        {
            yield return $"A job was skipped because of a run whose hold had ended before the request: {skipped}.";
        }
    }

    private static bool EndsRun(LockOperation operation) =>
        operation is { Call: LockCall.Release, Reopens: false } && operation.MinHold > TimeSpan.Zero;
}
