namespace LockService.Benchmarks.Deployed;

/// <summary>A system whose clients are in three zones, each with a delayed link to the system's leader.</summary>
/// <param name="name">The name in tables.</param>
/// <param name="leaderPort">The port of the leader; null for a single server without links, whose clients are all in zone 0.</param>
internal abstract class Deployment(string name, int? leaderPort) : IAsyncDisposable
{
    internal const int MaxClients = 64;
    internal const int MaxCounters = 100;

    internal string Name => name;

    /// <summary>Whether this is a second way of taking locks in the same system, which takes part only in the rows for locks.</summary>
    internal virtual bool IsLockVariant => false;

    /// <summary>The link of each zone.</summary>
    protected IReadOnlyList<DelayProxy> Links { get; } = leaderPort is { } port ? [new(port), new(port), new(port)] : [];

    /// <summary>Sets the round trips of the first zones.</summary>
    internal void SetRoundTrips(IEnumerable<double> milliseconds)
    {
        foreach ((DelayProxy link, double roundTripMs) in Links.Zip(milliseconds))
        {
            link.RoundTripMs = roundTripMs;
        }
    }

    /// <summary>Acquires a lock, waiting if necessary, and releases it.</summary>
    /// <param name="client">The client's number, below <see cref="MaxClients"/>. A client makes one call at a time.</param>
    /// <param name="resource">The lock's number.</param>
    /// <param name="zone">Returns the zone for each request.</param>
    internal abstract Task LockCycleAsync(int client, int resource, Func<int> zone);

    /// <summary>Adds 1 to a counter, durably.</summary>
    /// <param name="client">The client's number, below <see cref="MaxClients"/>.</param>
    /// <param name="counter">The counter's number, below <see cref="MaxCounters"/>.</param>
    /// <param name="zone">The client's zone.</param>
    internal abstract Task IncrementAsync(int client, int counter, int zone);

    public virtual ValueTask DisposeAsync()
    {
        foreach (DelayProxy link in Links)
        {
            link.Dispose();
        }

        return ValueTask.CompletedTask;
    }
}
