using LockService.Benchmarks.Contenders;
using LockService.Benchmarks.Conversations;
using LockService.Benchmarks.Load;
using LockService.Testing;

namespace LockService.Benchmarks.Rows;

/// <summary>The servers and programs of a run, side by side on this machine. Each is started when a row first needs it.</summary>
/// <param name="zooKeeper">Used by the service, and by the libraries that work straight on ZooKeeper.</param>
/// <param name="instances">How many instances of the service there are; connections are spread over them.</param>
/// <param name="assembly">The service's program.</param>
internal sealed class Site(ZooKeeperServer zooKeeper, int instances, string assembly) : IAsyncDisposable
{
    /// <summary>Durable like etcd's default: every transaction is on the disk before it is answered. Tests turn that off.</summary>
    private static readonly ZooKeeperServerOptions s_durable = new()
    {
        TickTimeMs = 2000,
        JvmArguments = ["-Xms1g", "-Xmx1g"],
        SystemProperties = new Dictionary<string, string> { ["zookeeper.forceSync"] = "yes", ["zookeeper.preAllocSize"] = "65536" },
    };

    private readonly List<ServiceProcess> _services = [];
    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-benchmark-").FullName;
    private readonly Dictionary<string, List<ServiceProcess>> _inside = [];
    private EtcdServer? _etcd;
    private ConsulServer? _consul;
    private RedisServer? _redis;
    private Site? _otherVersion;
    private (LoadProcess Process, Uri Address)? _kestrel;
    private LoadProcess? _curator;
    private LoadProcess? _kazoo;

    internal ZooKeeperServer ZooKeeper => zooKeeper;

    /// <param name="instances">Of the service.</param>
    /// <param name="assembly">Its program; null for the one that was built with this.</param>
    internal static async Task<Site> StartAsync(int instances, string? assembly = null) =>
        new(await ZooKeeperServer.StartNewAsync(s_durable), instances, assembly ?? ServiceProcess.BuiltAssembly);

    /// <summary>The service's instances, as they are deployed.</summary>
    internal async Task<IReadOnlyList<ServiceProcess>> ServicesAsync()
    {
        while (_services.Count < instances)
        {
            _services.Add(await StartServiceAsync());
        }

        return _services;
    }

    /// <summary>Another version of the service, with a ZooKeeper of its own.</summary>
    /// <param name="program">Its assembly.</param>
    internal async Task<Site> OtherVersionAsync(string program) => _otherVersion ??= await StartAsync(instances, program);

    /// <summary>One more instance, which the caller ends.</summary>
    internal Task<ServiceProcess> StartServiceAsync() => StartServiceAsync(zooKeeper.ConnectString);

    /// <summary>The service with as many connections as there are conversations.</summary>
    internal async Task<IContender> ServiceAsync(IEnumerable<Conversation> conversations, string name = "service") =>
        new HttpContender(name, LoadOf(await ServicesAsync(), conversations));

    /// <summary>An instance that keeps its state itself, and those that use its store.</summary>
    /// <param name="conversations">What is said to it.</param>
    /// <param name="name">As the table calls it.</param>
    /// <param name="settings">Settings that the others do not have.</param>
    internal async Task<IContender> InsideAsync(
        IEnumerable<Conversation> conversations,
        string name = "service, embedded store",
        params string[] settings
    ) => new HttpContender(name, LoadOf(await InsideAsync(name, settings), conversations));

    /// <summary>Such an instance, asked through a socket.</summary>
    internal async Task<IContender> SocketInsideAsync(IEnumerable<Conversation> conversations) =>
        ThroughSocket((await InsideAsync("service, one socket"))[0], conversations);

    /// <summary>The service through a socket.</summary>
    internal async Task<IContender> SocketAsync(IEnumerable<Conversation> conversations) =>
        ThroughSocket((await ServicesAsync())[0], conversations);

    /// <param name="name">As the table calls it.</param>
    /// <param name="conversations">One for each connection.</param>
    internal async Task<IContender> RedisAsync(string name, IEnumerable<Conversation> conversations)
    {
        _redis ??= await RedisServer.StartAsync();
        return new HttpContender(name, new HttpLoad([_redis.Address], [_redis.ProcessId], [.. conversations]));
    }

    private static SocketContender ThroughSocket(ServiceProcess service, IEnumerable<Conversation> conversations) =>
        new("service, one socket", new SocketLoad(service.Address, service.ProcessId, [.. conversations]));

    private async Task<List<ServiceProcess>> InsideAsync(string name, params string[] settings)
    {
        if (!_inside.TryGetValue(name, out List<ServiceProcess>? services))
        {
            int port = FreePort.Next();
            _inside.Add(name, services = []);
            services.Add(
                await StartServiceAsync(
                    "",
                    [$"--LockService:DataDirectory={_directory}/{_inside.Count}", $"--LockService:EmbeddedPort={port}", .. settings]
                )
            );
            while (services.Count < instances)
            {
                services.Add(await StartServiceAsync($"127.0.0.1:{port}", settings));
            }
        }

        return services;
    }

    /// <summary>Brings the service into the state that a row needs: one cycle of each conversation.</summary>
    internal async Task MakeReadyAsync(IEnumerable<Conversation> conversations)
    {
        using HttpLoad load = LoadOf(await ServicesAsync(), conversations);
        load.RunOnce();
    }

    internal async Task<IContender> BareKestrelAsync(IEnumerable<Conversation> conversations)
    {
        Uri address = _kestrel?.Address ?? BareKestrel.NewAddress();
        _kestrel ??= (await BareKestrel.StartAsync(address), address);
        return new HttpContender("bare Kestrel", new HttpLoad([address], [_kestrel.Value.Process.Id], [.. conversations]));
    }

    /// <param name="name">As the table calls it.</param>
    /// <param name="connections">How many.</param>
    /// <param name="conversation">Makes the conversation of a connection, given its number and its lease.</param>
    internal async Task<IContender> EtcdAsync(string name, int connections, Func<int, string, Conversation> conversation)
    {
        _etcd ??= await EtcdServer.StartAsync();
        var conversations = new List<Conversation>();
        for (int i = 0; i < connections; i++)
        {
            conversations.Add(conversation(i, await _etcd.GrantLeaseAsync()));
        }

        return new HttpContender(name, new HttpLoad([_etcd.Address], [_etcd.ProcessId], conversations));
    }

    /// <summary>Consul with so many connections, each with a lock of its own.</summary>
    internal async Task<IContender> ConsulAsync(int connections)
    {
        _consul ??= await ConsulServer.StartAsync();
        var conversations = new List<Conversation>();
        for (int i = 0; i < connections; i++)
        {
            conversations.Add(new ConsulLockCycle($"own-{i}", await _consul.CreateSessionAsync()));
        }

        return new HttpContender("Consul, acquire + release", new HttpLoad([_consul.Address], [_consul.ProcessId], conversations));
    }

    internal async Task<LoadProcess> CuratorAsync() =>
        _curator ??= await JavaProgram.StartAsync(
            "CuratorLoad",
            zooKeeper.ConnectString,
            "curator-client.jar",
            "curator-framework.jar",
            "curator-recipes.jar",
            "guava.jar"
        );

    internal async Task<LoadProcess> KazooAsync() =>
        _kazoo ??= await LoadProcess.StartAsync(
            "/usr/bin/python3",
            Path.Combine(AppContext.BaseDirectory, "python", "kazoo_load.py"),
            zooKeeper.ConnectString
        );

    private async Task<ServiceProcess> StartServiceAsync(string servers, params string[] settings)
    {
        // Speed is to be measured, not quotas.
        ServiceProcess service = await ServiceProcess.StartAsync(
            assembly,
            servers,
            ["--LockService:MaxConnections=100000", "--LockService:DataMegabytesPerSecond=10000", .. settings]
        );
        await service.ReadyAsync();
        return service;
    }

    private static HttpLoad LoadOf(IReadOnlyList<ServiceProcess> services, IEnumerable<Conversation> conversations) =>
        new([.. services.Select(service => service.Address)], [.. services.Select(service => service.ProcessId)], [.. conversations]);

    public async ValueTask DisposeAsync()
    {
        if (_otherVersion is not null)
        {
            await _otherVersion.DisposeAsync();
        }

        _kazoo?.Dispose();
        _curator?.Dispose();
        _kestrel?.Process.Dispose();
        _etcd?.Dispose();
        _consul?.Dispose();
        _redis?.Dispose();
        foreach (ServiceProcess service in _services.Concat(_inside.Values.SelectMany(some => some)))
        {
            await service.DisposeAsync();
        }

        Directory.Delete(_directory, recursive: true);
        await zooKeeper.DisposeAsync();
    }
}
