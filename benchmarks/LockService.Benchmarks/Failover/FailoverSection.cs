using LockService.Benchmarks.Reporting;
using LockService.Benchmarks.Servers;
using LockService.Client;
using LockService.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace LockService.Benchmarks.Failover;

/// <summary>Measures how long clients are stopped while one part is frozen, slow or cut off, with the shipped configurations.</summary>
internal sealed class FailoverSection(BenchmarkOptions options)
{
    private const int MaxAttempts = 5;

    private static readonly Row[] s_rows =
    [
        new("isolated", "An instance is cut off from ZooKeeper", Fault.Isolated),
        new("isolated-haproxy", "Cut off, behind HAProxy", Fault.Isolated, ShippedProxy.HAProxy),
        new("isolated-nginx", "Cut off, behind nginx", Fault.Isolated, ShippedProxy.Nginx),
        new("frozen", "An instance is frozen", Fault.Frozen),
        new("frozen-haproxy", "Frozen, behind HAProxy", Fault.Frozen, ShippedProxy.HAProxy),
        new("frozen-nginx", "Frozen, behind nginx", Fault.Frozen, ShippedProxy.Nginx),
        new("power-haproxy", "An instance loses power, behind HAProxy", Fault.PowerLoss, ShippedProxy.HAProxy),
        new("power-nginx", "An instance loses power, behind nginx", Fault.PowerLoss, ShippedProxy.Nginx),
        new("slow-server", "The instance's ZooKeeper server responds 3 s late", Fault.SlowServer),
        new("frozen-server", "The instance's ZooKeeper server is frozen", Fault.FrozenServer),
        new("frozen-leader", "ZooKeeper's leader is frozen", Fault.FrozenLeader),
        new("outages", "A holder dies (TTL 30 s), and ZooKeeper is lost for 1.3 s every 20 s", Fault.Outages),
    ];

    private readonly IReadOnlyList<Row> _rows = options.Choose(s_rows, row => row.Key);

    private enum Fault
    {
        Isolated,
        Frozen,
        PowerLoss,
        SlowServer,
        FrozenServer,
        FrozenLeader,
        Outages,
    }

    internal async Task RunAsync()
    {
        await using ZooKeeperEnsemble ensemble = await Ensembles.StartAsync(heapGiB: 1);
        string servers = $"{await ensemble.DescribeAsync()}, {FailoverCluster.Description}, {EtcdCluster.Description}";
        await using var cluster = new FailoverCluster(ensemble);
        await cluster.StartAsync();
        await using var peer = new LockServiceClient(
            new LockServiceOptions { Url = cluster.Healthy.Address },
            NullLogger<LockServiceClient>.Instance
        );
        List<string[]> lines = [];
        foreach (Row row in _rows)
        {
            // The pause depends on where the fault falls between two heartbeats, and etcd's also on a random election timeout.
            List<string[]> trials = [];
            while (trials.Count < options.Rounds)
            {
                await cluster.ResetAsync();
                string[] cells =
                    row.Fault == Fault.Outages
                        ? [await MeasureExpiryAsync(cluster, peer), "", "", "", "", ""]
                        : await MeasureAsync(row, cluster, peer);
                string etcd = row.Fault is Fault.FrozenServer or Fault.FrozenLeader ? await MeasureEtcdAsync(row.Fault) : "";
                trials.Add([row.Title, .. cells, etcd]);
                await Console.Error.WriteLineAsync(string.Join(" | ", trials[^1]));
            }

            lines.Add(Table.MedianRow(trials));
        }

        string[] head = ["Seconds", "Standby", "Consumer", "Watch", "Write pause", "Lease", "Failed requests", "etcd's write pause"];
        Report.Write(options, "failover", servers, new Table(head, lines));
    }

    /// <summary>Repeats a trial until the fault has hit a client of every role.</summary>
    private static async Task<string[]> MeasureAsync(Row row, FailoverCluster cluster, LockServiceClient peer)
    {
        for (int attempt = 1; attempt <= MaxAttempts; attempt++)
        {
            if (await TryMeasureAsync(row, cluster, peer) is { } cells)
            {
                return cells;
            }

            await cluster.ResetAsync();
        }

        throw new InvalidOperationException($"{row.Title}: in each of {MaxAttempts} trials, a role had no client at the failing instance.");
    }

    /// <returns>The cells; null if a role had no client at the failing instance.</returns>
    private static async Task<string[]?> TryMeasureAsync(Row row, FailoverCluster cluster, LockServiceClient peer)
    {
        using var network = new Link(cluster.Victim.Address.Port);
        int victimPort = row.Fault == Fault.PowerLoss ? network.Port : cluster.Victim.Address.Port;
        using ShippedProxy? proxy = row.Proxy is null
            ? null
            : await ShippedProxy.StartAsync(row.Proxy, victimPort, cluster.Healthy.Address.Port);
        Uri[] urls = row.Fault switch
        {
            _ when proxy is not null => [proxy.Address],
            Fault.Isolated or Fault.Frozen => [cluster.Victim.Address, cluster.Healthy.Address],

            // The instance must survive the failure of a server without help from its clients.
            _ => [cluster.Victim.Address],
        };
        InstanceTraffic atStart = await InstanceTraffic.ReadAsync(cluster.Victim);
        InstanceTraffic atFault = atStart;
        using var clock = new FaultClock(
            fault: () => InjectAsync(row.Fault, cluster, network),
            beforeFault: async () => atFault = await InstanceTraffic.ReadAsync(cluster.Victim)
        );
        Task<string> failures = row.Fault == Fault.FrozenLeader ? CountFailuresAsync(cluster, clock) : Task.FromResult("");
        string[] cells = [.. await new FailoverClients(urls, peer, clock).MeasureAsync(), await failures];
        if (!atFault.HasEveryRole(atStart))
        {
            await Console.Error.WriteLineAsync(
                $"{row.Title}: discarding a trial, because the failing instance went from {atStart} to {atFault}."
            );
            return null;
        }

        return cells;
    }

    /// <summary>The client library hides a failed request by retrying it, so these writers, four at each instance, use plain HTTP.</summary>
    private static async Task<string> CountFailuresAsync(FailoverCluster cluster, FaultClock clock)
    {
        int failures = 0;
        IEnumerable<ServiceProcess> writers = Enumerable.Repeat(cluster.Victim, 4).Concat(Enumerable.Repeat(cluster.Healthy, 4));
        await Task.WhenAll(writers.Select((instance, i) => clock.LongestPauseAsync(() => IncrementAsync(instance, $"plain-{i}"))));
        return $"{failures}";

        async Task IncrementAsync(ServiceProcess instance, string counter)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"/v1/counters/{counter}/increment");
            request.Headers.Add("Idempotency-Key", $"{Guid.NewGuid():N}");
            using HttpResponseMessage response = await instance.Http.SendAsync(request, clock.Limit);
            if (!response.IsSuccessStatusCode)
            {
                Interlocked.Increment(ref failures);
                await Console.Error.WriteLineAsync($"{clock.Seconds:0.0} s after the fault: {await response.Content.ReadAsStringAsync()}");
            }
        }
    }

    private static Task InjectAsync(Fault fault, FailoverCluster cluster, Link network)
    {
        switch (fault)
        {
            case Fault.Isolated:
                Array.ForEach([.. cluster.VictimLinks.Values], link => link.Stall());
                return Task.CompletedTask;
            case Fault.Frozen:
                return cluster.Victim.FreezeAsync();
            case Fault.PowerLoss:
                network.Vanish();
                return cluster.Victim.FreezeAsync();
            case Fault.SlowServer:
                cluster.VictimLinks[cluster.Follower].Delay(TimeSpan.FromSeconds(3), ProxyDirections.ToClient);
                return Task.CompletedTask;
            case Fault.FrozenServer:
                return cluster.Follower.FreezeAsync();
            case Fault.FrozenLeader:
                return cluster.Leader.FreezeAsync();
            default:
                throw new ArgumentOutOfRangeException(nameof(fault));
        }
    }

    /// <summary>Measures the time from a grant that is never renewed to the next grant, during up to six outages.</summary>
    private static async Task<string> MeasureExpiryAsync(FailoverCluster cluster, LockServiceClient peer)
    {
        long start = TimeProvider.System.GetTimestamp();
        using HttpResponseMessage grant = await cluster.Victim.Http.PostAsync("/v1/locks/abandoned/acquire", content: null);
        grant.EnsureSuccessStatusCode();
        Task<LockHandle> standby = peer.Locks.AcquireAsync("abandoned", new() { Wait = Timeout.InfiniteTimeSpan });
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(20));
        for (int outage = 0; outage < 6 && await Task.WhenAny(standby, timer.WaitForNextTickAsync().AsTask()) != standby; outage++)
        {
            cluster.AllLinks.ForEach(FailoverCluster.Disconnect);
            await Task.Delay(TimeSpan.FromSeconds(1.3), TimeProvider.System);
            cluster.AllLinks.ForEach(link => link.Heal());
        }

        await using LockHandle granted = await standby;
        return $"{TimeProvider.System.GetElapsedTime(start).TotalSeconds:0.0}";
    }

    /// <summary>The writer begins at a follower, and moves to the next member after half a second without a response.</summary>
    private static async Task<string> MeasureEtcdAsync(Fault fault)
    {
        using EtcdCluster etcd = await EtcdCluster.StartAsync();
        Uri leader = await etcd.LeaderAsync();
        var members = new Queue<Uri>(etcd.Addresses.OrderBy(member => member == leader));
        using var clock = new FaultClock(() => etcd.FreezeAsync(fault == Fault.FrozenLeader ? leader : members.Peek()));
        return $"{await clock.LongestPauseAsync(WriteAsync):0.0}";

        async Task WriteAsync()
        {
            while (true)
            {
                try
                {
                    await etcd.GrantLeaseAsync(members.Peek()).WaitAsync(TimeSpan.FromSeconds(0.5), clock.Limit);
                    return;
                }
                catch (Exception e) when (e is TimeoutException or HttpRequestException)
                {
                    members.Enqueue(members.Dequeue());
                }
            }
        }
    }

    private sealed record Row(string Key, string Title, Fault Fault, string? Proxy = null);
}
