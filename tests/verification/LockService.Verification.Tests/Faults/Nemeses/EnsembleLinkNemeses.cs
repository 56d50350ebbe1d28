using LockService.Testing;
using LockService.Verification.Tests.Faults.Clusters;

namespace LockService.Verification.Tests.Faults.Nemeses;

/// <summary>Faults that partition or delay the network between ZooKeeper servers.</summary>
internal static class EnsembleLinkNemeses
{
    /// <summary>
    /// Cuts the leader off from its followers. The old leader keeps serving its clients for a while, and the followers elect a new leader.
    /// </summary>
    internal static INemesis PartitionLeader { get; } = OfLeader("partition of the leader from its followers", ProxyDirections.Both);

    /// <summary>Drops traffic from the leader to its followers only.</summary>
    internal static INemesis SilenceLeader { get; } = OfLeader("black hole from the leader to its followers", ProxyDirections.ToServer);

    /// <summary>Drops traffic from the followers to the leader only.</summary>
    internal static INemesis DeafenLeader { get; } = OfLeader("black hole from followers to the leader", ProxyDirections.ToClient);

    /// <summary>Cuts one follower off from the others. It drops its clients once it notices that it has no quorum.</summary>
    internal static INemesis PartitionFollower { get; } = OfFollower("partition of a follower from the others", ProxyDirections.Both);

    /// <summary>Drops traffic from one follower to the other servers only.</summary>
    internal static INemesis SilenceFollower { get; } = OfFollower("black hole from a follower to the others", ProxyDirections.ToServer);

    /// <summary>Delays traffic from the leader to its followers by two seconds.</summary>
    internal static INemesis DelayLeader { get; } =
        new Nemesis("delay of 2 s from the leader to its followers", NemesisTarget.Links, async (cluster, random, endEarly) =>
        {
            TimeSpan time = Nemesis.Between(random, 4, 8);
            ZooKeeperServer leader = await cluster.LeaderAsync(random, endEarly);
            await BreakAsync(
                cluster,
                leader,
                ProxyDirections.ToServer,
                (link, directions) => link.Delay(TimeSpan.FromSeconds(2), directions),
                time,
                endEarly
            );
        });

    /// <summary>
    /// Deposes the leader (see <see cref="Depose"/>) while only the idle instance is connected to it. Writes are paused just before, because
    /// a proposal that is pending at that moment would keep the old leader from completing any <c>sync</c>.
    /// </summary>
    internal static INemesis DeposeLeader { get; } =
        new Nemesis("one-sided reset between the leader and its followers", NemesisTarget.Links, async (cluster, random, endEarly) =>
        {
            TimeSpan time = Nemesis.Between(random, 4, 6);
            ZooKeeperServer leader = await cluster.LeaderAsync(random, endEarly);
            int number = cluster.NumberOf(leader);
            Link[] busy = [.. cluster.Instances.SelectMany(instance => instance.ToZooKeeper)];
            try
            {
                cluster.Idle?.UseOnly(server => server == number);
                Array.ForEach([.. cluster.Instances], instance => instance.UseOnly(server => server != number));
                await Nemesis.HoldAsync(TimeSpan.FromSeconds(1.5), endEarly);
                Array.ForEach(busy, link => link.Stall(ProxyDirections.ToServer));
                await Nemesis.HoldAsync(TimeSpan.FromMilliseconds(200), endEarly);
                Depose(cluster, leader);
                Array.ForEach(busy, link => link.Resume());
                await Nemesis.HoldAsync(time, endEarly);
            }
            finally
            {
                cluster.HealLinks();
            }
        });

    /// <summary>
    /// Resets the followers' ends of their connections to the leader, and cuts the leader off. The followers elect a new leader at once,
    /// while the old leader notices nothing and keeps serving reads for <c>syncLimit</c>. The caller must heal the links.
    /// </summary>
    internal static void Depose(FaultCluster cluster, ZooKeeperServer leader)
    {
        (HashSet<Link> outgoing, Link[] links) = LinksOf(cluster, leader);
        foreach (Link link in links)
        {
            link.Refuse();
            link.ResetOneSide(outgoing.Contains(link) ? ProxyDirections.ToServer : ProxyDirections.ToClient);
        }
    }

    private static Nemesis OfLeader(string kind, ProxyDirections directions) =>
        new(kind, NemesisTarget.Links, async (cluster, random, endEarly) =>
        {
            TimeSpan time = Nemesis.Between(random, 6, 9);
            ZooKeeperServer leader = await cluster.LeaderAsync(random, endEarly);
            await BreakAsync(cluster, leader, directions, (link, d) => link.Stall(d), time, endEarly);
        });

    private static Nemesis OfFollower(string kind, ProxyDirections directions) =>
        new(kind, NemesisTarget.Links, async (cluster, random, endEarly) =>
        {
            TimeSpan time = Nemesis.Between(random, 2, 8);
            ZooKeeperServer follower = await cluster.FollowerAsync(random, endEarly);
            await BreakAsync(cluster, follower, directions, (link, d) => link.Stall(d), time, endEarly);
        });

    /// <summary>
    /// Applies a fault to a server's outgoing traffic, incoming traffic or both, regardless of which side opened the connection.
    /// </summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="server">The server.</param>
    /// <param name="directions"><c>ToServer</c> for the server's outgoing traffic, <c>ToClient</c> for its incoming traffic.</param>
    /// <param name="fault">Applies the fault to one link in the given directions.</param>
    /// <param name="time">How long the fault lasts.</param>
    /// <param name="endEarly">Ends the fault early.</param>
    private static Task BreakAsync(
        FaultCluster cluster,
        ZooKeeperServer server,
        ProxyDirections directions,
        Action<Link, ProxyDirections> fault,
        TimeSpan time,
        CancellationToken endEarly
    )
    {
        ProxyDirections opposite = directions switch
        {
            ProxyDirections.ToServer => ProxyDirections.ToClient,
            ProxyDirections.ToClient => ProxyDirections.ToServer,
            _ => directions,
        };
        (HashSet<Link> outgoing, Link[] links) = LinksOf(cluster, server);
        return LinkNemeses.BreakAsync(links, link => fault(link, outgoing.Contains(link) ? directions : opposite), time, endEarly);
    }

    /// <summary>The links between a server and the others, and those among them whose connections the server opens.</summary>
    private static (HashSet<Link> Outgoing, Link[] All) LinksOf(FaultCluster cluster, ZooKeeperServer server)
    {
        int number = cluster.NumberOf(server);
        int[] others = [.. Enumerable.Range(0, FaultCluster.Size).Where(other => other != number)];
        HashSet<Link> outgoing = [.. others.SelectMany(other => cluster.Between(number, other))];
        return (outgoing, [.. outgoing, .. others.SelectMany(other => cluster.Between(other, number))]);
    }
}
