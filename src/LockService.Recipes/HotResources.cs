using LockService.Recipes.Leases;
using LockService.Recipes.Store;

namespace LockService.Recipes;

/// <summary>
/// Which locks, elections, semaphores and computed values the callers of this instance wanted most in the last minutes. However many there are, a few
/// hundred are remembered: the first ones of each measure are exact unless very many are almost equal.
/// </summary>
public sealed class HotResources
{
    /// <summary>How long what callers did counts. It is forgotten in steps of a minute.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(HotMinutes.Count);

    private readonly LeaseServices _services;

    internal HotResources(LeaseServices services) => _services = services;

    /// <summary>Finds the first ones, those that had most first.</summary>
    /// <param name="by">Most of what.</param>
    /// <param name="limit">How many at most.</param>
    /// <param name="isWanted">Whether one is to be among them, by its kind and its name. A kind is called as in <see cref="HotResource.Kind"/>.</param>
    public IReadOnlyList<HotResource> Find(HotMeasure by, int limit, Func<string, string, bool> isWanted)
    {
        Dictionary<string, HotUsage> sums = _services.Metrics.Hot.Sum();
        AddPresent(sums);
        return
        [
            .. sums.Select(one => ToResource(one.Key, one.Value))
                .Where(one => Amount(one, by) > 0 && isWanted(one.Kind, one.Name))
                .OrderByDescending(one => Amount(one, by))
                .ThenBy(one => one.Name, StringComparer.Ordinal)
                .Take(limit),
        ];
    }

    /// <summary>Adds the leases that this instance has granted and that are still held.</summary>
    private void AddPresent(Dictionary<string, HotUsage> sums)
    {
        foreach ((string path, object? content, TimeSpan age) in _services.Leases.Present())
        {
            if (content is HeldLease held && held.Record.Instance == _services.InstanceId)
            {
                foreach (
                    string directory in held.Record.NodesOf(path).Select(LeaseResource.PathOf).Distinct().Where(_services.Metrics.IsRanked)
                )
                {
                    sums[directory] = sums.GetValueOrDefault(directory) + new HotUsage { Held = LeaseMetrics.WithinWindow(age) };
                }
            }
        }
    }

    private HotResource ToResource(string path, HotUsage usage)
    {
        string[] parts = path[(_services.Options.Root.Length + 1)..].Split('/');
        return new HotResource(parts[0], ResourceName.OfNode(parts[1]))
        {
            Grants = usage.Grants,
            Refusals = usage.Refusals,
            Waits = usage.Waits,
            Waited = usage.Waited,
            Held = usage.Held,
        };
    }

    /// <summary>Those that refused callers, and let none wait, come behind all others.</summary>
    private static double Amount(HotResource one, HotMeasure by) =>
        by switch
        {
            HotMeasure.Waits => one.Waited.Ticks + (one.Refusals / (one.Refusals + 1.0)),
            HotMeasure.Holds => one.Held.Ticks,
            _ => one.Grants,
        };
}

/// <summary>By what resources are compared.</summary>
public enum HotMeasure
{
    /// <summary>How long callers waited.</summary>
    Waits,

    /// <summary>How long leases were held.</summary>
    Holds,

    /// <summary>How many leases were granted.</summary>
    Churn,
}

/// <summary>What the callers of one instance did with a resource in the last minutes.</summary>
/// <param name="Kind"><c>locks</c>, <c>elections</c>, <c>semaphores</c> or <c>once</c>.</param>
/// <param name="Name">Its name.</param>
public sealed record HotResource(string Kind, string Name)
{
    /// <summary>The kinds that there can be.</summary>
    public static readonly IReadOnlyList<string> Kinds =
    [
        .. LeaseKind.All.Where(kind => kind != LeaseKind.Group).Select(kind => kind.Folder),
    ];

    /// <summary>Leases that were granted.</summary>
    public long Grants { get; init; }

    /// <summary>Requests that were told that it is taken.</summary>
    public long Refusals { get; init; }

    /// <summary>Requests that waited in a queue, whatever became of them.</summary>
    public long Waits { get; init; }

    /// <summary>How long they did, all together.</summary>
    public TimeSpan Waited { get; init; }

    /// <summary>How long leases were held, all together; of each at most <see cref="HotResources.Window"/>.</summary>
    public TimeSpan Held { get; init; }
}
