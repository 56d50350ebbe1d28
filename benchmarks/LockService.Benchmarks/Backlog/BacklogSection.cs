using LockService.Benchmarks.Reporting;
using LockService.Benchmarks.Servers;
using LockService.Testing;

namespace LockService.Benchmarks.Backlog;

/// <summary>Measures how soon the rate of lock cycles recovers from an outage of ZooKeeper, while thousands of calls wait for the same locks.</summary>
/// <remarks>The load saturates two cores, and the rates vary severalfold between runs. So the table is not part of the page.</remarks>
internal sealed class BacklogSection(BenchmarkOptions options)
{
    private const int ManyCallers = 7_500;
    private const int Periods = 4;

    private static readonly TimeSpan s_outage = TimeSpan.FromSeconds(8);
    private static readonly Row[] s_rows = [new("routed", "By resource", IsRouted: true), new("unrouted", "None", IsRouted: false)];

    private readonly IReadOnlyList<Row> _rows = options.Choose(s_rows, row => row.Key);
    private readonly TimeSpan _period = (options.LoadTime ?? TimeSpan.FromSeconds(40)) / Periods;

    internal async Task RunAsync()
    {
        List<string[]> lines = [];
        string servers = "";
        foreach (Row row in _rows)
        {
            foreach ((string build, string executable) in options.Builds)
            {
                await using ZooKeeperEnsemble ensemble = await Ensembles.StartAsync(Ensembles.LargeHeapGiB);
                await using Instances instances = await Instances.StartAsync(ensemble, executable, count: 2);
                await using var callers = new Callers(instances.Addresses, row.IsRouted);
                servers = $"{await ensemble.DescribeAsync()}, {Instances.Description}";
                lines.Add([
                    build,
                    row.Title,
                    .. await MeasureAsync(ensemble, callers),
                    await Rejections.DescribeAsync(instances.Addresses),
                ]);
                await Console.Error.WriteLineAsync(string.Join(" | ", lines[^1]));
            }
        }

        string[] head =
        [
            "System",
            "Routing",
            $"{Callers.Clients} callers",
            $"{ManyCallers:N0} callers",
            .. Enumerable.Range(0, Periods).Select(i => $"{(i * _period).TotalSeconds:0} to {((i + 1) * _period).TotalSeconds:0} s after"),
            "Failed calls",
            "Rejections by limit",
        ];
        Report.Write(options with { Page = null }, "backlog", servers, new Table(head, lines));
    }

    private async Task<string[]> MeasureAsync(ZooKeeperEnsemble ensemble, Callers callers)
    {
        // The first periods warm up the JIT compilers of ZooKeeper and of the client.
        callers.GrowTo(Callers.Clients);
        await callers.MeasureAsync(3 * _period);
        List<double> rates = [await callers.MeasureAsync(_period)];
        callers.GrowTo(ManyCallers);
        rates.Add(await callers.MeasureAsync(_period));

        await Task.WhenAll(ensemble.Servers.Select(server => server.FreezeAsync()));
        await Task.Delay(s_outage, TimeProvider.System);
        await Task.WhenAll(ensemble.Servers.Select(server => server.ThawAsync()));
        for (int i = 0; i < Periods; i++)
        {
            rates.Add(await callers.MeasureAsync(_period));
        }

        return [.. rates.Select(Table.Number), $"{callers.Failures:N0}"];
    }

    private sealed record Row(string Key, string Title, bool IsRouted);
}
