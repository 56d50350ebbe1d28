using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes.Store;

/// <summary>
/// The live instances, and which of them looks for leases that no instance times. Each has an ephemeral node <c>&lt;root&gt;/instances/&lt;id&gt;</c>; the
/// one with the lowest id sweeps: at its start, when an instance has gone, and at every interval. Two that sweep at once do no harm.
/// </summary>
internal sealed class InstanceRegistry(RecipeServices services, Func<CancellationToken, Task> sweep) : IAsyncDisposable
{
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(1);

    private readonly string _parent = PathOf(services.Options.Root);
    private readonly BackgroundLoop _loop = new();
    private volatile bool _elected;

    /// <summary>Whether this instance has the lowest id, as far as it knows.</summary>
    internal bool IsElected => _elected;

    /// <summary>How many instances there are, as far as this one knows.</summary>
    internal int Count { get; private set; } = 1;

    /// <summary>The node above all instances.</summary>
    internal static string PathOf(string root) => $"{root}/instances";

    /// <summary>Documents this instance, and sweeps from now on whenever it is elected.</summary>
    internal void Start()
    {
        ILogger logger = services.Logs.CreateLogger<InstanceRegistry>();
        _loop.RunAlways(s_retryPause, services.Clock, RunAsync, reason =>
        {
            _elected = false;
            BackgroundFailure.Tell(logger, LogLevel.Information, "The instances could not be looked at, or the sweep ended early", reason);
        });
    }

    public ValueTask DisposeAsync() => _loop.DisposeAsync();

    private async Task RunAsync(CancellationToken stop)
    {
        ZooKeeperClient client = await services.Sessions.ConnectedAsync(stop).ConfigureAwait(false);
        await RegisterAsync(client, stop).ConfigureAwait(false);
        await SweepAndWatchAsync(client, stop).ConfigureAwait(false);
    }

    private async Task RegisterAsync(ZooKeeperClient client, CancellationToken stop)
    {
        await NodeTree.EnsureAsync(client, _parent, default, stop).ConfigureAwait(false);
        string path = $"{_parent}/{services.InstanceId}";
        Stat? present = await client.ExistsAsync(path, stop).ConfigureAwait(false);
        if (present is { } stat && stat.EphemeralOwner != client.SessionId)
        {
            // Left by this instance's previous session, which is over: it would vanish at any moment.
            await client.DeleteAsync(path, stat.Version, stop).ConfigureAwait(false);
            present = null;
        }

        if (present is null)
        {
            await client.CreateAsync(path, default, CreateMode.Ephemeral, cancellation: stop).ConfigureAwait(false);
        }
    }

    /// <summary>Sweeps if it is this instance's turn, then waits for a change among the instances or for the interval.</summary>
    private async Task SweepAndWatchAsync(ZooKeeperClient client, CancellationToken stop)
    {
        Watched<NodeChildren>? instances = await client.WatchChildrenAsync(_parent, stop).ConfigureAwait(false);
        if (instances is null)
        {
            return;
        }

        using Watch watch = instances.Watch;
        Count = Math.Max(1, instances.Value.Names.Count);
        _elected = string.Equals(instances.Value.Names.Min(StringComparer.Ordinal), services.InstanceId, StringComparison.Ordinal);
        if (_elected)
        {
            await sweep(stop).ConfigureAwait(false);
        }

        await ((Task)watch.Changed)
            .WaitAsync(services.Options.SweepInterval, services.Clock, stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
