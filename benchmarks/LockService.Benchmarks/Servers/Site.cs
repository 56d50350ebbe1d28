using LockService.Benchmarks.Conversations;
using LockService.Benchmarks.Load;
using LockService.Testing;

namespace LockService.Benchmarks.Servers;

/// <summary>
/// The local servers of a comparison: either a single node or three servers of each system. Each system is started when a row first needs
/// it.
/// </summary>
/// <param name="kind">The service's store, which decides the number of servers.</param>
/// <param name="options">The command-line options.</param>
/// <param name="executable">The path of the service's executable.</param>
internal sealed class Site(StoreKind kind, BenchmarkOptions options, string executable) : IAsyncDisposable
{
    private readonly List<ServiceProcess> _services = [];
    private readonly HashSet<string> _warm = [];
    private BackingStore? _store;
    private EtcdCluster? _etcd;
    private ConsulCluster? _consul;
    private RedisServer? _redis;
    private CuratorProcess? _curator;
    private Site? _otherVersion;

    internal StoreKind Kind => kind;

    /// <summary>The names and versions of the other systems that have been started.</summary>
    internal SortedSet<string> Versions { get; } = [];

    /// <summary>The version of the service that <c>--against</c> names, with its own store.</summary>
    internal Site OtherVersion => _otherVersion ??= new Site(kind, options, options.Against!);

    private int Servers => kind == StoreKind.Embedded ? 1 : 3;

    /// <summary>Runs a workload unmeasured, and returns its throughput.</summary>
    /// <param name="system">The system's name. JIT compilers need a long warm-up, but only for the first workload.</param>
    /// <param name="isJitCompiled">Whether the system runs on .NET or Java.</param>
    /// <param name="load">The workload.</param>
    internal Figure WarmUp(string system, bool isJitCompiled, ILoad load)
    {
        if (!isJitCompiled)
        {
            return load.Run(options.WarmUp / 24);
        }

        return load.Run(_warm.Add(system) ? options.WarmUp : options.WarmUp / 6);
    }

    /// <summary>Returns the service's instances. The embedded store has only one.</summary>
    internal async Task<IReadOnlyList<ServiceProcess>> ServicesAsync()
    {
        if (_services.Count == 0)
        {
            BackingStore store = await StoreAsync();
            _services.Add(await store.StartServiceAsync(executable, []));
            while (store.Ensemble is { } ensemble && _services.Count < options.Instances)
            {
                _services.Add(await ServiceProcess.StartAsync(executable, ensemble.ConnectString));
            }
        }

        await Task.WhenAll(_services.Select(service => service.ReadyAsync()));
        return _services;
    }

    /// <summary>The service, with one HTTP connection per conversation.</summary>
    internal async Task<HttpLoad> ServiceAsync(IEnumerable<Conversation> conversations)
    {
        IReadOnlyList<ServiceProcess> services = await ServicesAsync();
        return new HttpLoad([.. services.Select(s => s.Address)], [.. services.Select(s => s.ProcessId)], [.. conversations]);
    }

    /// <param name="connections">The number of connections.</param>
    /// <param name="conversation">Creates a connection's conversation from its index and its etcd lease id.</param>
    internal async Task<HttpLoad> EtcdAsync(int connections, Func<int, string, Conversation> conversation)
    {
        Versions.Add($"etcd {EtcdCluster.Version}");
        _etcd ??= await EtcdCluster.StartAsync(Servers);
        Uri leader = await _etcd.LeaderAsync();
        string[] leases = await Task.WhenAll(Enumerable.Range(0, connections).Select(_ => _etcd.GrantLeaseAsync(leader)));
        return new HttpLoad([leader], _etcd.ProcessIds, [.. leases.Select((lease, i) => conversation(i, lease))]);
    }

    /// <summary>Consul, with one uncontended lock per connection.</summary>
    internal async Task<HttpLoad> ConsulAsync(int connections)
    {
        Versions.Add($"Consul {ConsulCluster.Version}");
        _consul ??= await ConsulCluster.StartAsync(Servers);
        Uri leader = await _consul.LeaderAsync();
        string[] sessions = await Task.WhenAll(Enumerable.Range(0, connections).Select(_ => _consul.CreateSessionAsync(leader)));
        return new HttpLoad([leader], _consul.ProcessIds, [.. sessions.Select((session, i) => new ConsulLockCycle($"own-{i}", session))]);
    }

    internal async Task<HttpLoad> RedisAsync(IEnumerable<Conversation> conversations)
    {
        Versions.Add($"Redis {RedisServer.Version}");
        _redis ??= await RedisServer.StartAsync();
        return new HttpLoad([_redis.Address], [_redis.ProcessId], [.. conversations]);
    }

    /// <summary>Curator, on the same ensemble as the service.</summary>
    internal async Task<ILoad> CuratorAsync(string operation, int threads)
    {
        Versions.Add($"Curator {CuratorProcess.Version}");
        _curator ??= await CuratorProcess.StartAsync((await StoreAsync()).Ensemble!.ConnectString);
        return _curator.Load(operation, threads);
    }

    /// <summary>Stops the systems that only the throughput section needs.</summary>
    internal void StopThroughputPeers()
    {
        _curator?.Dispose();
        _consul?.Dispose();
        _redis?.Dispose();
        (_curator, _consul, _redis) = (null, null, null);
    }

    public async ValueTask DisposeAsync()
    {
        StopThroughputPeers();
        _etcd?.Dispose();
        foreach (IAsyncDisposable? server in (IAsyncDisposable?[])[_otherVersion, .. _services, _store])
        {
            await (server?.DisposeAsync() ?? ValueTask.CompletedTask);
        }
    }

    private async Task<BackingStore> StoreAsync()
    {
        _store ??= await BackingStore.StartAsync(kind, heapGiB: 1);
        if (_store.Ensemble is { } ensemble)
        {
            Versions.Add($"ZooKeeper {await ensemble.Servers[0].VersionAsync()}");
        }

        return _store;
    }
}
