using LockService.Testing;

namespace LockService.Benchmarks.Servers;

/// <summary>Starts and queries three-server ZooKeeper ensembles that are configured like those in <c>deploy/</c>.</summary>
internal static class Ensembles
{
    /// <summary>Large enough for the quota on idempotency records to admit two minutes of requests at full speed.</summary>
    internal const int LargeHeapGiB = 4;

    /// <summary>The setting of an instance whose ensemble has <see cref="LargeHeapGiB"/>.</summary>
    internal static string LargeHeapSetting { get; } = $"--LockService:ZooKeeperMegabytes={LargeHeapGiB * 1024}";

    /// <param name="heapGiB">The maximum heap of each server.</param>
    internal static Task<ZooKeeperEnsemble> StartAsync(int heapGiB)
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
        };
        return ZooKeeperEnsemble.StartNewAsync(options.WithShippedTimeouts());
    }

    /// <summary>Returns the upper half of the leader's zxid, which every election increments.</summary>
    internal static async Task<long> EpochAsync(this ZooKeeperEnsemble ensemble)
    {
        const string prefix = "Zxid: 0x";
        ZooKeeperServer leader = await ensemble.LeaderAsync();
        string line = (await leader.AskAsync("srvr")).Split('\n').Single(line => line.StartsWith(prefix, StringComparison.Ordinal));
        return Convert.ToInt64(line[prefix.Length..], 16) >> 32;
    }

    /// <summary>Returns the name and version for the report.</summary>
    internal static async Task<string> DescribeAsync(this ZooKeeperEnsemble ensemble) =>
        $"ZooKeeper {await (await ensemble.LeaderAsync()).VersionAsync()}";
}
