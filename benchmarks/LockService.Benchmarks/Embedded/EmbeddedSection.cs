using LockService.Benchmarks.Deployed;
using LockService.Benchmarks.Reporting;
using LockService.Benchmarks.Servers;
using LockService.Testing;

namespace LockService.Benchmarks.Embedded;

/// <summary>
/// Measures the default installation, one instance with the embedded store, beside one etcd member. Clients connect to both directly.
/// </summary>
internal sealed class EmbeddedSection(BenchmarkOptions options)
{
    private static readonly DeployedRow[] s_rows =
    [
        new("locks-rate", "Lock cycles, 400 a second", [0], 64, CycleAsync) { Rate = 400 },
        new("counters-rate", "Increments of 64 counters, 500 a second", [0], 64, IncrementAsync)
        {
            Rate = 500,
            Includes = DeployedRow.HasCounters,
        },
        new("locks", "Lock cycles, 64 clients", [0], 64, CycleAsync),
        new("locks-single", "Lock cycles, one client", [0], 1, CycleAsync),
        new("handover", "Handovers of one lock, 24 clients", [0], 24, (system, client) =>
            system.LockCycleAsync(client, 100, static () => 0)
        ),
        new("counters", "Increments of 64 counters, 64 clients", [0], 64, IncrementAsync) { Includes = DeployedRow.HasCounters },
        new("counter", "Increments of one counter, 24 clients", [0], 24, (system, client) => system.IncrementAsync(client, 99, zone: 0))
        {
            Includes = DeployedRow.HasCounters,
        },
    ];

    private readonly IReadOnlyList<DeployedRow> _rows = options.Choose(s_rows, row => row.Key);

    internal async Task RunAsync()
    {
        using EtcdCluster member = await EtcdCluster.StartAsync(members: 1);
        await using EtcdDeployment etcd = await EtcdDeployment.WithLeasePerClientAsync(member, hasZones: false);
        await using EtcdDeployment etcdWithTtls = await EtcdDeployment.WithLeasePerLockAsync(member, hasZones: false);
        await using var service = new ServiceDeployment(Report.ThisBuild, leaderPort: null);
        await using var other = new ServiceDeployment(Report.OtherBuild, leaderPort: null);
        await service.StartEmbeddedAsync(ServiceProcess.Executable);
        List<ServiceDeployment> services = [service];
        if (options.Against is { } executable)
        {
            await other.StartEmbeddedAsync(executable);
            services.Add(other);
        }

        // No server has a JIT compiler, but the load generator does.
        Deployment[] systems = [.. services, etcd, etcdWithTtls];
        foreach (Deployment system in systems)
        {
            await Round.RunAsync(_rows[0] with { Rate = null }, system, 3 * options.Round);
        }

        (Table latency, Table throughput) = await new Comparison(options, systems).MeasureAsync(_rows);
        Report.Write(
            options,
            "embedded",
            $"{ServiceDeployment.EmbeddedDescription}, {EtcdCluster.Description}",
            latency.Without(Comparison.RoundTripsColumn),
            throughput.Without(Comparison.RoundTripsColumn)
        );
    }

    private static Task CycleAsync(Deployment system, int client) => system.LockCycleAsync(client, client, static () => 0);

    private static Task IncrementAsync(Deployment system, int client) => system.IncrementAsync(client, client, zone: 0);
}
