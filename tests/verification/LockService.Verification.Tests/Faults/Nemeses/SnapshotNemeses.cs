using LockService.Testing;
using LockService.Verification.Tests.Faults.Clusters;
using LockService.ZooKeeper;

namespace LockService.Verification.Tests.Faults.Nemeses;

/// <summary>Faults that make the ZooKeeper servers recover from fuzzy snapshots.</summary>
internal static class SnapshotNemeses
{
    /// <summary>
    /// A <c>commitLogCount</c> with which the leader sends a restarted server only the transactions that it missed, as it does in
    /// production. With the tests' small trees it would otherwise send its whole tree, and so hide any damage from the server's own replay.
    /// </summary>
    internal const string LongCommitLog = "20000";

    private const string UsualCommitLog = "500";

    /// <summary>The <c>snapCount</c> during the fault. Under the suite's load it causes a snapshot every few seconds.</summary>
    private const string FrequentSnapshots = "1000";

    /// <summary>The number of writes that <see cref="SnapshotAllAsync"/> sends concurrently.</summary>
    private const int Burst = 25;

    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Restarts all servers three times. The first round turns frequent snapshots on. In the second, each server starts from a snapshot that
    /// took at least five seconds to write, and replays those seconds over it. The third round loads a snapshot of the result, which loses
    /// any znode that the replay dropped from its parent's child list.
    /// </summary>
    internal static INemesis RollingRestarts { get; } =
        new Nemesis("rolling restarts from slow snapshots", NemesisTarget.Servers, async (cluster, random, endEarly) =>
        {
            ZooKeeperServer[] servers = Nemesis.Shuffled(random, cluster.ZooKeeper.Servers);
            try
            {
                await ConfigureAsync(servers, FrequentSnapshots, LongCommitLog);
                await RollAsync(servers, _ => { }, endEarly);
                await SnapshotAllAsync(cluster, endEarly);
                Dictionary<ZooKeeperServer, long> begun = servers.ToDictionary(server => server, server => server.NewestSnapshot());
                await Nemesis.HoldAsync(Nemesis.Between(random, 5, 8), endEarly);
                await SnapshotAllAsync(cluster, endEarly);
                await RollAsync(servers, server => cluster.FuzzyRestarts += server.TryBackdateSnapshot(begun[server]) ? 1 : 0, endEarly);
                await SnapshotAllAsync(cluster, endEarly);
            }
            finally
            {
                await ConfigureAsync(servers, FaultCluster.RareSnapshots, UsualCommitLog);
                await RollAsync(servers, _ => { }, CancellationToken.None);
            }
        });

    /// <summary>
    /// Writes until every server has a snapshot that contains all earlier writes. It gives up after a minute, because another fault may
    /// keep a server from following.
    /// </summary>
    internal static async Task SnapshotAllAsync(FaultCluster cluster, CancellationToken endEarly)
    {
        await using ZooKeeperClient client = cluster.Client();
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(endEarly);
        limit.CancelAfter(s_timeout);
        long? first = null;
        while (!limit.IsCancellationRequested && !cluster.ZooKeeper.Servers.All(server => server.NewestSnapshot() >= first))
        {
            try
            {
                Stat[] stats = await Task.WhenAll(
                    Enumerable.Range(0, Burst).Select(_ => client.SetDataAsync("/", default, -1, limit.Token))
                );
                first ??= stats[0].ModifiedZxid;
            }
            catch (Exception e) when (e is ZooKeeperException or OperationCanceledException)
            {
                // Expected during an election.
                await Nemesis.HoldAsync(TimeSpan.FromMilliseconds(50), limit.Token);
            }
        }
    }

    private static async Task ConfigureAsync(ZooKeeperServer[] servers, string snapCount, string commitLogCount)
    {
        foreach (ZooKeeperServer server in servers)
        {
            await server.ConfigureAsync("snapCount", snapCount);
            await server.ConfigureAsync("commitLogCount", commitLogCount);
        }
    }

    /// <summary>Restarts the servers one by one, each as soon as the previous one is serving.</summary>
    internal static async Task RollAsync(ZooKeeperServer[] servers, Action<ZooKeeperServer> whileStopped, CancellationToken endEarly)
    {
        foreach (ZooKeeperServer server in servers.TakeWhile(_ => !endEarly.IsCancellationRequested))
        {
            await server.StopAsync();
            whileStopped(server);
            await server.BringBackAsync();
        }
    }
}
