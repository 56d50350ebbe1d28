namespace LockService.Recipes.Leases;

/// <summary>One who waits for another one.</summary>
/// <param name="Lock">The lock.</param>
/// <param name="Waiter">The node that the waiter's lease will have.</param>
/// <param name="Blocker">The same of whoever must go first.</param>
/// <param name="Wait">The same for people to read.</param>
internal sealed record WaitEdge(string Lock, string Waiter, string Blocker, LockWait Wait)
{
    /// <summary>
    /// Who waits for whom in one queue. A waiter waits for all holders that keep it out, and for the waiters right before it. It waits for those before them, too,
    /// but that follows, and would be a number that grows with the square of the queue.
    /// </summary>
    internal static IEnumerable<WaitEdge> Of(string name, LeaseQueue queue, DateTimeOffset now)
    {
        var before = new List<Waiter>();
        foreach (Waiter waiter in queue.InTurn)
        {
            IEnumerable<(string Node, string Owner, bool Holds)> blocking = queue
                .Holders.Where(one => !one.IsDelay && one.Node != waiter.Converts && IsBlocked(waiter, one.Mode))
                .Select(one => (one.Node, one.Owner, true))
                .Concat(before.Where(one => IsBlocked(waiter, one.Lease.Mode)).Select(one => (one.Node, one.Lease.Owner, false)));
            foreach ((string node, string owner, bool holds) in blocking)
            {
                yield return new WaitEdge(
                    name,
                    waiter.Node,
                    node,
                    new LockWait(
                        name,
                        waiter.Lease.Owner,
                        owner,
                        holds,
                        now > waiter.Lease.Since ? now - waiter.Lease.Since : TimeSpan.Zero
                    )
                );
            }

            // Behind an exclusive waiter there can be several that share the lock, and are before the next one together.
            if (waiter.Lease.Mode == LockMode.Exclusive || before.Exists(one => one.Lease.Mode == LockMode.Exclusive))
            {
                before.Clear();
            }

            before.Add(waiter);
        }
    }

    private static bool IsBlocked(Waiter waiter, LockMode other) => waiter.Lease.Mode == LockMode.Exclusive || other == LockMode.Exclusive;
}
