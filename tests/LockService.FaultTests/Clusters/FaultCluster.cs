using LockService.Testing;
using LockService.ZooKeeper;

namespace LockService.FaultTests.Clusters;

/// <summary>
/// Three ZooKeeper servers and three instances of the service, with links between all of them and in front of each instance. Or no servers: then the first instance has
/// the embedded store, and the others are its clients.
/// </summary>
internal sealed class FaultCluster : IAsyncDisposable
{
    internal const int Size = 3;

    /// <summary>
    /// So many transactions before the low half of the zxid is used up, and the leader must be elected anew: few enough for a nemesis to bring that
    /// about. The clients of a run need less than a minute for them.
    /// </summary>
    private const long BeforeRollOver = 30_000;

    /// <summary>Followers connect to a server that they have elected before it listens; that they were reset they would take for its end.</summary>
    private static readonly TimeSpan s_untilLeading = TimeSpan.FromSeconds(2);

    private readonly Dictionary<(int From, int To), List<Link>> _between = [];
    private readonly int[] _ports;
    private readonly DirectoryInfo? _data;

    private FaultCluster(string assembly)
    {
        _ports = [FreePort.Next()];
        _data = Directory.CreateTempSubdirectory("lockservice-faults-");
        string[] store = [$"--LockService:DataDirectory={_data.FullName}", $"--LockService:EmbeddedPort={_ports[0]}"];
        Instances = [.. Enumerable.Range(0, Size).Select(i => new Instance(i, assembly, _ports) { Embedded = i == 0 ? store : [] })];
    }

    private FaultCluster(ZooKeeperEnsemble zooKeeper, Dictionary<(int, int), List<Link>> between, string assembly)
    {
        Ensemble = zooKeeper;
        _ports = [.. zooKeeper.Servers.Select(server => server.Port)];
        _between = between;
        Instances = [.. Enumerable.Range(0, Size).Select(i => new Instance(i, assembly, _ports))];
        for (int i = 0; i < Size; i++)
        {
            Link[] links = [.. Instances.Select(instance => instance.ToZooKeeper[i])];
            zooKeeper.Servers[i].Serves += serves => Array.ForEach(links, serves ? link => link.Open() : link => link.Close());
        }
    }

    /// <summary>Null with the embedded store.</summary>
    internal ZooKeeperEnsemble? Ensemble { get; }

    /// <summary>For what cannot be done without servers.</summary>
    internal ZooKeeperEnsemble ZooKeeper => Ensemble ?? throw new InvalidOperationException("This cluster has the embedded store.");

    internal IReadOnlyList<Instance> Instances { get; }

    /// <summary>All links there are.</summary>
    internal IEnumerable<Link> Links =>
        [.. _between.Values.SelectMany(links => links), .. Instances.SelectMany(i => i.ToZooKeeper), .. Instances.Select(i => i.Front)];

    /// <summary>Starts everything and waits until it is ready.</summary>
    /// <param name="assembly">The service's assembly.</param>
    /// <param name="beginsCalm">Whether no zxid rolls over before servers were started again. Default: one may.</param>
    internal static async Task<FaultCluster> StartAsync(string assembly, bool beginsCalm = false)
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

        var options = new ZooKeeperServerOptions
        {
            Config = new Dictionary<string, string> { ["snapCount"] = "10000000" },
            SystemProperties = new Dictionary<string, string>
            {
                // Fsync must happen to be slow or to fail.
                ["zookeeper.forceSync"] = "yes",
                ["znode.container.checkIntervalMs"] = "5000",
                // A server may be killed before it has written its first snapshot. Its log is taken for the rest of lost ones otherwise.
                ["zookeeper.snapshot.trust.empty"] = "true",
            },
        };
        ZooKeeperEnsemble ensemble = await ZooKeeperEnsemble.StartNewAsync(beginsCalm ? options : NearRollOver(options), Route);
        foreach (ZooKeeperServer server in ensemble.Servers)
        {
            server.Options = NearRollOver(server.Options);
        }

        return await StartAsync(new FaultCluster(ensemble, between, assembly));

        static ZooKeeperServerOptions NearRollOver(ZooKeeperServerOptions options) =>
            options with
            {
                SystemProperties = new Dictionary<string, string>(options.SystemProperties)
                {
                    ["zookeeper.testingonly.initialZxid"] = $"{(1L << 32) - BeforeRollOver}",
                },
            };
    }

    /// <summary>The same with the embedded store.</summary>
    internal static Task<FaultCluster> StartEmbeddedAsync(string assembly) => StartAsync(new FaultCluster(assembly));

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

    /// <summary>From one ZooKeeper server to another: what a follower sends to its leader and hears from it, and votes.</summary>
    internal IReadOnlyList<Link> Between(int from, int to) => _between[(from, to)];

    /// <summary>A client of ZooKeeper past all links; of all servers unless some are given.</summary>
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
        await Task.WhenAll(Instances.Select(instance => instance.DisposeAsync().AsTask()));
        await (Ensemble?.DisposeAsync() ?? default);
        _data?.Delete(recursive: true);
        foreach (Link link in _between.Values.SelectMany(links => links))
        {
            link.Dispose();
        }
    }
}
