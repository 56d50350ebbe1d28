using LockService.Recipes.Queues;
using LockService.Store;
using LockService.Testing;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging.Abstractions;

namespace LockService.Recipes.Testing;

/// <summary>Three service instances on one ZooKeeper server, each behind its own fault-injecting proxy.</summary>
internal sealed class ProxiedCluster : IAsyncDisposable
{
    internal const int Instances = 3;

    private readonly TestServer _server;
    private readonly ClusterInstance[] _instances;
    private readonly List<Task> _ending = [];

    internal ProxiedCluster(TestServer server)
    {
        _server = server;
        _instances = [.. Enumerable.Range(0, Instances).Select(_ => new ClusterInstance(new ZooKeeperProxy(server.Port)))];
    }

    /// <summary>The instance that currently occupies a slot.</summary>
    internal ClusterInstance this[int index] => Volatile.Read(ref _instances[index % Instances]);

    /// <summary>Drops an instance's connection: before its next write, before its next reply, or immediately.</summary>
    internal void Disturb(int index, Random random)
    {
        ZooKeeperProxy proxy = this[index].Proxy;
        switch (random.Next(3))
        {
            case 0:
                _ = proxy.DropNextReply(RequestKind.Multi);
                break;
            case 1:
                _ = proxy.CutBeforeForwarding(RequestKind.Multi);
                break;
            default:
                proxy.Cut();
                break;
        }
    }

    /// <summary>Replaces an instance with a new one behind the same proxy. The old one shuts down gracefully.</summary>
    internal void Replace(int index)
    {
        ClusterInstance old = this[index];
        Volatile.Write(ref _instances[index], new ClusterInstance(old.Proxy));
        _ending.Add(old.EndAsync());
    }

    /// <summary>
    /// Simulates a crash: the instance sends nothing more to ZooKeeper or its clients, and its sessions stay open until they expire. A new
    /// instance with a new proxy takes its slot.
    /// </summary>
    /// <param name="index">The instance's slot.</param>
    /// <param name="closesConnections">
    /// True to reset the connections, as for a killed process; false to leave them hanging, as after a power failure.
    /// </param>
    internal void Kill(int index, bool closesConnections)
    {
        ClusterInstance old = this[index];
        old.Die(closesConnections);
        Volatile.Write(ref _instances[index], new ClusterInstance(new ZooKeeperProxy(_server.Port)));
        _ending.Add(old.EndAsync());
    }

    internal Task RestartZooKeeperAsync() => _server.RestartAsync();

    public async ValueTask DisposeAsync()
    {
        _ending.AddRange(_instances.Select(instance => instance.EndAsync()));
        await Eventually.CompletesAsync("the instances end", Task.WhenAll(_ending), TimeSpan.FromMinutes(1));
        Array.ForEach(_instances, instance => instance.Proxy.Dispose());
    }
}

/// <summary>One instance of a <see cref="ProxiedCluster"/>.</summary>
/// <param name="proxy">The proxy between the instance and ZooKeeper.</param>
internal sealed class ClusterInstance(ZooKeeperProxy proxy)
{
    private readonly TaskCompletionSource _death = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CoordinationInstance _instance = new(
        new CoordinationOptions
        {
            ZooKeeper = ConnectString.Parse(string.Join(',', Enumerable.Repeat(proxy.ConnectString, 4))),
            SessionTimeout = TimeSpan.FromSeconds(4),
            SweepInterval = TimeSpan.FromSeconds(1),
        },
        TimeProvider.System,
        NullLoggerFactory.Instance
    );

    internal ZooKeeperProxy Proxy => proxy;

    /// <summary>Calls the instance as a client would, receiving no response if the instance dies.</summary>
    /// <exception cref="OutcomeUnknownException">The outcome is unknown, or the instance died before it responded.</exception>
    internal async Task<T> CallAsync<T>(Func<QueueRecipe, Task<T>> call)
    {
        Task<T> response = call(_instance.Queues);
        return await Task.WhenAny(response, _death.Task) == response
            ? await response
            : throw new OutcomeUnknownException("The instance is dead.");
    }

    /// <summary>Cuts the instance off from ZooKeeper and from its clients.</summary>
    internal void Die(bool closesConnections)
    {
        // Stall the proxy, so that nothing more reaches ZooKeeper, in particular no request to close the session.
        proxy.Stall();
        proxy.Refuse();
        if (closesConnections)
        {
            proxy.Cut(reset: true);
        }

        _death.SetResult();
    }

    /// <summary>Disposes the instance, and its proxy if the instance is dead.</summary>
    internal async Task EndAsync()
    {
        await _instance.DisposeAsync();
        if (_death.Task.IsCompleted)
        {
            // Disposing the proxy cuts its connections without forwarding the stalled data.
            proxy.Dispose();
        }
    }
}
