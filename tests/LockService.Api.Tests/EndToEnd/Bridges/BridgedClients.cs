using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.EndToEnd.Bridges;

/// <summary>Two instances of the service and a client of each other library on one ZooKeeper.</summary>
public sealed class BridgedClients : IAsyncLifetime
{
    /// <summary>Curator's read/write lock.</summary>
    internal const string Curator = "Curator";

    /// <summary>Curator's <c>InterProcessMutex</c>.</summary>
    internal const string Mutex = "mutex";

    /// <summary>kazoo's read/write lock, configured to recognize Curator's znode names.</summary>
    internal const string Kazoo = "kazoo";

    /// <summary>kazoo's <c>Lock</c> with its default settings.</summary>
    internal const string Lock = "lock";

    private readonly Dictionary<string, IBridgedClient> _clients = [];

    internal Cluster<InProcessService> Cluster { get; private set; } = null!;

    /// <summary>The library's client, shared by all tests of this fixture.</summary>
    internal IBridgedClient this[string library] => _clients[library];

    public async ValueTask InitializeAsync()
    {
        Cluster = await Tests.Cluster.StartInProcessAsync(
            await TestServer.StartAnyAsync(),
            2,
            $"--LockService:Bridges={Mutex}-*=InterProcessMutex:/app/locks,{Lock}-*=kazoo:/app/locks,*=InterProcessReadWriteLock:/app/locks"
        );
        foreach (string library in (string[])[Curator, Mutex, Kazoo, Lock])
        {
            _clients[library] = StartNew(library);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IBridgedClient client in _clients.Values)
        {
            await client.DisposeAsync();
        }

        await Cluster.DisposeAsync();
    }

    /// <summary>Starts a separate client that a test may kill.</summary>
    internal IBridgedClient StartNew(string library) =>
        library is Curator or Mutex
            ? new CuratorLocks(Cluster.ZooKeeper.ConnectString, isMutex: library == Mutex)
            : new KazooLocks(Cluster.ZooKeeper.ConnectString, isPlain: library == Lock);
}
