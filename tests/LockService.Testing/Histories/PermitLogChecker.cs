namespace LockService.Testing.Histories;

/// <summary>
/// The second witness for semaphores: what ZooKeeper's own log says. Nobody gets permits when there are fewer than all holders have then, nor before one who came
/// earlier, so that no small request overtakes a large one; and no two holders have one member of a pool.
/// </summary>
public static class PermitLogChecker
{
    /// <summary>Checks all semaphores.</summary>
    /// <param name="transactions">The log, in order.</param>
    /// <param name="parent">The node above the semaphores.</param>
    /// <param name="history">What clients were told.</param>
    /// <param name="changes">What was set.</param>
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
            violations.AddRange(step.Faults(history));
            int granted = step.Granted.Count();
            if (granted == 0)
            {
                continue;
            }

            holders += granted;
            grants.Add((step.Name, step.Zxid));
            IReadOnlyList<PermitChange> allowed = limits.At(step.Name, step.Zxid);
            if (!allowed.Any(change => Held(step.After.Holders, change) <= change.Limit))
            {
                violations.Add(
                    step.Tell(
                        $"{string.Join(" and ", step.Granted)} got permits, and now {step.After.Holders.Sum(one => one.Permits)} are held of {string.Join(" or ", allowed.Select(change => change.Limit))}"
                    )
                );
            }

            violations.AddRange(
                step.After.Holders.SelectMany(one => one.Members ?? [])
                    .GroupBy(member => member)
                    .Where(same => same.Count() > 1)
                    .Select(same => step.Tell($"several have {same.Key}"))
            );
        }

        violations.AddRange(
            history
                .Operations.Where(o => o is { Call: LockCall.Acquire, Outcome: CallOutcome.Done } && !grants.Contains((o.Lock, o.Token)))
                .Select(told => $"No transaction of ZooKeeper is this grant: {told}.")
        );
        return new CheckReport("permit log", violations, new Dictionary<string, double> { ["grants"] = holders });
    }

    /// <summary>Of a pool count the members: one that was taken out of it while it was held keeps none of the others from being granted.</summary>
    private static long Held(IEnumerable<LoggedHolder> holders, PermitChange change) =>
        change.Members is { } members
            ? holders.SelectMany(one => one.Members ?? []).Count(members.Contains)
            : holders.Sum(one => one.Permits);
}
