using LockService.Recipes.Leases.Model;

namespace LockService.Recipes.Leases.Deadlocks;

/// <summary>An edge of the wait-for graph.</summary>
/// <param name="Lock">The lock's name.</param>
/// <param name="Waiter">The znode name of the waiter's future lease.</param>
/// <param name="Blocker">The znode name of the holder or earlier waiter that blocks it.</param>
/// <param name="Wait">The edge with owner names, as the API returns it.</param>
internal sealed record WaitEdge(string Lock, string Waiter, string Blocker, LockWait Wait)
{
    /// <summary>
    /// Returns the edges of one lock: from each waiter to the incompatible holders, to a lock delay and to the waiters directly ahead of it. Edges to
    /// waiters further ahead follow transitively, and would make the graph quadratic in size.
    /// </summary>
    internal static IEnumerable<WaitEdge> Of(string name, LeaseDocument document, DateTimeOffset now)
    {
        var before = new List<Waiter>();
        Holder[] delay = [.. document.Holders.Where(holder => holder.IsDelay).Take(1)];
        foreach (Waiter waiter in document.Waiters)
        {
            IEnumerable<(string Node, string Owner, bool Holds)> blocking = document
                .Holders.Where(holder => !holder.IsDelay && IsBlocked(waiter, holder.Mode))
                .Concat(delay)
                .Select(ahead => (ahead.Node, ahead.Owner, true))
                .Concat(before.Where(ahead => IsBlocked(waiter, ahead.Lease.Mode)).Select(ahead => (ahead.Node, ahead.Lease.Owner, false)));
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
                    {
                        IsDelay = Holder.IsDelayNode(node),
                    }
                );
            }

            // Consecutive shared waiters are granted together, so all of them are directly ahead of the next exclusive waiter.
            if (waiter.Lease.Mode == LockMode.Exclusive || before.Exists(ahead => ahead.Lease.Mode == LockMode.Exclusive))
            {
                before.Clear();
            }

            before.Add(waiter);
        }
    }

    /// <summary>Leaves out the edges that would form a cycle only because several threads use the same owner name.</summary>
    /// <remarks>
    /// Two kinds of edge show that an owner has several threads. A request that waits for a lock that its own owner holds is taken for another
    /// thread than the holder, so none of its edges continues a cycle. And a request that is behind another request waits only for that
    /// one. If the other request's owner has more requests waiting, an edge to the owner would wrongly lead on to all of them.
    /// </remarks>
    internal static IEnumerable<WaitEdge> WithoutOtherThreads(IReadOnlyList<WaitEdge> edges)
    {
        HashSet<string> behindOwnLease =
        [
            .. edges.Where(edge => edge.Wait.Holds && edge.Wait.Waiter == edge.Wait.Blocker).Select(edge => edge.Waiter),
        ];
        Dictionary<string, int> requests = edges.DistinctBy(edge => edge.Waiter).CountBy(edge => edge.Wait.Waiter).ToDictionary();
        return edges.Where(edge =>
            !behindOwnLease.Contains(edge.Waiter) && (edge.Wait.Holds || requests.GetValueOrDefault(edge.Wait.Blocker) <= 1)
        );
    }

    private static bool IsBlocked(Waiter waiter, LockMode other) => waiter.Lease.Mode == LockMode.Exclusive || other == LockMode.Exclusive;
}
