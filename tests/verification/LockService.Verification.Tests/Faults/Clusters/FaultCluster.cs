using System.Collections.Concurrent;
using LockService.Testing;
using LockService.ZooKeeper;

namespace LockService.Verification.Tests.Faults.Clusters;

/// <summary>
/// The system under test: three ZooKeeper servers and three instances of the service, with a fault-injecting <see cref="Link"/> on every
/// network path. In embedded mode there is no ensemble: the first instance hosts the store, and the others connect to it.
/// </summary>
internal sealed class FaultCluster : IAsyncDisposable
{
    internal const int Size = 3;

    /// <summary>The servers' usual <c>snapCount</c>. It is so high that they write snapshots only when they join the ensemble.</summary>
    internal const string RareSnapshots = "10000000";

    /// <summary>
    /// The lower 32 bits of a zxid count the transactions of one leader's term (an epoch). When that counter overflows (a roll-over),
    /// ZooKeeper elects a leader again. To exercise this rare event, the servers start every epoch this many transactions before the
    /// overflow. A burst of writes then causes a roll-over within seconds, and the normal workloads cause one within a minute.
    /// </summary>
    private const long BeforeRollOver = 30_000;

    /// <summary>
    /// How long a link between two servers waits for the target server to start listening. Followers connect to a newly elected leader
    /// before the leader listens, and a connection reset would make them think that the leader has died.
    /// </summary>
    private static readonly TimeSpan s_untilLeading = TimeSpan.FromSeconds(2);

    private readonly Dictionary<(int From, int To), List<Link>> _between = [];
    private readonly int[] _ports;
    private readonly DirectoryInfo? _data;
    private readonly string _assembly;
    private readonly int _sessionTimeoutMs = Instance.ShortSessionTimeoutMs;

    /// <summary>Every instance that was ever created, for disposal.</summary>
    private readonly ConcurrentQueue<Instance> _created = new();

    private FaultCluster(string executable)
    {
        _assembly = executable;
        _ports = [FreePort.Next()];
        _data = Directory.CreateTempSubdirectory("lockservice-faults-");
        Instances = [.. Enumerable.Range(0, Size).Select(_ => NewInstance())];
        Instances[0].Embedded = [$"LockService__DataDirectory={_data.FullName}", $"TEST_LOCKSERVICE_STORE_PORT={_ports[0]}"];
    }

    private FaultCluster(
        ZooKeeperEnsemble zooKeeper,
        Dictionary<(int, int), List<Link>> between,
        string executable,
        int sessionTimeoutMs,
        int instances
    )
    {
        Ensemble = zooKeeper;
        _ports = [.. zooKeeper.Servers.Select(server => server.Port)];
        _between = between;
        _assembly = executable;
        _sessionTimeoutMs = sessionTimeoutMs;
        Instances = [.. Enumerable.Range(0, instances).Select(_ => NewInstance())];
    }

    /// <summary>The ensemble, or null in embedded mode.</summary>
    internal ZooKeeperEnsemble? Ensemble { get; }

    /// <summary>The ensemble, for faults that require one. Throws in embedded mode.</summary>
    internal ZooKeeperEnsemble ZooKeeper => Ensemble ?? throw new InvalidOperationException("This cluster has the embedded store.");

    /// <summary>The instances that the workloads use and the nemeses break.</summary>
    internal IReadOnlyList<Instance> Instances { get; }

    /// <summary>
    /// An additional instance that receives only reads, or null before <see cref="StartIdleAsync"/>. A busy instance cannot return stale
    /// reads from a server that has lost its quorum, because its reads queue behind its own unacknowledged writes. An idle instance can.
    /// </summary>
    internal Instance? Idle { get; private set; }

    /// <summary><see cref="Instances"/> and <see cref="Idle"/>.</summary>
    internal IReadOnlyList<Instance> AllInstances => Idle is null ? Instances : [.. Instances, Idle];

    /// <summary>The bugs that the instances have logged. Each is a violation.</summary>
    internal IEnumerable<string> Bugs => AllInstances.SelectMany(instance => instance.Bugs);

    /// <summary>The number of times that a server has started from a backdated snapshot.</summary>
    internal int FuzzyRestarts { get; set; }

    /// <summary>All links of the servers and of <see cref="AllInstances"/>.</summary>
    internal IEnumerable<Link> Links =>
        [
            .. _between.Values.SelectMany(links => links),
            .. AllInstances.SelectMany(i => i.ToZooKeeper),
            .. AllInstances.Select(i => i.Front),
        ];

    /// <summary>Starts the cluster and waits until all instances are ready.</summary>
    /// <param name="executable">The service's executable.</param>
    /// <param name="beginsCalm">
    /// If true, each server starts with a normal zxid, so that the run begins without the elections that zxid overflows cause. A server
    /// moves close to the overflow (see <see cref="BeforeRollOver"/>) only when it is first restarted.
    /// </param>
    /// <param name="sessionTimeoutMs">The ZooKeeper session timeout of the instances.</param>
    /// <param name="instances">The number of instances.</param>
    /// <param name="config">Additional <c>zoo.cfg</c> settings. They override the defaults.</param>
    /// <param name="hasShippedTimeouts">
    /// Whether ZooKeeper fails over as fast as in production. A test that stages one fault cannot tolerate the elections that this causes on
    /// a stalling machine.
    /// </param>
    internal static async Task<FaultCluster> StartAsync(
        string executable,
        bool beginsCalm = false,
        int sessionTimeoutMs = Instance.ShortSessionTimeoutMs,
        int instances = Size,
        IReadOnlyDictionary<string, string>? config = null,
        bool hasShippedTimeouts = false
    )
    {
        var between = new Dictionary<(int, int), List<Link>>();
        int Route(int from, int to, int port)
        {
            if (!between.TryGetValue((from, to), out List<Link>? links))
            {
                between[(from, to)] = links = [];
            }

            links.Add(new Link(port, s_untilLeading));
            return links[^1].Port;
        }

        var settings = new Dictionary<string, string>(config ?? new Dictionary<string, string>());
        settings.TryAdd("snapCount", RareSnapshots);
        var options = new ZooKeeperServerOptions
        {
            Config = settings,
            SystemProperties = new Dictionary<string, string>
            {
                // Enable fsync, so that the disk faults can slow it down.
                ["zookeeper.forceSync"] = "yes",
                ["znode.container.checkIntervalMs"] = "5000",
                // As in the shipped ensembles.
                ["zookeeper.nio.numWorkerThreads"] = "0",
                ["zookeeper.commitProcessor.numWorkerThreads"] = "0",
                // A server may be killed before its first snapshot. Without this setting it would not start from a log alone.
                ["zookeeper.snapshot.trust.empty"] = "true",
                // See ZooKeeperServer.TryBackdateSnapshot.
                ["zookeeper.serializeLastProcessedZxid.enabled"] = "false",
            },
        };
        options = hasShippedTimeouts ? options.WithShippedTimeouts() : options;
        ZooKeeperEnsemble ensemble = await ZooKeeperEnsemble.StartNewAsync(beginsCalm ? options : NearRollOver(options), Route);
        foreach (ZooKeeperServer server in ensemble.Servers)
        {
            server.Options = NearRollOver(server.Options);
        }

        return await StartAsync(new FaultCluster(ensemble, between, executable, sessionTimeoutMs, instances));

        static ZooKeeperServerOptions NearRollOver(ZooKeeperServerOptions options) =>
            options with
            {
                SystemProperties = new Dictionary<string, string>(options.SystemProperties)
                {
                    ["zookeeper.testingonly.initialZxid"] = $"{(1L << 32) - BeforeRollOver}",
                },
            };
    }

    /// <summary>Starts a cluster in embedded mode and waits until all instances are ready.</summary>
    internal static Task<FaultCluster> StartEmbeddedAsync(string executable) => StartAsync(new FaultCluster(executable));

    private static async Task<FaultCluster> StartAsync(FaultCluster cluster)
    {
        try
        {
            await Task.WhenAll(cluster.Instances.Select(instance => instance.StartAsync()));
            await Task.WhenAll(cluster.Instances.Select(instance => instance.Process!.ReadyAsync()));
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts <see cref="Idle"/> and waits until it is ready.</summary>
    internal async Task StartIdleAsync()
    {
        Idle = NewInstance();
        await Idle.StartAsync();
        await Idle.Process!.ReadyAsync();
    }

    /// <summary>Creates an instance that is not one of <see cref="Instances"/>, without starting it. The cluster disposes it.</summary>
    internal Instance NewInstance()
    {
        var instance = new Instance(_created.Count, _assembly, _ports) { SessionTimeoutMs = _sessionTimeoutMs };
        _created.Enqueue(instance);
        foreach ((ZooKeeperServer server, Link link) in (Ensemble?.Servers ?? []).Zip(instance.ToZooKeeper))
        {
            server.Serves += serves => (serves ? link.Open : (Action)link.Close)();
        }

        return instance;
    }

    /// <summary>Clears the faults of all <see cref="Links"/>.</summary>
    internal void HealLinks() => Array.ForEach([.. Links], link => link.Heal());

    /// <summary>The links for the connections that one ZooKeeper server opens to another: replication and leader election.</summary>
    internal IReadOnlyList<Link> Between(int from, int to) => _between[(from, to)];

    /// <summary>Creates a ZooKeeper client that bypasses the links. It connects to the given servers, or by default to any.</summary>
    internal ZooKeeperClient Client(params ZooKeeperServer[] servers) =>
        new(
            new ZooKeeperOptions
            {
                Servers = ConnectString.Parse(
                    string.Join(
                        ',',
                        (servers.Length > 0 ? servers.Select(server => server.Port) : _ports).Select(port => $"127.0.0.1:{port}")
                    )
                ),
                SessionTimeout = TimeSpan.FromSeconds(30),
            }
        );

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_created.Select(instance => instance.DisposeAsync().AsTask()));
        await (Ensemble?.DisposeAsync() ?? default);
        _data?.Delete(recursive: true);
        foreach (Link link in _between.Values.SelectMany(links => links))
        {
            link.Dispose();
        }
    }
}
