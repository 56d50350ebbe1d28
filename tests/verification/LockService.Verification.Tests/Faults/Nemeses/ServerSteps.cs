using LockService.Testing;
using LockService.Verification.Tests.Faults.Clusters;

namespace LockService.Verification.Tests.Faults.Nemeses;

/// <summary>
/// Building blocks for the faults that affect ZooKeeper servers. A network fault that runs at the same time may prevent an election, or
/// keep a restarted server from serving. These methods therefore wait only for a limited time, and then continue without failing.
/// </summary>
internal static class ServerSteps
{
    private static readonly TimeSpan s_election = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_return = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(50);

    /// <summary>Returns the leader, or a random server if there is none within five seconds.</summary>
    internal static async Task<ZooKeeperServer> LeaderAsync(this FaultCluster cluster, Random random, CancellationToken endEarly)
    {
        ZooKeeperServer other = Nemesis.OneOf(random, cluster.ZooKeeper.Servers);
        long start = TimeProvider.System.GetTimestamp();
        while (!endEarly.IsCancellationRequested && TimeProvider.System.GetElapsedTime(start) < s_election)
        {
            foreach (ZooKeeperServer server in cluster.ZooKeeper.Servers)
            {
                if (await server.ModeAsync() == "leader")
                {
                    return server;
                }
            }

            await Nemesis.HoldAsync(s_interval, endEarly);
        }

        return other;
    }

    /// <summary>Returns a random server other than the leader.</summary>
    internal static async Task<ZooKeeperServer> FollowerAsync(this FaultCluster cluster, Random random, CancellationToken endEarly) =>
        Nemesis.OneOf(random, await cluster.FollowersAsync(random, endEarly));

    /// <summary>Returns the servers other than the leader.</summary>
    internal static async Task<IReadOnlyList<ZooKeeperServer>> FollowersAsync(
        this FaultCluster cluster,
        Random random,
        CancellationToken endEarly
    )
    {
        ZooKeeperServer leader = await cluster.LeaderAsync(random, endEarly);
        return [.. cluster.ZooKeeper.Servers.Where(server => server != leader)];
    }

    /// <summary>The server's zero-based index in the cluster.</summary>
    internal static int NumberOf(this FaultCluster cluster, ZooKeeperServer server) => cluster.ZooKeeper.Servers.ToList().IndexOf(server);

    /// <summary>Applies a fault to servers, waits, and brings them back.</summary>
    internal static async Task BreakAsync(
        IReadOnlyList<ZooKeeperServer> servers,
        Func<ZooKeeperServer, Task> fault,
        TimeSpan time,
        CancellationToken endEarly
    )
    {
        try
        {
            await Task.WhenAll(servers.Select(fault));
            await Nemesis.HoldFaultAsync(time, endEarly);
        }
        finally
        {
            await Task.WhenAll(servers.Select(server => server.BringBackAsync()));
        }
    }

    /// <summary>
    /// Starts or resumes a server and waits until it is serving. If it is still not serving after a minute, for example because there is no
    /// quorum, the method returns anyway.
    /// </summary>
    /// <exception cref="InvalidOperationException">The server keeps exiting.</exception>
    internal static async Task BringBackAsync(this ZooKeeperServer server)
    {
        long start = TimeProvider.System.GetTimestamp();
        while (true)
        {
            bool ended = server.HasEnded;
            if (ended && TimeProvider.System.GetElapsedTime(start) > s_return)
            {
                throw new InvalidOperationException($"ZooKeeper on port {server.Port} exits every time it is started.\n{server.LogTail()}");
            }

            await (
                ended ? server.RelaunchAsync()
                : server.IsFrozen ? server.ThawAsync()
                : server.IsRunning ? Task.CompletedTask
                : server.LaunchAsync()
            );
            if (await server.ModeAsync() is not null || (!ended && TimeProvider.System.GetElapsedTime(start) > s_return))
            {
                return;
            }

            await Nemesis.HoldAsync(s_interval, CancellationToken.None);
        }
    }

    /// <summary>Kills and restarts a server, without waiting until it is serving.</summary>
    internal static async Task RelaunchAsync(this ZooKeeperServer server)
    {
        await server.StopAsync();
        await server.LaunchAsync();
    }
}
