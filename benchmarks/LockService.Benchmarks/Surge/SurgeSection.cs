using LockService.Benchmarks.Load;
using LockService.Benchmarks.Observers;
using LockService.Benchmarks.Reporting;

namespace LockService.Benchmarks.Surge;

/// <summary>
/// Reproduces the end of an outage: thousands of clients arrive at servers that have just started, while holders must keep their leases.
/// </summary>
internal sealed class SurgeSection(BenchmarkOptions options)
{
    private const int Clients = 64;
    private const int Holders = 100;
    private const int Arrivals = 8000;

    private readonly IReadOnlyList<Row> _rows = options.Choose<Row>(
        [
            .. options.Builds.Select(build => new Row("service", build.Name, () => ServiceCluster.StartAsync(build.Executable))),
            new("etcd", "etcd", EtcdGateway.StartAsync),
        ],
        row => row.Key
    );

    internal async Task RunAsync()
    {
        Dictionary<Row, List<string[]>> rounds = _rows.ToDictionary(row => row, _ => new List<string[]>());
        List<string> servers = [];
        for (int round = 0; round < options.Rounds; round++)
        {
            foreach (Row row in _rows)
            {
                await using Cluster cluster = await row.StartAsync();
                servers.Add(await cluster.DescribeAsync());
                rounds[row].Add([row.Title, .. await MeasureAsync(cluster, options.LoadTime ?? TimeSpan.FromSeconds(30))]);
                await Console.Error.WriteLineAsync(string.Join(" | ", rounds[row][^1]));
            }
        }

        string[] head =
        [
            "System",
            $"Leases lost, of {Holders}",
            "Slowest renewal (s)",
            "Cycles per second before",
            "During the surge",
            "Rejections",
            "Timeouts and errors",
            "Failed probes (%)",
            "Leader elections",
        ];
        Report.Write(
            options,
            "surge",
            string.Join(", ", servers.Distinct()),
            new Table(head, [.. _rows.Select(row => Table.MedianRow(rounds[row]))])
        );
    }

    private static async Task<string[]> MeasureAsync(Cluster cluster, TimeSpan duration)
    {
        Conversation[] cycles = await cluster.LockCyclesAsync(Clients + Arrivals);
        using var crowd = new Crowd(cluster.Addresses);
        crowd.Add(cycles[..Clients]);
        await crowd.RunAsync(duration / 3);
        using Observer observer = await cluster.ObserveAsync(Holders);
        CrowdFigures before = await crowd.RunAsync(duration / 3);

        long epoch = await cluster.EpochAsync();
        crowd.Add(cycles[Clients..]);
        CrowdFigures during = await crowd.RunAsync(duration);
        Observations seen = await observer.StopAsync(crowd);
        return
        [
            $"{seen.LostLeases}",
            Table.Number(seen.SlowestRenewal.TotalSeconds),
            Table.Number(before.PerSecond),
            Table.Number(during.PerSecond),
            $"{during.Rejections:N0}",
            $"{during.Failures:N0}",
            $"{100.0 * seen.FailedProbes / seen.Probes:0}",
            $"{await cluster.EpochAsync() - epoch}",
        ];
    }

    private sealed record Row(string Key, string Title, Func<Task<Cluster>> StartAsync);
}
