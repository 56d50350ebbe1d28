using LockService.Benchmarks.Reporting;
using LockService.Benchmarks.Servers;
using LockService.Testing;

namespace LockService.Benchmarks.Deployed;

/// <summary>
/// Measures the service as it is deployed: three ZooKeeper servers, three instances, idempotency keys and a delay between zones. etcd and
/// PostgreSQL get the same delays. The systems alternate in every round, so that a slow minute of the machine affects all of them.
/// </summary>
internal sealed class DeployedSection(BenchmarkOptions options)
{
    private readonly IReadOnlyList<DeployedRow> _rows = options.Choose(DeployedRow.All, row => row.Key);

    internal async Task RunAsync(ZooKeeperEnsemble ensemble)
    {
        ZooKeeperServer leader = await ensemble.LeaderAsync();
        using EtcdCluster cluster = await EtcdCluster.StartAsync();
        await using EtcdDeployment etcd = await EtcdDeployment.WithLeasePerClientAsync(cluster);
        await using EtcdDeployment etcdWithTtls = await EtcdDeployment.WithLeasePerLockAsync(cluster);
        await using PostgresDeployment postgres = await PostgresDeployment.StartAsync();
        await using var service = new ServiceDeployment(Report.ThisBuild, leader.Port);
        await using var other = new ServiceDeployment(Report.OtherBuild, leader.Port);
        await service.StartAsync(ServiceProcess.Executable, "/this");
        List<ServiceDeployment> services = [service];
        if (options.Against is { } executable)
        {
            await other.StartAsync(executable, "/other");
            services.Add(other);
        }

        foreach (ServiceDeployment version in services)
        {
            await WarmUpAsync(version, options.WarmUp / services.Count);
        }

        Deployment[] systems = [.. services, etcd, etcdWithTtls, postgres];
        Table throughput = await MeasureRowsAsync("Per second", _rows.Where(row => row.Rate is null), systems);
        // These come second, when the load generator's code for every system is warm.
        Table latency = await MeasureRowsAsync("Median duration", _rows.Where(row => row.Rate is not null), systems);
        Table roundTrips = await CountRoundTripsAsync(services);
        if (await ensemble.LeaderAsync() != leader)
        {
            await Console.Error.WriteLineAsync("ZooKeeper changed its leader, so the links led to a follower. Run this section again.");
        }

        Report.Write(options, "deployed", $"{await ensemble.DescribeAsync()}, {EtcdCluster.Description}", latency, throughput, roundTrips);
    }

    private static async Task<Table> CountRoundTripsAsync(List<ServiceDeployment> services)
    {
        (int, int, string)[] cases =
        [
            (1, 1, "one client"),
            (1, 3, "three clients on different resources"),
            (2, 1, "one client, two instances by turns"),
        ];
        List<string[]> lines = [];
        foreach (ServiceDeployment service in services)
        {
            foreach ((int instances, int clients, string title) in cases)
            {
                service.SendsKeys = true;
                IEnumerable<double> counts = await RoundTripCounts.MeasureAsync(service, instances, clients);
                lines.Add([$"{service.Name}, {title}", .. counts.Select(Table.Number)]);
            }
        }

        return new Table(["Round trips to ZooKeeper", .. RoundTripCounts.Calls], lines);
    }

    /// <summary>Formats the median throughput of the rounds, and the durations and the failures of all rounds together.</summary>
    private static string Describe(DeployedRow row, List<Round> rounds)
    {
        if (rounds.Count == 0)
        {
            return "";
        }

        Operation[] all = [.. rounds.SelectMany(round => round.Operations)];
        int failures = all.Count(operation => operation.HasFailed);
        string errors = failures > 0 ? $"; {failures} failed" : "";
        if (row.Rate is not null)
        {
            IEnumerable<string> medians = all.GroupBy(operation => operation.Zone)
                .OrderBy(zone => zone.Key)
                .Select(zone => Percentile(zone, 0.5));
            return $"{Percentile(all, 0.5)} ms ({string.Join(" / ", medians)}); p99 {P99(all)} ms{errors}";
        }

        string total = PerSecond(_ => true);
        if (!row.IsPerZone || row.RoundTripsMs.Length == 1)
        {
            return $"{total}; p99 {P99(all)} ms{errors}";
        }

        int[] zones = [.. Enumerable.Range(0, row.RoundTripsMs.Length)];
        IEnumerable<string> rates = zones.Select(zone => PerSecond(operation => operation.Zone == zone));
        IEnumerable<string> tails = zones.Select(zone => P99(all.Where(operation => operation.Zone == zone)));
        return $"{total} ({string.Join(" / ", rates)}); p99 {string.Join(" / ", tails)} ms{errors}";

        string PerSecond(Func<Operation, bool> counts)
        {
            IEnumerable<double> perRound = rounds.Select(round =>
                round.Operations.Count(operation => !operation.HasFailed && counts(operation)) / round.Seconds
            );
            return Table.Number(perRound.Order().ElementAt(rounds.Count / 2));
        }

        static string P99(IEnumerable<Operation> operations) => Percentile(operations, 0.99);

        static string Percentile(IEnumerable<Operation> operations, double fraction)
        {
            double[] sorted = [.. operations.Select(operation => operation.Ms).Order()];
            return Table.Number(sorted[(int)(sorted.Length * fraction)]);
        }
    }

    /// <summary>Runs all workloads without a delay, so that ZooKeeper's JIT compilers see them often.</summary>
    private async Task WarmUpAsync(ServiceDeployment service, TimeSpan duration)
    {
        foreach (DeployedRow row in _rows)
        {
            await Round.RunAsync(
                row with
                {
                    RoundTripsMs = new double[row.RoundTripsMs.Length],
                    Rate = null,
                },
                service,
                duration / _rows.Count
            );
        }
    }

    private async Task<Table> MeasureRowsAsync(string figure, IEnumerable<DeployedRow> rows, Deployment[] systems)
    {
        List<string[]> lines = [];
        foreach (DeployedRow row in rows)
        {
            Dictionary<Deployment, List<Round>> rounds = systems.ToDictionary(system => system, _ => new List<Round>());
            Deployment[] contenders = Array.FindAll(systems, row.Includes);
            foreach (Deployment system in contenders)
            {
                await Round.RunAsync(row, system, options.Round / 2);
            }

            for (int round = 0; round < options.Rounds; round++)
            {
                foreach (Deployment system in contenders)
                {
                    rounds[system].Add(await Round.RunAsync(row, system, options.Round));
                }
            }

            lines.Add([row.Title, string.Join(" / ", row.RoundTripsMs), .. systems.Select(system => Describe(row, rounds[system]))]);
            Console.Error.WriteLine(string.Join(" | ", lines[^1]));
        }

        return new Table([figure, "Round trips of the zones (ms)", .. systems.Select(system => system.Name)], lines);
    }
}
