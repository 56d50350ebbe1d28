using LockService.Benchmarks.Reporting;
using LockService.Benchmarks.Servers;
using LockService.Testing;

namespace LockService.Benchmarks.Deployed;

/// <summary>
/// Measures the service as it is deployed: three ZooKeeper servers, three instances, idempotency keys and a delay between zones. etcd and
/// PostgreSQL get the same delays.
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
        await using var etcdHttp = new EtcdHttpDeployment(cluster, await cluster.LeaderAsync(), reusesLeases: true);
        await using var etcdHttpWithTtls = new EtcdHttpDeployment(cluster, await cluster.LeaderAsync(), reusesLeases: false);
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

        Deployment[] systems = [.. services, etcdHttp, etcdHttpWithTtls, etcd, etcdWithTtls, postgres];
        var comparison = new Comparison(options, systems);
        (Table latency, Table throughput) = await comparison.MeasureAsync(_rows);
        Table roundTrips = await CountRoundTripsAsync(services);
        if (await ensemble.LeaderAsync() != leader)
        {
            await Console.Error.WriteLineAsync("ZooKeeper changed its leader, so the links led to a follower. Run this section again.");
        }

        string servers = $"{await ensemble.DescribeAsync()}, {ServiceDeployment.Description}, {EtcdCluster.Description}";
        Report.Write(options, "deployed", servers, latency, throughput, roundTrips);
        if (options.Readme is { } readme)
        {
            Table summary = comparison.Summarize(_rows, ("LockService, HTTP", service), ("etcd, HTTP", etcdHttp), ("etcd, gRPC", etcd));
            Report.Write(options with { Page = readme }, "deployed", servers, summary);
        }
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
}
