using System.Globalization;
using System.Text.RegularExpressions;
using LockService.Testing;

namespace LockService.Benchmarks.Servers;

/// <summary>Starts and queries three-server ZooKeeper ensembles that are configured like those in <c>deploy/</c>.</summary>
internal static partial class Ensembles
{
    /// <summary>Large enough for the quota on idempotency records to admit two minutes of requests at full speed.</summary>
    internal const int LargeHeapGiB = 4;

    /// <summary>The setting of an instance whose ensemble has <see cref="LargeHeapGiB"/>.</summary>
    internal static string LargeHeapSetting { get; } = $"--LockService:ZooKeeperMegabytes={LargeHeapGiB * 1024}";

    /// <summary>The JVM arguments of the shipped ensemble.</summary>
    private static string[] ShippedJvmArguments =>
        JvmFlagsLine().Match(File.ReadAllText(Repository.File("deploy/compose.yaml"))).Groups["flags"].Value.Split(' ');

    /// <param name="heapGiB">The maximum heap of each server.</param>
    internal static Task<ZooKeeperEnsemble> StartAsync(int heapGiB)
    {
        // Restore the production defaults that the test servers change. Above all, sync each transaction to disk before responding.
        var options = new ZooKeeperServerOptions
        {
            JvmArguments = ["-Xms1024m", $"-Xmx{heapGiB * 1024}m", .. ShippedJvmArguments.Where(argument => !IsHeapLimit(argument))],
            SystemProperties = new Dictionary<string, string>
            {
                ["zookeeper.forceSync"] = "yes",
                ["zookeeper.preAllocSize"] = "65536",
                ["zookeeper.extendedTypesEnabled"] = "false",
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

    /// <summary>Returns the name, the version, the heap, and the JVM arguments that are not shipped, for the report.</summary>
    internal static async Task<string> DescribeAsync(this ZooKeeperEnsemble ensemble)
    {
        ZooKeeperServer leader = await ensemble.LeaderAsync();
        IReadOnlyList<string> arguments = leader.Options.JvmArguments;
        (double heap, double shippedHeap) = (HeapGiB(arguments), HeapGiB(ShippedJvmArguments));
        string[] settings =
        [
            heap == shippedHeap ? $"the shipped heap of {heap} GiB" : $"a heap of {heap} GiB instead of the shipped {shippedHeap} GiB",
            .. arguments
                .Except(ShippedJvmArguments)
                .Where(argument => !IsHeapLimit(argument))
                .Select(argument => $"the extra flag `{argument}`"),
        ];
        return $"ZooKeeper {await leader.VersionAsync()} ({string.Join(", ", settings)})";
    }

    private static bool IsHeapLimit(string argument) => argument.StartsWith("-Xmx", StringComparison.Ordinal);

    /// <summary>Parses an argument such as <c>-Xmx1024m</c>.</summary>
    private static double HeapGiB(IEnumerable<string> arguments) =>
        double.Parse(arguments.Single(IsHeapLimit)["-Xmx".Length..].TrimEnd('m'), CultureInfo.InvariantCulture) / 1024;

    [GeneratedRegex(@"^ *JVMFLAGS: (?<flags>[^\r\n]+)", RegexOptions.Multiline)]
    private static partial Regex JvmFlagsLine();
}
