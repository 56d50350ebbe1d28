namespace LockService.Recipes.Store;

/// <summary>
/// Finds the resources of which there is most, among any number of them, in memory for a few hundred: a space-saving sketch. Each has its place in one of
/// many small sets. If it is not there, it takes the place of the least one, and ranks behind what that one had. So what is among the first of all stays,
/// and no addition looks at more than a few entries.
/// </summary>
internal sealed class HotTable
{
    /// <summary>A power of two.</summary>
    private const int Sets = 64;

    private const int EntriesOfSet = 8;

    private readonly Entry[][] _sets = [.. Enumerable.Range(0, Sets).Select(_ => new Entry[EntriesOfSet])];

    /// <summary>Adds to what is known of a resource. May be called by any thread; two meet only if they add to the same set.</summary>
    /// <param name="path">The resource.</param>
    /// <param name="hash">The hash of the path.</param>
    /// <param name="usage">What is to be added.</param>
    /// <param name="weight">What that counts for here. With 0 no resource gets a place.</param>
    internal void Add(string path, int hash, in HotUsage usage, long weight)
    {
        Entry[] set = _sets[hash & (Sets - 1)];
        lock (set)
        {
            int least = 0;
            for (int i = 0; i < set.Length; i++)
            {
                if (set[i].Hash == hash && set[i].Path == path)
                {
                    set[i].Rank += weight;
                    set[i].Usage += usage;
                    return;
                }

                if (set[i].Rank < set[least].Rank)
                {
                    least = i;
                }
            }

            if (weight > 0)
            {
                set[least] = new Entry
                {
                    Path = path,
                    Hash = hash,
                    Rank = set[least].Rank + weight,
                    Usage = usage,
                };
            }
        }
    }

    /// <summary>Adds the resources that have places to those that other tables of the same time know. Whoever had it first has seen most of it.</summary>
    internal void AddTo(Dictionary<string, HotUsage> known)
    {
        foreach (Entry[] set in _sets)
        {
            lock (set)
            {
                foreach (Entry entry in set)
                {
                    if (entry.Path is { } path)
                    {
                        known[path] = HotUsage.Max(known.GetValueOrDefault(path), entry.Usage);
                    }
                }
            }
        }
    }

    private struct Entry
    {
        /// <summary>Null for a free place.</summary>
        internal string? Path { get; init; }

        internal int Hash { get; init; }

        /// <summary>What was added, and what the entry before it had: never less than what a resource has that is not here.</summary>
        internal long Rank { get; set; }

        /// <summary>What was added since it is here.</summary>
        internal HotUsage Usage { get; set; }
    }
}

/// <summary>What callers did with a resource.</summary>
/// <param name="Grants">Leases that they got.</param>
/// <param name="Refusals">Requests that were told that it is taken.</param>
/// <param name="Waits">Requests that waited in a queue, whatever became of them.</param>
/// <param name="Waited">How long they did.</param>
/// <param name="Held">How long leases were held that have ended.</param>
internal readonly record struct HotUsage(long Grants, long Refusals, long Waits, TimeSpan Waited, TimeSpan Held)
{
    public static HotUsage operator +(in HotUsage a, in HotUsage b) =>
        new(a.Grants + b.Grants, a.Refusals + b.Refusals, a.Waits + b.Waits, a.Waited + b.Waited, a.Held + b.Held);

    internal static HotUsage Max(in HotUsage a, in HotUsage b) =>
        new(
            Math.Max(a.Grants, b.Grants),
            Math.Max(a.Refusals, b.Refusals),
            Math.Max(a.Waits, b.Waits),
            a.Waited > b.Waited ? a.Waited : b.Waited,
            a.Held > b.Held ? a.Held : b.Held
        );
}
