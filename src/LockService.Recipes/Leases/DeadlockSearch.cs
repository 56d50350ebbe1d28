namespace LockService.Recipes.Leases;

/// <summary>Finds owners who wait for each other. One who waits for themselves is none: many processes may have one name.</summary>
internal sealed class DeadlockSearch
{
    /// <summary>Deadlocks that are looked for at most.</summary>
    private const int MaxDeadlocks = 100;

    private readonly Dictionary<string, List<WaitEdge>> _byWaiter = new(StringComparer.Ordinal);

    internal DeadlockSearch(IEnumerable<WaitEdge> edges)
    {
        foreach (WaitEdge edge in edges.Where(edge => edge.Wait.Waiter != edge.Wait.Blocker))
        {
            if (!_byWaiter.TryGetValue(edge.Wait.Waiter, out List<WaitEdge>? waits))
            {
                _byWaiter.Add(edge.Wait.Waiter, waits = []);
            }

            waits.Add(edge);
        }
    }

    /// <summary>The shortest way on which one of the first owners waits for the last one; null if there is none.</summary>
    internal IReadOnlyList<WaitEdge>? FindWay(IEnumerable<string> first, string last)
    {
        var reached = new Dictionary<string, WaitEdge?>(StringComparer.Ordinal);
        var next = new Queue<string>();
        foreach (string owner in first.Where(owner => owner != last && reached.TryAdd(owner, null)))
        {
            next.Enqueue(owner);
        }

        while (next.TryDequeue(out string? owner))
        {
            foreach (WaitEdge edge in _byWaiter.GetValueOrDefault(owner) ?? [])
            {
                if (reached.TryAdd(edge.Wait.Blocker, edge))
                {
                    next.Enqueue(edge.Wait.Blocker);
                }

                if (edge.Wait.Blocker == last)
                {
                    return WayTo(last, reached);
                }
            }
        }

        return null;
    }

    /// <summary>All deadlocks; of those that share an owner one.</summary>
    internal IEnumerable<IReadOnlyList<WaitEdge>> FindAll()
    {
        var told = new HashSet<string>(StringComparer.Ordinal);
        return Search()
            .Where(deadlock =>
            {
                bool isNew = !deadlock.Any(edge => told.Contains(edge.Wait.Waiter));
                told.UnionWith(deadlock.Select(edge => edge.Wait.Waiter));
                return isNew;
            })
            .Take(MaxDeadlocks);
    }

    /// <summary>Goes from waiter to blocker as far as it gets, and back. Whoever is met again while on the way is in a deadlock.</summary>
    private IEnumerable<IReadOnlyList<WaitEdge>> Search()
    {
        const int left = -1;
        var places = new Dictionary<string, int>(StringComparer.Ordinal);
        var way = new List<WaitEdge>();
        var open = new Stack<(string Owner, int Next)>();
        foreach (string start in _byWaiter.Keys.Where(owner => places.TryAdd(owner, 0)))
        {
            open.Push((start, 0));
            while (open.TryPop(out (string Owner, int Next) step))
            {
                if (!_byWaiter.TryGetValue(step.Owner, out List<WaitEdge>? waits) || step.Next == waits.Count)
                {
                    places[step.Owner] = left;
                    way.RemoveRange(Math.Max(way.Count - 1, 0), Math.Min(way.Count, 1));
                    continue;
                }

                open.Push((step.Owner, step.Next + 1));
                WaitEdge edge = waits[step.Next];
                if (places.TryAdd(edge.Wait.Blocker, way.Count + 1))
                {
                    way.Add(edge);
                    open.Push((edge.Wait.Blocker, 0));
                }
                else if (places[edge.Wait.Blocker] is var at and not left)
                {
                    yield return [.. way[at..], edge];
                }
            }
        }
    }

    private static List<WaitEdge> WayTo(string last, Dictionary<string, WaitEdge?> reached)
    {
        var way = new List<WaitEdge>();
        for (WaitEdge? edge = reached[last]; edge is not null; edge = reached[edge.Wait.Waiter])
        {
            way.Add(edge);
        }

        way.Reverse();
        return way;
    }
}
