namespace LockService.Testing.Histories;

/// <summary>
/// The second witness: what ZooKeeper's own log says of the locks, in the order of its transactions. Nobody gets a lock that another one has unless both share it, or
/// before one who came earlier; the nodes of leases are those of the holders; and every grant that a client was told of is such a transaction.
/// </summary>
public static class LockLogChecker
{
    /// <summary>Checks all locks, or all elections.</summary>
    /// <param name="transactions">The log, in order.</param>
    /// <param name="parent">The node above the locks.</param>
    /// <param name="history">What clients were told.</param>
    public static CheckReport Check(IEnumerable<LoggedTransaction> transactions, string parent, LockHistory history)
    {
        ArgumentNullException.ThrowIfNull(transactions);
        ArgumentNullException.ThrowIfNull(history);
        var violations = new List<string>();
        var grants = new HashSet<(string Lock, long Token)>();
        int holders = 0;
        int handOvers = 0;
        foreach (QueueStep step in QueueLog.Read(transactions, parent))
        {
            violations.AddRange(step.Faults(history));
            foreach (LoggedHolder holder in step.Granted)
            {
                holders++;
                handOvers += step.Before.Holders.Any(one => !step.After.Holders.Contains(one)) ? 1 : 0;
                grants.Add((step.Name, step.Zxid));
                violations.AddRange(
                    step.After.Holders.Where(other =>
                            other != holder && (other.IsDelay ? step.Before.Holders.Contains(other) : !other.IsShared || !holder.IsShared)
                        )
                        .Select(other => step.Tell($"{holder} has the lock together with {other}"))
                );
            }
        }

        violations.AddRange(
            history
                .Operations.Where(o => o is { Call: LockCall.Acquire, Outcome: CallOutcome.Done } && !grants.Contains((o.Lock, o.Token)))
                .Select(told => $"No transaction of ZooKeeper is this grant: {told}.")
        );
        return new CheckReport(
            "log",
            violations,
            new Dictionary<string, double> { ["grants"] = holders, ["handed over by a release"] = handOvers }
        );
    }
}
