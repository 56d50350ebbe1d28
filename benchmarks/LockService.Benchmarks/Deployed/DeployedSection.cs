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

        Table throughput = await MeasureRowsAsync([.. services, etcd, etcdWithTtls, postgres]);
        Table roundTrips = await CountRoundTripsAsync(services);
        if (await ensemble.LeaderAsync() != leader)
        {
            await Console.Error.WriteLineAsync("ZooKeeper changed its leader, so the links led to a follower. Run this section again.");
        }

        Report.Write(options, "deployed", $"{await ensemble.DescribeAsync()}, {EtcdCluster.Description}", throughput, roundTrips);
    }

    private static async Task<Table> CountRoundTripsAsync(List<ServiceDeployment> services)
    {
        (int, bool, string)[] cases = [(1, false, "one instance, no keys"), (1, true, "one instance"), (2, true, "two instances by turns")];
        List<string[]> lines = [];
        foreach (ServiceDeployment service in services)
        {
            foreach ((int instances, bool sendsKeys, string title) in cases)
            {
                service.SendsKeys = sendsKeys;
                IEnumerable<double> counts = await RoundTripCounts.MeasureAsync(service, instances);
                lines.Add([$"{service.Name}, {title}", .. counts.Select(Table.Number)]);
            }
        }

        return new Table(["Round trips to ZooKeeper", .. RoundTripCounts.Calls], lines);
    }

    /// <summary>Runs the workload until the time is over, and waits for the operations in flight.</summary>
    private static async Task<Round> RunRoundAsync(DeployedRow row, Deployment system, TimeSpan duration)
    {
        system.SetRoundTrips(row.RoundTripsMs);
        if (system is ServiceDeployment service)
        {
            service.SendsKeys = row.SendsKeys;
        }

        long start = TimeProvider.System.GetTimestamp();
        List<Operation>[] clients = await Task.WhenAll(Enumerable.Range(0, row.Clients).Select(RepeatAsync));
        return new Round([.. clients.SelectMany(operations => operations)], TimeProvider.System.GetElapsedTime(start).TotalSeconds);

        async Task<List<Operation>> RepeatAsync(int client)
        {
            List<Operation> operations = [];
            while (TimeProvider.System.GetElapsedTime(start) < duration)
            {
                long began = TimeProvider.System.GetTimestamp();
                bool hasFailed = false;
                try
                {
                    await row.RunAsync(system, client);
                }
                catch (HttpRequestException e) when ((int?)e.StatusCode >= 500)
                {
                    hasFailed = true;
                }

                double ms = TimeProvider.System.GetElapsedTime(began).TotalMilliseconds;
                operations.Add(new Operation(client % row.RoundTripsMs.Length, ms, hasFailed));
            }

            return operations;
        }
    }

    /// <summary>Formats the median throughput of the rounds, and the 99th percentile and the failures of all rounds together.</summary>
    private static string Describe(DeployedRow row, List<Round> rounds)
    {
        if (rounds.Count == 0)
        {
            return "";
        }

        Operation[] all = [.. rounds.SelectMany(round => round.Operations)];
        int failures = all.Count(operation => operation.HasFailed);
        string errors = failures > 0 ? $"; {failures} failed" : "";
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

        static string P99(IEnumerable<Operation> operations)
        {
            double[] sorted = [.. operations.Select(operation => operation.Ms).Order()];
            return Table.Number(sorted[(int)(sorted.Length * 0.99)]);
        }
    }

    /// <summary>Runs all workloads without a delay, so that ZooKeeper's JIT compilers see them often.</summary>
    private async Task WarmUpAsync(ServiceDeployment service, TimeSpan duration)
    {
        foreach (DeployedRow row in _rows)
        {
            await RunRoundAsync(row with { RoundTripsMs = new double[row.RoundTripsMs.Length] }, service, duration / _rows.Count);
        }
    }

    private async Task<Table> MeasureRowsAsync(Deployment[] systems)
    {
        List<string[]> lines = [];
        foreach (DeployedRow row in _rows)
        {
            Dictionary<Deployment, List<Round>> rounds = systems.ToDictionary(system => system, _ => new List<Round>());
            Deployment[] contenders = Array.FindAll(systems, system => system is ServiceDeployment || !row.IsServiceOnly);
            foreach (Deployment system in contenders)
            {
                await RunRoundAsync(row, system, options.Round / 2);
            }

            for (int round = 0; round < options.Rounds; round++)
            {
                foreach (Deployment system in contenders)
                {
                    rounds[system].Add(await RunRoundAsync(row, system, options.Round));
                }
            }

            lines.Add([row.Title, string.Join(" / ", row.RoundTripsMs), .. systems.Select(system => Describe(row, rounds[system]))]);
            Console.Error.WriteLine(string.Join(" | ", lines[^1]));
        }

        return new Table(["Per second", "Round trips of the zones (ms)", .. systems.Select(system => system.Name)], lines);
    }

    private sealed record Round(Operation[] Operations, double Seconds);

    private readonly record struct Operation(int Zone, double Ms, bool HasFailed);
}
