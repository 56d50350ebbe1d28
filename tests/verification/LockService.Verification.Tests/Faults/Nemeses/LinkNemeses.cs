using LockService.Testing;
using LockService.Verification.Tests.Faults.Clusters;

namespace LockService.Verification.Tests.Faults.Nemeses;

/// <summary>Faults on the links between clients and instances, and between instances and ZooKeeper.</summary>
internal static class LinkNemeses
{
    /// <summary>Resets an instance's existing and new connections to one server, which forces a failover.</summary>
    internal static INemesis CutOneServer { get; } = OnStore("instance cut from one server", Cut, 0, 4, all: false);

    /// <summary>Resets an instance's connections to all servers. Clients can still reach the instance.</summary>
    internal static INemesis CutAllServers { get; } = OnStore("instance cut from all servers", Cut, 0.5, 8);

    /// <summary>Resets an instance's end of its ZooKeeper connections. The session moves while its old server still serves it.</summary>
    internal static INemesis ResetInstanceSide { get; } =
        OnStore("reset that only the instance sees", link => ResetIfUsed(link, ProxyDirections.ToClient), 1, 6);

    /// <summary>Resets the server's end of an instance's ZooKeeper connections. The instance keeps sending requests into the void.</summary>
    internal static INemesis ResetServerSide { get; } =
        OnStore("reset that only the server sees", link => ResetIfUsed(link, ProxyDirections.ToServer), 1, 6);

    /// <summary>Black-holes an instance's links to all servers for longer than its session timeout.</summary>
    internal static INemesis Isolate { get; } = OnStore("instance isolated from all servers", link => link.Stall(), 5, 8);

    /// <summary>Black-holes an instance's links to all servers for longer than its waiters may take to fail over.</summary>
    internal static INemesis IsolateLong { get; } = OnStore("instance isolated from all servers for 30 s", link => link.Stall(), 30, 30);

    /// <summary>Black-holes the link between an instance and one server.</summary>
    internal static INemesis BlackHoleOneServer { get; } =
        OnStore("black hole between instance and one server", link => link.Stall(), 1, 6, all: false);

    /// <summary>
    /// Stops an instance's requests from reaching ZooKeeper, without closing the connections. ZooKeeper's replies still arrive.
    /// </summary>
    internal static INemesis BlackHoleToServers { get; } =
        OnStore("black hole from instance to servers", link => link.Stall(ProxyDirections.ToServer), 1, 6);

    /// <summary>
    /// Stops ZooKeeper's replies from reaching an instance, without closing the connections. The instance's requests are still applied.
    /// </summary>
    internal static INemesis BlackHoleFromServers { get; } =
        OnStore("black hole from servers to instance", link => link.Stall(ProxyDirections.ToClient), 1, 6);

    /// <summary>Adds 200 to 800 ms of latency in each direction between an instance and ZooKeeper.</summary>
    internal static INemesis DelayServers { get; } =
        new Nemesis("delay between instance and servers", NemesisTarget.Links, (cluster, random, endEarly) =>
        {
            TimeSpan delay = Nemesis.Between(random, 0.2, 0.8);
            return BreakAsync(
                InstanceNemeses.One(cluster, random).ToZooKeeper,
                link => link.Delay(delay),
                Nemesis.Between(random, 2, 6),
                endEarly
            );
        });

    /// <summary>Delivers ZooKeeper traffic one byte at a time.</summary>
    internal static INemesis SliceServers { get; } =
        OnStore("one byte at a time between instance and servers", link => link.SliceBytes(), 1, 5);

    /// <summary>Holds back ZooKeeper's replies and then resets the connection, so that applied requests have an unknown outcome.</summary>
    internal static INemesis DropRepliesOfServers { get; } =
        DropReplies("replies of servers dropped", (cluster, random) => InstanceNemeses.One(cluster, random).ToZooKeeper);

    /// <summary>
    /// Stalls the links one at a time and then restores them in a different order (FoundationDB's swizzle-clogging). The links between
    /// clients and instances are not affected.
    /// </summary>
    internal static INemesis SwizzleClog { get; } = new Nemesis("swizzle-clog", NemesisTarget.Links, async (cluster, random, endEarly) =>
        {
            Link[] links = Nemesis.Shuffled(random, cluster.Links.Except(cluster.AllInstances.Select(instance => instance.Front)));
            Link[] back = Nemesis.Shuffled(random, links);
            try
            {
                foreach (Link link in links)
                {
                    link.Stall();
                    await Nemesis.HoldAsync(Nemesis.Between(random, 0, 0.2), endEarly);
                }

                foreach (Link link in back)
                {
                    link.Heal();
                    await Nemesis.HoldAsync(Nemesis.Between(random, 0, 0.2), endEarly);
                }
            }
            finally
            {
                Array.ForEach(links, link => link.Heal());
            }
        }) { EndsService = true };

    /// <summary>Resets clients' existing and new connections to one instance.</summary>
    internal static INemesis CutClients { get; } = OnFront("clients cut from an instance", Cut, 0, 4);

    /// <summary>Black-holes the link between the clients and one instance.</summary>
    internal static INemesis BlackHoleClients { get; } = OnFront("black hole between clients and an instance", link => link.Stall(), 1, 6);

    /// <summary>Holds back an instance's responses. The requests are still executed.</summary>
    internal static INemesis BlackHoleToClients { get; } =
        OnFront("black hole from an instance to clients", link => link.Stall(ProxyDirections.ToClient), 0.5, 4);

    /// <summary>
    /// Holds back an instance's responses and then resets the connections, so that executed requests have an unknown outcome.
    /// </summary>
    internal static INemesis DropRepliesToClients { get; } =
        DropReplies("replies to clients dropped", (cluster, random) => [InstanceNemeses.One(cluster, random).Front]);

    /// <summary>Delivers HTTP traffic one byte at a time.</summary>
    internal static INemesis SliceClients { get; } =
        OnFront("one byte at a time between clients and an instance", link => link.SliceBytes(), 1, 5);

    /// <summary>Adds 200 to 800 ms of latency in each direction between the clients and an instance.</summary>
    internal static INemesis DelayClients { get; } =
        new Nemesis("delay between clients and an instance", NemesisTarget.Links, (cluster, random, endEarly) =>
        {
            TimeSpan delay = Nemesis.Between(random, 0.2, 0.8);
            return BreakAsync(
                [InstanceNemeses.One(cluster, random).Front],
                link => link.Delay(delay),
                Nemesis.Between(random, 2, 6),
                endEarly
            );
        });

    /// <summary>Applies a fault to links, waits, and heals them.</summary>
    /// <param name="links">The links to affect.</param>
    /// <param name="fault">Applies the fault to one link.</param>
    /// <param name="time">How long the fault lasts.</param>
    /// <param name="endEarly">Ends the fault early.</param>
    /// <param name="cut">Whether to reset the connections at the end, which discards the data that was held back.</param>
    internal static async Task BreakAsync(
        IReadOnlyList<Link> links,
        Action<Link> fault,
        TimeSpan time,
        CancellationToken endEarly,
        bool cut = false
    )
    {
        try
        {
            Array.ForEach([.. links], fault);
            await Nemesis.HoldFaultAsync(time, endEarly);
        }
        finally
        {
            foreach (Link link in links)
            {
                if (cut)
                {
                    link.Cut();
                }

                link.Heal();
            }
        }
    }

    /// <summary>Creates a nemesis that affects one or all of a random instance's links to ZooKeeper.</summary>
    private static Nemesis OnStore(string kind, Action<Link> fault, double fromSeconds, double toSeconds, bool all = true) =>
        new(kind, NemesisTarget.Links, (cluster, random, endEarly) =>
        {
            IReadOnlyList<Link> links = InstanceNemeses.One(cluster, random).ToZooKeeper;
            return BreakAsync(
                all ? links : [Nemesis.OneOf(random, links)],
                fault,
                Nemesis.Between(random, fromSeconds, toSeconds),
                endEarly
            );
        });

    private static Nemesis OnFront(string kind, Action<Link> fault, double fromSeconds, double toSeconds) =>
        new(kind, NemesisTarget.Links, (cluster, random, endEarly) =>
            BreakAsync([InstanceNemeses.One(cluster, random).Front], fault, Nemesis.Between(random, fromSeconds, toSeconds), endEarly)
        );

    private static Nemesis DropReplies(string kind, Func<FaultCluster, Random, IReadOnlyList<Link>> choose) =>
        new(kind, NemesisTarget.Links, async (cluster, random, endEarly) =>
        {
            IReadOnlyList<Link> links = choose(cluster, random);
            for (int left = random.Next(1, 5); left > 0 && !endEarly.IsCancellationRequested; left--)
            {
                await BreakAsync(
                    links,
                    link => link.Stall(ProxyDirections.ToClient),
                    Nemesis.Between(random, 0.05, 0.5),
                    endEarly,
                    cut: true
                );
                await Nemesis.HoldAsync(Nemesis.Between(random, 0, 1), endEarly);
            }
        });

    private static void ResetIfUsed(Link link, ProxyDirections end)
    {
        if (link.Greetings.Count > 0)
        {
            link.ResetOneSide(end);
        }
    }

    private static void Cut(Link link)
    {
        link.Refuse();
        link.Cut();
    }
}
