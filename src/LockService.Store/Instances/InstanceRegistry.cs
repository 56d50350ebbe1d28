using LockService.Store.Background;
using LockService.Store.Sessions;
using LockService.Store.Sweeping;
using LockService.ZooKeeper;

namespace LockService.Store.Instances;

/// <summary>
/// Registers this instance with the ephemeral znode <c>&lt;root&gt;/instances/&lt;id&gt;</c>, and elects the instance with the lowest name
/// to run the sweeps. It sweeps at start-up, whenever an instance joins or leaves, and at every interval. Two instances may briefly both
/// consider themselves elected, which is harmless.
/// </summary>
/// <remarks>
/// A session proves too little: an instance whose requests take seconds keeps its session, but cannot finish a sweep or expire the leases
/// that only it tracks. So an unready instance deletes its registration. A slow instance registers as <c>slow-&lt;id&gt;</c>, which sorts
/// after every hexadecimal id, and is therefore elected only if all instances are slow. Either change makes the elected instance sweep, and
/// so track those leases.
/// </remarks>
internal sealed class InstanceRegistry(
    SessionManager sessions,
    SweepRunner sweeps,
    InstanceCount count,
    InstanceLifetime lifetime,
    InstanceLiveness liveness,
    CoordinationOptions options,
    TimeProvider clock,
    BackgroundWork background
) : IAsyncDisposable
{
    private const string SlowPrefix = "slow-";

    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(1);

    private readonly string _parent = PathOf(options.Root);
    private readonly BackgroundLoop _loop = new();
    private volatile bool _elected;

    /// <summary>The ephemeral znodes of this instance that it has yet to delete.</summary>
    private readonly List<string> _obsolete = [];

    /// <summary>The name under which this instance has tried to register; null if it has withdrawn.</summary>
    private string? _name;

    /// <summary>
    /// The zxid of the last membership change, if the wait for the next change timed out; otherwise null. An instance can join or leave
    /// between that timeout and the next watch, so only the same zxid in the next listing shows that no sweep is due early.
    /// </summary>
    private long? _unchangedSince;

    /// <summary>Whether this instance had the lowest name at the last read.</summary>
    internal bool IsElected => _elected;

    /// <summary>The parent of the instances' registration znodes.</summary>
    internal static string PathOf(string root) => $"{root}/instances";

    /// <summary>Extracts the instance id from the name of a registration znode.</summary>
    internal static string InstanceOf(string name) => name.Replace(SlowPrefix, "", StringComparison.Ordinal);

    /// <summary>Starts the loop that registers this instance and follows the election.</summary>
    internal void Start()
    {
        count.Update(registered: 0);
        _loop.RunAlways(background, "following the list of instances", s_retryPause, async stop =>
        {
            try
            {
                await RunAsync(stop);
            }
            catch when (!stop.IsCancellationRequested)
            {
                _elected = false;
                _unchangedSince = null;
                throw;
            }
        });
    }

    public ValueTask DisposeAsync() => _loop.DisposeAsync();

    private async Task RunAsync(CancellationToken stop)
    {
        using var interrupt = CancellationTokenSource.CreateLinkedTokenSource(stop, lifetime.HealthChanged);
        string? name = lifetime.Health switch
        {
            InstanceHealth.Healthy => lifetime.Id,
            InstanceHealth.Slow => SlowPrefix + lifetime.Id,
            _ => null,
        };
        if (_name is not null && _name != name)
        {
            _obsolete.Add($"{_parent}/{_name}");
            (_name, _elected) = (null, false);
        }

        // An unready instance has sent its waiters away, but may be too slow to remove them from their queues. Each would be granted the
        // lock, and block it for a TTL. Deleting the znode that they refer to takes only one request.
        if (name is null)
        {
            string? waitersZnode = liveness.ForgetOwnId();
            if (waitersZnode is not null)
            {
                _obsolete.Add(waitersZnode);
            }
        }

        try
        {
            await Task.WhenAll(_obsolete.Select(path => DeleteAsync(path, interrupt.Token)));
            _obsolete.Clear();
            if (name is null)
            {
                await Task.Delay(Timeout.InfiniteTimeSpan, clock, interrupt.Token);
            }

            ZooKeeperClient client = await sessions.WaitForClientAsync(interrupt.Token);
            _name = name;
            await RegisterAsync(client, interrupt.Token);
            await ElectAndWatchAsync(client, interrupt.Token);
        }
        catch (OperationCanceledException) when (interrupt.IsCancellationRequested)
        {
            // The next run acts on the new health.
        }
    }

    private async Task DeleteAsync(string path, CancellationToken stop)
    {
        try
        {
            // Do not wait for a usable session: the instance may be unready because the ensemble guard has rejected this one.
            await sessions.Current.DeleteAsync(path, cancellationToken: stop);
        }
        catch (RequestRejectedException e) when (e.Code == ErrorCode.NoNode)
        {
            // The znode's session has ended, or the reply to an earlier attempt was lost.
        }
    }

    private async Task RegisterAsync(ZooKeeperClient client, CancellationToken stop)
    {
        await ZnodeCreator.EnsureAsync(client, _parent, default, stop);
        string path = $"{_parent}/{_name}";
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
        _elected = string.Equals(instances.Value.Names.Min(StringComparer.Ordinal), _name, StringComparison.Ordinal);
        long changedIn = instances.Value.Stat.ChildrenZxid;
        if (changedIn != _unchangedSince)
        {
            sweeps.RunSoon();
        }

        await ((Task)watch.Changed).WaitAsync(options.SweepInterval, clock, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _unchangedSince = watch.Changed.IsCompleted ? null : changedIn;
    }
}
