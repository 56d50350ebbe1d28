using LockService.Testing;

namespace LockService.Benchmarks.Servers;

/// <summary>An empty store for the service: a data directory for the embedded store, or a three-server ZooKeeper ensemble.</summary>
internal sealed class BackingStore(ZooKeeperEnsemble? ensemble) : IAsyncDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockservice-benchmark-");

    /// <summary>The ensemble, or null for the embedded store.</summary>
    internal ZooKeeperEnsemble? Ensemble => ensemble;

    /// <param name="kind">The kind of store.</param>
    /// <param name="heapGiB">The maximum heap of each ZooKeeper server.</param>
    internal static async Task<BackingStore> StartAsync(StoreKind kind, int heapGiB)
    {
        // Restore the production defaults that the test servers change. Above all, sync each transaction to disk before responding.
        var options = new ZooKeeperServerOptions
        {
            JvmArguments = ["-Xms1g", $"-Xmx{heapGiB}g"],
            SystemProperties = new Dictionary<string, string>
            {
                ["zookeeper.forceSync"] = "yes",
                ["zookeeper.preAllocSize"] = "65536",
                // As in the shipped ensembles.
                ["zookeeper.nio.numWorkerThreads"] = "0",
                ["zookeeper.commitProcessor.numWorkerThreads"] = "0",
            },
        }.WithShippedTimeouts();
        return new BackingStore(kind == StoreKind.ZooKeeper ? await ZooKeeperEnsemble.StartNewAsync(options) : null);
    }

    /// <summary>Starts an instance on this store, which the caller must dispose. It may not be ready yet.</summary>
    internal Task<ServiceProcess> StartServiceAsync(string executable, params string[] settings) =>
        ensemble is null
            ? ServiceProcess.StartAsync(executable, "", [$"--LockService:DataDirectory={_directory.FullName}", .. settings])
            : ServiceProcess.StartAsync(executable, ensemble.ConnectString, settings);

    public async ValueTask DisposeAsync()
    {
        _directory.Delete(recursive: true);
        if (ensemble is not null)
        {
            await ensemble.DisposeAsync();
        }
    }
}
