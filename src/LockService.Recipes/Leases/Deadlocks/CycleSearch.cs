namespace LockService.Recipes.Leases.Deadlocks;

/// <summary>Searches a wait-for graph for cycles of at least two owners.</summary>
/// <remarks>
/// An edge to a holder leads to its owner, and on to the requests of that owner, because any of them may keep it from releasing. An edge to
/// a waiter leads only to that one request, because the other requests of its owner cannot delay its grant.
/// </remarks>
internal sealed class CycleSearch
{
    private const int MaxDeadlocks = 100;

    private readonly Dictionary<Vertex, WaitEdge[]> _outgoing;

    internal CycleSearch(IReadOnlyList<WaitEdge> edges) =>
        _outgoing = WithoutOtherThreads(edges)
            .Select(edge => (From: new Vertex(edge.Wait.Waiter, IsOwner: true), Edge: edge))
            .Concat(edges.Select(edge => (From: new Vertex(edge.Waiter, IsOwner: false), Edge: edge)))
            .GroupBy(entry => entry.From, entry => entry.Edge)
            .ToDictionary(group => group.Key, group => group.ToArray());

    /// <summary>Returns up to 100 cycles. Of several cycles that share an owner, only the first is returned.</summary>
    internal IEnumerable<IReadOnlyList<WaitEdge>> FindAll() => SearchDisjoint().Take(MaxDeadlocks);

    /// <summary>Selects the edges that can keep their owner from releasing its locks.</summary>
    /// <remarks>
    /// Threads that share an owner name often hold a lock and wait for it at once, and would form cycles on every busy lock. So a request
    /// for a lock that its owner holds is taken for another thread. The exception is a reader that asks again behind a writer, which is a
    /// common deadlock, if nothing shows that the writer's owner has several threads.
    /// </remarks>
    private static IEnumerable<WaitEdge> WithoutOtherThreads(IReadOnlyList<WaitEdge> edges)
    {
        HashSet<string> behindOwnLease = [.. edges.Where(edge => edge.Wait.Holds && !IsBetweenOwners(edge)).Select(edge => edge.Waiter)];
        Dictionary<string, int> requests = edges.DistinctBy(edge => edge.Waiter).CountBy(edge => edge.Wait.Waiter).ToDictionary();
        return edges.Where(edge => IsBetweenOwners(edge) && (!edge.IsByHolder || IsReaderBehindLoneWriter(edge)));

        static bool IsBetweenOwners(WaitEdge edge) => edge.Wait.Waiter != edge.Wait.Blocker;

        bool IsReaderBehindLoneWriter(WaitEdge edge) =>
            !behindOwnLease.Contains(edge.Waiter)
            && !behindOwnLease.Contains(edge.Blocker)
            && requests.GetValueOrDefault(edge.Wait.Blocker) == 1;
    }

    private IEnumerable<IReadOnlyList<WaitEdge>> SearchDisjoint()
    {
        var seenOwners = new HashSet<string>(StringComparer.Ordinal);
        foreach (IReadOnlyList<WaitEdge> deadlock in Search())
        {
            if (!deadlock.Any(edge => seenOwners.Contains(edge.Wait.Waiter)))
            {
                seenOwners.UnionWith(deadlock.Select(edge => edge.Wait.Waiter));
                yield return deadlock;
            }
        }
    }

    /// <summary>Depth-first search with an explicit stack. An edge to a vertex on the current path closes a cycle.</summary>
    private IEnumerable<IReadOnlyList<WaitEdge>> Search()
    {
        const int left = -1;
        var positions = new Dictionary<Vertex, int>();
        var way = new List<WaitEdge>();
        var open = new Stack<(Vertex Vertex, int Next)>();
        foreach (Vertex start in _outgoing.Keys)
        {
            if (!positions.TryAdd(start, 0))
            {
                continue;
            }

            open.Push((start, 0));
            while (open.TryPop(out (Vertex Vertex, int Next) step))
            {
                if (!_outgoing.TryGetValue(step.Vertex, out WaitEdge[]? waits) || step.Next == waits.Length)
                {
                    positions[step.Vertex] = left;
                    way.RemoveRange(Math.Max(way.Count - 1, 0), Math.Min(way.Count, 1));
                    continue;
                }

                open.Push((step.Vertex, step.Next + 1));
                WaitEdge edge = waits[step.Next];
                var blocker = new Vertex(edge.Wait.Holds ? edge.Wait.Blocker : edge.Blocker, IsOwner: edge.Wait.Holds);
                if (positions.TryAdd(blocker, way.Count + 1))
                {
                    way.Add(edge);
                    open.Push((blocker, 0));
                }
                else if (positions[blocker] != left)
                {
                    yield return [.. way[positions[blocker]..], edge];
                }
            }
        }
    }

    /// <summary>An owner by its name, or a waiting request by its znode's name.</summary>
    private readonly record struct Vertex(string Name, bool IsOwner);
}
