using LockService.Store.Background;
using LockService.Store.Sessions;
using LockService.Store.Sweeping;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Store.Instances;

/// <summary>
/// Registers this instance with the ephemeral znode <c>&lt;root&gt;/instances/&lt;id&gt;</c>, and elects the instance with the lowest id to
/// run the sweeps. It sweeps at start-up, whenever an instance joins or leaves, and at every interval. Two instances may briefly both
/// consider themselves elected, which is harmless.
/// </summary>
internal sealed class InstanceRegistry(
    SessionManager sessions,
    Sweeps sweeps,
    InstanceCount count,
    InstanceLifetime lifetime,
    CoordinationOptions options,
    TimeProvider clock,
    ILogger<InstanceRegistry> logger
) : IAsyncDisposable
{
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(1);

    private readonly string _parent = PathOf(options.Root);
    private readonly BackgroundLoop _loop = new();
    private volatile bool _elected;

    /// <summary>
    /// The zxid of the last membership change, if the wait for the next change timed out; otherwise null. An instance can join or leave
    /// between that timeout and the next watch, so only the same zxid in the next listing shows that no sweep is due early.
    /// </summary>
    private long? _unchangedSince;

    /// <summary>Whether this instance had the lowest id at the last read.</summary>
    internal bool IsElected => _elected;

    /// <summary>The parent of the instances' registration znodes.</summary>
    internal static string PathOf(string root) => $"{root}/instances";

    /// <summary>Starts the loop that registers this instance and follows the election.</summary>
    internal void Start()
    {
        count.Update(registered: 0);
        _loop.RunAlways(s_retryPause, clock, RunAsync, reason =>
        {
            _elected = false;
            _unchangedSince = null;
            BackgroundFailure.Log(logger, LogLevel.Information, "The instance list could not be read", reason);
        });
    }

    public ValueTask DisposeAsync() => _loop.DisposeAsync();

    private async Task RunAsync(CancellationToken stop)
    {
        ZooKeeperClient client = await sessions.ConnectedAsync(stop);
        await RegisterAsync(client, stop);
        await ElectAndWatchAsync(client, stop);
    }

    private async Task RegisterAsync(ZooKeeperClient client, CancellationToken stop)
    {
        await NodeTree.EnsureAsync(client, _parent, default, stop);
        string path = $"{_parent}/{lifetime.Id}";
        Stat? current = await client.ExistsAsync(path, stop);
        if (current is { } stat && stat.EphemeralOwner != client.SessionId)
        {
            // The znode belongs to this instance's previous session and could disappear at any moment, so replace it.
            await client.DeleteAsync(path, stat.Version, stop);
            current = null;
        }

        if (current is null)
        {
            await client.CreateAsync(path, default, CreateMode.Ephemeral, cancellationToken: stop);
        }
    }

    /// <summary>Finds out whether this instance is elected, then waits for a membership change or the sweep interval.</summary>
    private async Task ElectAndWatchAsync(ZooKeeperClient client, CancellationToken stop)
    {
        Watched<NodeChildren>? instances = await client.WatchChildrenAsync(_parent, stop);
        if (instances is null)
        {
            return;
        }

        using Watch watch = instances.Watch;
        count.Update(instances.Value.Names.Count);
        _elected = string.Equals(instances.Value.Names.Min(StringComparer.Ordinal), lifetime.Id, StringComparison.Ordinal);
        long changedIn = instances.Value.Stat.ChildrenZxid;
        if (changedIn != _unchangedSince)
        {
            sweeps.RunSoon();
        }

        await ((Task)watch.Changed).WaitAsync(options.SweepInterval, clock, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _unchangedSince = watch.Changed.IsCompleted ? null : changedIn;
    }
}
