using System.Security.Cryptography;
using LockService.Testing;
using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Clusters;
using LockService.Verification.Tests.Faults.Nemeses;
using LockService.ZooKeeper;

namespace LockService.Verification.Tests.Faults.Reports;

/// <summary>Checks that the three ZooKeeper servers hold the same tree. Both checks work while clients keep writing.</summary>
internal sealed class Replicas(FaultCluster cluster)
{
    /// <summary>The checker's name.</summary>
    internal const string Checker = "replicas";

    /// <summary>The figure that counts the starts from a backdated snapshot.</summary>
    internal const string FuzzyRestarts = "starts from slow snapshots";

    /// <summary>How many consecutive observations make a difference lasting.</summary>
    private const int Observations = 3;

    /// <summary>The number of znodes that are read from a server concurrently.</summary>
    private const int AtOnce = 1_000;

    private static readonly TimeSpan s_probeInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(1);

    private readonly List<string> _violations = [];
    private readonly HashSet<ZooKeeperServer> _mismatching = [];
    private int _probes;
    private int _znodes;

    private IReadOnlyList<ZooKeeperServer> Servers => cluster.ZooKeeper.Servers;

    /// <summary>Returns the violations and figures collected so far.</summary>
    internal CheckReport Report() =>
        new(
            Checker,
            [.. _violations],
            new Dictionary<string, double>
            {
                ["znodes compared"] = _znodes,
                ["digest probes"] = _probes,
                [FuzzyRestarts] = cluster.FuzzyRestarts,
            }
        );

    /// <summary>
    /// Looks for lasting digest mismatches until cancelled, skipping unavailable servers. The final comparison alone could miss a
    /// divergence, because a server that falls behind replaces its tree with the leader's.
    /// </summary>
    internal async Task WatchAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await Nemesis.HoldAsync(s_probeInterval, stop);
            foreach (ZooKeeperServer server in Servers)
            {
                await TryProbeDigestAsync(server);
            }
        }
    }

    /// <summary>Compares the trees and the digests. All servers must be running, and <see cref="WatchAsync"/> must have ended.</summary>
    internal async Task CompareAsync()
    {
        foreach (ZooKeeperServer server in Servers)
        {
            await Eventually.TrueAsync(
                $"server {cluster.NumberOf(server)} reports its digest",
                () => TryProbeDigestAsync(server),
                s_timeout
            );
        }

        ZooKeeperClient[] clients = [.. Servers.Select(server => cluster.Client(server))];
        try
        {
            _znodes = 0;
            for (string[] level = ["/"]; level.Length > 0; )
            {
                var next = new List<string>();
                foreach (string[] paths in level.Chunk(AtOnce))
                {
                    next.AddRange(await CompareAsync(clients, paths));
                }

                // Each server maintains /zookeeper by itself: its view of the configuration, and quota statistics.
                level = [.. next.Where(path => path != "/zookeeper")];
            }
        }
        finally
        {
            await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));
        }
    }

    /// <summary>
    /// Compares znodes. A znode that is being written can look different merely because the servers are read at different moments, so it is
    /// read again. A difference is real if no server's copy changes over three readings, because the middle reading of each server then
    /// falls into a period in which the other servers' copies are known.
    /// </summary>
    /// <returns>The paths of the children that any server lists.</returns>
    private async Task<HashSet<string>> CompareAsync(ZooKeeperClient[] clients, string[] paths)
    {
        _znodes += paths.Length;
        var children = new HashSet<string>();
        var open = paths.ToDictionary(path => path, _ => (Copies: Array.Empty<Copy?>(), Times: 0));
        long start = TimeProvider.System.GetTimestamp();
        while (open.Count > 0)
        {
            string[] asked = [.. open.Keys];
            Copy?[][] read = await Task.WhenAll(clients.Select(client => ReadAsync(client, asked)));
            foreach ((int index, string path) in asked.Index())
            {
                Copy?[] copies = [.. read.Select(ofServer => ofServer[index])];
                children.UnionWith(copies.SelectMany(copy => copy?.Names ?? []).Select(name => $"{path.TrimEnd('/')}/{name}"));
                int times = copies.SequenceEqual(open[path].Copies) ? open[path].Times + 1 : 1;
                open[path] = (copies, times);
                if (copies.Distinct().Count() == 1)
                {
                    open.Remove(path);
                }
                else if (times == Observations || TimeProvider.System.GetElapsedTime(start) > s_timeout)
                {
                    open.Remove(path);
                    _violations.Add($"The servers disagree on {path}: {Describe(copies)}.");
                }
            }
        }

        return children;
    }

    private static string Describe(Copy?[] copies)
    {
        string[] common = [.. copies.Select(copy => (IEnumerable<string>)(copy?.Names ?? [])).Aggregate(Enumerable.Intersect)];
        return string.Join(
            "; ",
            copies.Select(
                (copy, server) =>
                    copy is null
                        ? $"server {server} does not have it"
                        : $"server {server} has version {copy.Stat.Version} of 0x{copy.Stat.ModifiedZxid:x} with data hash {copy.DataHash[..8]}, "
                            + $"child version {copy.Stat.ChildVersion} of 0x{copy.Stat.ChildrenZxid:x}, "
                            + $"and {common.Length} common children plus [{string.Join(' ', copy.Names.Except(common).Take(5))}]"
            )
        );
    }

    private static async Task<Copy?[]> ReadAsync(ZooKeeperClient client, string[] paths)
    {
        Copy?[] copies = [];
        await Eventually.TrueAsync(
            "a server's znodes can be read",
            async () =>
            {
                try
                {
                    using var limit = new CancellationTokenSource(s_timeout, TimeProvider.System);
                    // A write, unlike a sync, proves that the server is up to date.
                    await client.CommitAsync(new Transaction().Check("/", -1), limit.Token);
                    copies = await Task.WhenAll(paths.Select(path => ReadAsync(client, path, limit.Token)));
                    return true;
                }
                catch (ZooKeeperException)
                {
                    // An election is in progress, for example after a zxid roll-over.
                    return false;
                }
            },
            s_timeout
        );
        return copies;
    }

    private static async Task<Copy?> ReadAsync(ZooKeeperClient client, string path, CancellationToken cancellationToken)
    {
        if (await client.GetDataAsync(path, cancellationToken) is not { } node)
        {
            return null;
        }

        NodeChildren? children = node.Stat.ChildCount == 0 ? null : await client.GetChildrenAsync(path, cancellationToken);
        string names = string.Join('/', (children?.Names ?? []).Order(StringComparer.Ordinal));
        return new Copy(node.Stat, Convert.ToHexString(SHA256.HashData(node.Data.Span)), names);
    }

    /// <summary>
    /// Checks whether a server still counts digest mismatches for new transactions. Mismatches are normal while a server replays
    /// transactions that its fuzzy snapshot already contains. But once it has acknowledged a write, that replay is over, and a further
    /// mismatch means that its tree differs from the leader's. The check is repeated, because the server may resynchronize in between.
    /// </summary>
    /// <returns>False if the server was unavailable.</returns>
    private async Task<bool> TryProbeDigestAsync(ZooKeeperServer server)
    {
        await using ZooKeeperClient client = cluster.Client(server);
        using var limit = new CancellationTokenSource(s_probeInterval, TimeProvider.System);
        try
        {
            int increases = -1;
            for (long before = -1; increases < Observations; increases++)
            {
                await client.SetDataAsync("/", default, -1, limit.Token);
                if (await server.DigestMismatchesAsync() is not { } count)
                {
                    return false;
                }

                if (count <= before)
                {
                    break;
                }

                before = count;
            }

            _probes++;
            if (increases == Observations && _mismatching.Add(server))
            {
                _violations.Add(
                    $"Server {cluster.NumberOf(server)} (port {server.Port}) reports a digest mismatch for every new transaction, "
                        + "so its tree differs from the leader's."
                );
            }

            return true;
        }
        catch (Exception e) when (e is ZooKeeperException or OperationCanceledException)
        {
            return false;
        }
    }

    /// <summary>One server's copy of a znode.</summary>
    /// <param name="Stat">The versions, zxids and owner.</param>
    /// <param name="DataHash">The hash of the data.</param>
    /// <param name="Children">The children's sorted names, separated by slashes, so that copies compare by value.</param>
    private sealed record Copy(Stat Stat, string DataHash, string Children)
    {
        internal string[] Names => Children.Split('/', StringSplitOptions.RemoveEmptyEntries);
    }
}
