using LockService.Testing;
using LockService.Verification.Tests.Faults.Clusters;
using LockService.ZooKeeper;

namespace LockService.Verification.Tests.Faults.Nemeses;

/// <summary>Faults that kill, freeze and restart ZooKeeper servers.</summary>
internal static class ServerNemeses
{
    /// <summary>
    /// How long <see cref="RollOver"/> keeps writing before it gives up. That is enough even on a slow machine, provided that the ensemble
    /// has a quorum.
    /// </summary>
    private static readonly TimeSpan s_rollOver = TimeSpan.FromSeconds(20);

    /// <summary>The number of writes that <see cref="RollOver"/> sends concurrently to use up zxids.</summary>
    private const int Burst = 1000;

    /// <summary>Kills the leader, which forces an election.</summary>
    internal static INemesis KillLeader { get; } =
        new Nemesis("kill -9 of the leader", NemesisTarget.Servers, async (cluster, random, endEarly) =>
        {
            TimeSpan time = Nemesis.Between(random, 0, 4);
            await ServerSteps.BreakAsync([await cluster.LeaderAsync(random, endEarly)], server => server.StopAsync(), time, endEarly);
        });

    /// <summary>Kills a follower, whose sessions must fail over.</summary>
    internal static INemesis KillFollower { get; } =
        new Nemesis("kill -9 of a follower", NemesisTarget.Servers, async (cluster, random, endEarly) =>
        {
            TimeSpan time = Nemesis.Between(random, 0, 4);
            await ServerSteps.BreakAsync([await cluster.FollowerAsync(random, endEarly)], server => server.StopAsync(), time, endEarly);
        });

    /// <summary>
    /// Freezes the leader for longer than the session timeout and ZooKeeper's <c>syncLimit</c>. The followers elect a new leader in the
    /// meantime, so the old leader resumes still believing that it leads.
    /// </summary>
    internal static INemesis FreezeLeader { get; } =
        new Nemesis("SIGSTOP of the leader", NemesisTarget.Servers, async (cluster, random, endEarly) =>
        {
            TimeSpan time = Nemesis.Between(random, 6, 9);
            await ServerSteps.BreakAsync([await cluster.LeaderAsync(random, endEarly)], server => server.FreezeAsync(), time, endEarly);
        });

    /// <summary>Freezes a follower for longer than the session timeout and <c>syncLimit</c>.</summary>
    internal static INemesis FreezeFollower { get; } =
        new Nemesis("SIGSTOP of a follower", NemesisTarget.Servers, async (cluster, random, endEarly) =>
        {
            TimeSpan time = Nemesis.Between(random, 5, 8);
            await ServerSteps.BreakAsync([await cluster.FollowerAsync(random, endEarly)], server => server.FreezeAsync(), time, endEarly);
        });

    /// <summary>Restarts all servers, each as soon as the previous one is serving.</summary>
    internal static INemesis RollingRestart { get; } =
        new Nemesis("rolling restart of all servers", NemesisTarget.Servers, (cluster, random, endEarly) =>
            SnapshotNemeses.RollAsync(Nemesis.Shuffled(random, cluster.ZooKeeper.Servers), _ => { }, endEarly)
        );

    /// <summary>Freezes two servers for about a second, which is too short to trigger any timeout.</summary>
    internal static INemesis NoQuorumBriefly { get; } =
        new Nemesis("no quorum for half a lease", NemesisTarget.Servers, (cluster, random, endEarly) =>
            ServerSteps.BreakAsync(Two(cluster, random), server => server.FreezeAsync(), Nemesis.Between(random, 0.8, 1.2), endEarly)
        )
        {
            EndsService = true,
        };

    /// <summary>Kills two servers for longer than any lease or session timeout.</summary>
    internal static INemesis NoQuorum { get; } =
        new Nemesis("no quorum for three leases", NemesisTarget.Servers, (cluster, random, endEarly) =>
            ServerSteps.BreakAsync(Two(cluster, random), server => server.StopAsync(), Nemesis.Between(random, 6, 8), endEarly)
        )
        {
            EndsService = true,
        };

    /// <summary>Kills two servers for a minute.</summary>
    internal static INemesis NoQuorumForAMinute { get; } =
        new Nemesis("no quorum for a minute", NemesisTarget.Servers, (cluster, random, endEarly) =>
            ServerSteps.BreakAsync(Two(cluster, random), server => server.StopAsync(), TimeSpan.FromMinutes(1), endEarly)
        )
        {
            EndsService = true,
        };

    /// <summary>Kills several leaders in a row, each as soon as it is elected.</summary>
    internal static INemesis KillEveryLeader { get; } =
        new Nemesis("kill -9 of each new leader", NemesisTarget.Servers, async (cluster, random, endEarly) =>
        {
            for (int left = random.Next(3, 5); left > 0 && !endEarly.IsCancellationRequested; left--)
            {
                await ServerSteps.BreakAsync(
                    [await cluster.LeaderAsync(random, endEarly)],
                    server => server.StopAsync(),
                    TimeSpan.Zero,
                    endEarly
                );
            }
        });

    /// <summary>Writes until the 32-bit zxid counter of the epoch overflows, which forces an election.</summary>
    internal static INemesis RollOver { get; } = new Nemesis("zxid roll-over", NemesisTarget.Servers, async (cluster, random, endEarly) =>
        {
            await using ZooKeeperClient client = cluster.Client();
            long start = TimeProvider.System.GetTimestamp();
            long last = 0;
            while (!endEarly.IsCancellationRequested && TimeProvider.System.GetElapsedTime(start) < s_rollOver)
            {
                try
                {
                    Stat[] stats = await Task.WhenAll(Enumerable.Range(0, Burst).Select(_ => client.SetDataAsync("/", default, -1)));
                    if (last >> 32 < stats[^1].ModifiedZxid >> 32 && unchecked((uint)last) > uint.MaxValue - (2 * Burst))
                    {
                        return;
                    }

                    last = stats[^1].ModifiedZxid;
                }
                catch (ZooKeeperException)
                {
                    // Expected during an election. Keep the last zxid and retry.
                    await Nemesis.HoldAsync(TimeSpan.FromMilliseconds(50), endEarly);
                }
            }
        });

    /// <summary>
    /// Sets <c>maxClientCnxns=1</c> on one server. All clients connect from the same address, so that server accepts only one connection in
    /// total. Then kills a second server, so that its sessions try to fail over to the limited server.
    /// </summary>
    internal static INemesis OneConnection { get; } =
        new Nemesis("maxClientCnxns=1 on a server", NemesisTarget.Servers, async (cluster, random, endEarly) =>
        {
            ZooKeeperServer[] servers = Nemesis.Shuffled(random, cluster.ZooKeeper.Servers);
            ZooKeeperServer server = servers[0];
            TimeSpan time = Nemesis.Between(random, 2, 5);
            try
            {
                await server.ConfigureAsync("maxClientCnxns", "1");
                await server.RelaunchAsync();
                // Give the server a fixed time to rejoin the ensemble. Polling its mode would use up the only connection that it allows.
                await Nemesis.HoldAsync(TimeSpan.FromSeconds(2), endEarly);
                await servers[1].StopAsync();
                await Nemesis.HoldAsync(time, endEarly);
            }
            finally
            {
                await servers[1].BringBackAsync();
                await server.ConfigureAsync("maxClientCnxns", "0");
                await server.RelaunchAsync();
                await server.BringBackAsync();
            }
        });

    private static ZooKeeperServer[] Two(FaultCluster cluster, Random random) => Nemesis.Shuffled(random, cluster.ZooKeeper.Servers)[..2];
}
