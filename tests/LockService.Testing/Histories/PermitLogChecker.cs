namespace LockService.Testing.Histories;

/// <summary>
/// Checks semaphores against ZooKeeper's transaction log. No grant may exceed the limit, and no grant may overtake an earlier waiter (not
/// even a small request a large one).
/// </summary>
public static class PermitLogChecker
{
    /// <summary>Checks all semaphores.</summary>
    /// <param name="transactions">The log, in zxid order.</param>
    /// <param name="parent">The parent znode of the semaphores.</param>
    /// <param name="history">The clients' history.</param>
    /// <param name="changes">The changes to the semaphores' limits.</param>
    public static CheckReport Check(
        IEnumerable<LoggedTransaction> transactions,
        string parent,
        LockHistory history,
        IEnumerable<PermitChange> changes
    )
    {
        ArgumentNullException.ThrowIfNull(transactions);
        ArgumentNullException.ThrowIfNull(history);
        var limits = new PermitLimits(changes);
        var violations = new List<string>();
        var grants = new HashSet<(string Semaphore, long Token)>();
        int holders = 0;
        foreach (QueueStep step in QueueLog.Read(transactions, parent))
        {
            violations.AddRange(step.Faults());
            int granted = step.Granted.Count();
            if (granted == 0)
            {
                continue;
            }

            holders += granted;
            grants.Add((step.Name, step.Zxid));
            IReadOnlyList<PermitChange> allowed = limits.At(step.Name, step.Zxid);
            if (!allowed.Any(change => step.After.Holders.Sum(holder => holder.Permits) <= change.Limit))
            {
                violations.Add(
                    step.Tell(
                        $"{string.Join(" and ", step.Granted)} got permits, and now {step.After.Holders.Sum(holder => holder.Permits)} are held of {string.Join(" or ", allowed.Select(change => change.Limit))}"
                    )
                );
            }
        }

        violations.AddRange(
            history
                .Operations.Where(o => o is { Call: LockCall.Acquire, Outcome: CallOutcome.Done } && !grants.Contains((o.Lock, o.Token)))
                .Select(grant => $"This grant matches no ZooKeeper transaction: {grant}.")
        );
        return new CheckReport("permit log", violations, new Dictionary<string, double> { ["grants"] = holders });
    }
}
