using LockService.Recipes.Leases.Model;

namespace LockService.Recipes.Leases.Deadlocks;

/// <summary>An edge of the wait-for graph.</summary>
/// <param name="Waiter">The znode name of the waiter's future lease.</param>
/// <param name="Blocker">The znode name of the holder or earlier waiter that blocks it.</param>
/// <param name="Wait">The edge with owner names, as the API returns it.</param>
internal sealed record WaitEdge(string Lock, string Waiter, string Blocker, LockWait Wait)
{
    /// <summary>Whether the waiter's owner also holds this lock, in any mode.</summary>
    internal bool IsByHolder { get; init; }

    /// <summary>
    /// Returns the edges of one lock: from each waiter to the incompatible holders, to a lock delay and to the nearest incompatible waiters
    /// ahead of it. Edges to waiters further ahead follow transitively, and would make the graph quadratic in size.
    /// </summary>
    internal static IEnumerable<WaitEdge> Of(string name, LeaseDocument document, DateTimeOffset now)
    {
        // One delay stands for all, so take one that blocks readers too if there is any.
        Holder[] delay = [.. document.Holders.Where(holder => holder.IsDelay).OrderBy(holder => holder.Mode == LockMode.Shared).Take(1)];
        Holder[] holders = Array.FindAll(document.Holders, holder => !holder.IsDelay);
        HashSet<string> owners = [.. holders.Select(holder => holder.Owner)];

        // Consecutive shared waiters are granted together. So each of them waits for the last exclusive waiter, and the next exclusive
        // waiter waits for all of them.
        List<Waiter> lastExclusive = [];
        List<Waiter> sharedSince = [];
        foreach ((int index, Waiter waiter) in document.Waiters.Index())
        {
            bool isExclusive = waiter.Lease.Mode == LockMode.Exclusive;
            List<Waiter> before = isExclusive && sharedSince.Count > 0 ? sharedSince : lastExclusive;
            IEnumerable<(string Node, string Owner, bool Holds)> blocking = holders
                .Concat(delay)
                .Where(holder => IsBlocked(waiter, holder.Mode))
                .Select(ahead => (ahead.Node, ahead.Owner, true))
                .Concat(before.Select(ahead => (ahead.Node, ahead.Lease.Owner, false)));
            TimeSpan waiting = now > waiter.Lease.Since ? now - waiter.Lease.Since : TimeSpan.Zero;
            foreach ((string node, string owner, bool holds) in blocking)
            {
                var wait = new LockWait(name, waiter.Lease.Owner, owner, holds, waiting)
                {
                    Position = index + 1,
                    IsDelay = Holder.IsDelayNode(node),
                };
                yield return new WaitEdge(name, waiter.Node, node, wait) { IsByHolder = owners.Contains(waiter.Lease.Owner) };
            }

            if (isExclusive)
            {
                lastExclusive = [waiter];
                sharedSince = [];
            }
            else
            {
                sharedSince.Add(waiter);
            }
        }
    }

    private static bool IsBlocked(Waiter waiter, LockMode other) => waiter.Lease.Mode == LockMode.Exclusive || other == LockMode.Exclusive;
}
