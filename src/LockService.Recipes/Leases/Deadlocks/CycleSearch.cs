namespace LockService.Recipes.Leases.Deadlocks;

/// <summary>
/// Searches a wait-for graph whose vertices are owner names. An owner that waits for itself is not a deadlock, because several processes
/// can use the same name.
/// </summary>
internal sealed class CycleSearch
{
    private const int MaxDeadlocks = 100;

    private readonly Dictionary<string, List<WaitEdge>> _byWaiter = new(StringComparer.Ordinal);

    internal CycleSearch(IEnumerable<WaitEdge> edges)
    {
        foreach (WaitEdge edge in edges.Where(edge => edge.Wait.Waiter != edge.Wait.Blocker))
        {
            if (!_byWaiter.TryGetValue(edge.Wait.Waiter, out List<WaitEdge>? waits))
            {
                waits = [];
                _byWaiter.Add(edge.Wait.Waiter, waits);
            }

            waits.Add(edge);
        }
    }

    /// <summary>Returns up to 100 cycles. Of several cycles that share an owner, only the first is returned.</summary>
    internal IEnumerable<IReadOnlyList<WaitEdge>> FindAll() => SearchDisjoint().Take(MaxDeadlocks);

    private IEnumerable<IReadOnlyList<WaitEdge>> SearchDisjoint()
    {
        var seenOwners = new HashSet<string>(StringComparer.Ordinal);
        foreach (IReadOnlyList<WaitEdge> deadlock in Search())
        {
            bool isNew = !deadlock.Any(edge => seenOwners.Contains(edge.Wait.Waiter));
            seenOwners.UnionWith(deadlock.Select(edge => edge.Wait.Waiter));
            if (isNew)
            {
                yield return deadlock;
            }
        }
    }

    /// <summary>Depth-first search with an explicit stack. An edge to an owner on the current path closes a cycle.</summary>
    private IEnumerable<IReadOnlyList<WaitEdge>> Search()
    {
        const int left = -1;
        var positions = new Dictionary<string, int>(StringComparer.Ordinal);
        var way = new List<WaitEdge>();
        var open = new Stack<(string Owner, int Next)>();
        foreach (string start in _byWaiter.Keys)
        {
            if (!positions.TryAdd(start, 0))
            {
                continue;
            }

            open.Push((start, 0));
            while (open.TryPop(out (string Owner, int Next) step))
            {
                if (!_byWaiter.TryGetValue(step.Owner, out List<WaitEdge>? waits) || step.Next == waits.Count)
                {
                    positions[step.Owner] = left;
                    way.RemoveRange(Math.Max(way.Count - 1, 0), Math.Min(way.Count, 1));
                    continue;
                }

                open.Push((step.Owner, step.Next + 1));
                WaitEdge edge = waits[step.Next];
                if (positions.TryAdd(edge.Wait.Blocker, way.Count + 1))
                {
                    way.Add(edge);
                    open.Push((edge.Wait.Blocker, 0));
                }
                else if (positions[edge.Wait.Blocker] != left)
                {
                    yield return [.. way[positions[edge.Wait.Blocker]..], edge];
                }
            }
        }
    }
}
