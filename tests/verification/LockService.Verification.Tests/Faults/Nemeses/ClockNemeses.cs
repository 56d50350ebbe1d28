using LockService.Testing;
using LockService.Verification.Tests.Faults.Clusters;

namespace LockService.Verification.Tests.Faults.Nemeses;

/// <summary>
/// Faults that shift a process's wall clock by one hour. The process is restarted to apply the shift and again to remove it, so no clock
/// jumps while a process runs.
/// </summary>
internal static class ClockNemeses
{
    private static readonly TimeSpan s_offset = TimeSpan.FromHours(1);

    /// <summary>Sets one random server's clock ahead.</summary>
    internal static INemesis ServerAhead { get; } = OfServer("a server's clock an hour ahead", s_offset);

    /// <summary>Sets one random server's clock back.</summary>
    internal static INemesis ServerBehind { get; } = OfServer("a server's clock an hour behind", -s_offset);

    /// <summary>Restarts both followers with their clocks ahead and then kills the leader, so that one of them takes over.</summary>
    internal static INemesis LeaderAhead { get; } = OfLeader("the leader's clock an hour ahead", s_offset);

    /// <summary>Like <see cref="LeaderAhead"/>, with the clocks set back, so that transaction timestamps jump backwards.</summary>
    internal static INemesis LeaderBehind { get; } = OfLeader("the leader's clock an hour behind", -s_offset);

    /// <summary>Sets one instance's clock ahead.</summary>
    internal static INemesis InstanceAhead { get; } = OfInstance("an instance's clock an hour ahead", s_offset);

    /// <summary>Sets one instance's clock back.</summary>
    internal static INemesis InstanceBehind { get; } = OfInstance("an instance's clock an hour behind", -s_offset);

    private static Nemesis OfServer(string kind, TimeSpan offset) => new(kind, NemesisTarget.Servers, async (cluster, random, endEarly) =>
        {
            TimeSpan time = Nemesis.Between(random, 1, 4);
            await SetAsync([Nemesis.OneOf(random, cluster.ZooKeeper.Servers)], offset, () => Nemesis.HoldAsync(time, endEarly));
        });

    private static Nemesis OfLeader(string kind, TimeSpan offset) => new(kind, NemesisTarget.Servers, async (cluster, random, endEarly) =>
        {
            TimeSpan time = Nemesis.Between(random, 3, 8);
            IReadOnlyList<ZooKeeperServer> followers = await cluster.FollowersAsync(random, endEarly);
            await SetAsync(followers, offset, async () =>
            {
                ZooKeeperServer leader = cluster.ZooKeeper.Servers.Except(followers).Single();
                await ServerSteps.BreakAsync([leader], server => server.StopAsync(), TimeSpan.FromSeconds(1), endEarly);
                await Nemesis.HoldAsync(time, endEarly);
            });
        });

    private static Nemesis OfInstance(string kind, TimeSpan offset) =>
        new(kind, NemesisTarget.Instances, async (cluster, random, endEarly) =>
        {
            Instance instance = InstanceNemeses.One(cluster, random);
            TimeSpan time = Nemesis.Between(random, 1, 5);
            int processId = 0;
            try
            {
                await InstanceNemeses.RestartAsync([instance], i => i.KillAsync(), TimeSpan.Zero, endEarly, WallClock.OffBy(offset));
                processId = instance.Process?.ProcessId ?? 0;
                await FirstResponseAsync(instance, endEarly);
                await Nemesis.HoldFaultAsync(time, endEarly);
            }
            finally
            {
                await InstanceNemeses.RestartAsync([instance], i => i.KillAsync(), TimeSpan.Zero, endEarly);
                WallClock.CleanUp(processId);
            }
        });

    /// <summary>
    /// Waits until the restarted process has served a request. On a loaded machine, the first request can take longer than the fault lasts.
    /// Without this wait, the fault could end before any client had seen the shifted clock.
    /// </summary>
    private static async Task FirstResponseAsync(Instance instance, CancellationToken endEarly)
    {
        Task request = instance.Http.GetStringAsync(new Uri("/livez", UriKind.Relative), endEarly);
        await request.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static async Task SetAsync(IReadOnlyList<ZooKeeperServer> servers, TimeSpan offset, Func<Task> meanwhile)
    {
        try
        {
            await RestartAsync(servers, WallClock.OffBy(offset));
            await meanwhile();
        }
        finally
        {
            await RestartAsync(servers, []);
        }
    }

    /// <summary>Restarts the servers one at a time, to keep the quorum.</summary>
    private static async Task RestartAsync(IReadOnlyList<ZooKeeperServer> servers, IReadOnlyList<string> environment)
    {
        foreach (ZooKeeperServer server in servers)
        {
            await server.StopAsync();
            WallClock.CleanUp(server.ProcessId);
            server.Environment = environment;
            await server.BringBackAsync();
        }
    }
}
