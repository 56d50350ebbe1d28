using LockService.Benchmarks.Deployed;
using LockService.Benchmarks.Reporting;
using LockService.Benchmarks.Servers;
using LockService.Testing;

namespace LockService.Benchmarks.Holders;

/// <summary>Measures what renewals cost other clients, and whether other clients' batches cost holders their leases.</summary>
internal sealed class HoldersSection(BenchmarkOptions options)
{
    private static readonly Row[] s_rows =
    [
        new("haproxy", ProxiedRenewals.Head, (service, leader, duration) => new ProxiedRenewals(service, leader).MeasureAsync(duration)),
        new("consumers", QueueBatches.Head, (service, _, duration) => QueueBatches.ConsumeAsync(service, duration)),
        new("producers", QueueBatches.Head, (service, _, duration) => QueueBatches.ProduceAsync(service, duration)),
    ];

    private readonly IReadOnlyList<Row> _rows = options.Choose(s_rows, row => row.Key);

    internal async Task RunAsync(ZooKeeperEnsemble ensemble, TimeSpan warmUp)
    {
        // While the JIT compilers of ZooKeeper and of this program are at work, a renewal takes several times as long.
        await MeasureAsync(ensemble, s_rows[0], options.Builds[0], "/holders-warm-up", warmUp);

        TimeSpan duration = options.LoadTime ?? TimeSpan.FromSeconds(20);
        List<(string[] Head, string[] Cells)> lines = [];
        foreach (Row row in _rows)
        {
            var runs = options.Builds.ToDictionary(build => build, _ => new List<string[]>());
            for (int round = 0; round < options.Rounds; round++)
            {
                foreach ((string Name, string Executable) build in options.Builds)
                {
                    runs[build].Add(await MeasureAsync(ensemble, row, build, $"/holders-{Random.Shared.Next():x8}", duration));
                    await Console.Error.WriteLineAsync(string.Join(" | ", runs[build][^1]));
                }
            }

            lines.AddRange(runs.Values.Select(cells => (row.Head, Table.MedianRow(cells))));
        }

        Table[] tables = [.. lines.GroupBy(line => line.Head, line => line.Cells, (head, cells) => new Table(head, [.. cells]))];
        Report.Write(options, "holders", $"{await ensemble.DescribeAsync()}, {ServiceDeployment.Description}", tables);
    }

    private static async Task<string[]> MeasureAsync(
        ZooKeeperEnsemble ensemble,
        Row row,
        (string Name, string Executable) build,
        string root,
        TimeSpan duration
    )
    {
        ZooKeeperServer leader = await ensemble.LeaderAsync();
        await using var service = new ServiceDeployment(build.Name, leader.Port);
        await service.StartAsync(build.Executable, root);
        return await row.MeasureAsync(service, leader, duration);
    }

    /// <param name="Key">The name for the <c>--rows</c> option.</param>
    /// <param name="Head">The head of the row's table, which rows can share.</param>
    /// <param name="MeasureAsync">Returns the cells, given new instances, ZooKeeper's leader and the length of the measurement.</param>
    private sealed record Row(string Key, string[] Head, Func<ServiceDeployment, ZooKeeperServer, TimeSpan, Task<string[]>> MeasureAsync);
}
