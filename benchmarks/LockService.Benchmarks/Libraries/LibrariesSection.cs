using LockService.Benchmarks.Deployed;
using LockService.Benchmarks.Reporting;
using LockService.Benchmarks.Servers;
using LockService.Testing;

namespace LockService.Benchmarks.Libraries;

/// <summary>
/// Runs the same lock cycles through each client library and through the plain requests of the other sections. A library whose round trips
/// or handovers differ from that first row sends other requests than the benchmarks measure.
/// </summary>
internal sealed class LibrariesSection(BenchmarkOptions options, TimeSpan warmUp)
{
    private const int Contenders = 24;

    private readonly IReadOnlyList<Library> _libraries = options.Choose(Library.All, library => library.Key);

    internal async Task RunAsync(ZooKeeperEnsemble ensemble)
    {
        await using var service = new ServiceDeployment(Report.ThisBuild, (await ensemble.LeaderAsync()).Port);
        await service.StartAsync(ServiceProcess.Executable, "/libraries");
        List<Row> rows = [new("Plain HTTP, as in the other tables", CycleOverHttpAsync)];
        List<Driver> drivers = [];
        try
        {
            foreach (Library library in _libraries)
            {
                Driver driver = await Driver.StartAsync(library, service.AddressOf(zone: 0));
                drivers.Add(driver);
                rows.Add(new(library.Title, callers => driver.CycleAsync(library.Key, callers)));
            }

            // A JIT compiler needs thousands of calls, which only concurrent callers with a lock each can make in the time.
            foreach (Driver driver in drivers)
            {
                await CyclesPerSecondAsync(new("", callers => driver.CycleAsync("warm-{i}", callers)), Contenders, warmUp / rows.Count);
            }

            string servers = $"{await ensemble.DescribeAsync()}, {ServiceDeployment.Description}";
            Report.Write(options, "libraries", servers, await MeasureAsync(service, rows));
        }
        finally
        {
            await Task.WhenAll(drivers.Select(driver => driver.DisposeAsync().AsTask()));
        }

        async Task<TimeSpan> CycleOverHttpAsync(int callers)
        {
            long start = TimeProvider.System.GetTimestamp();
            await Task.WhenAll(Enumerable.Range(0, callers).Select(client => service.LockCycleAsync(client, resource: 0, static () => 0)));
            return TimeProvider.System.GetElapsedTime(start);
        }
    }

    private async Task<Table> MeasureAsync(ServiceDeployment service, List<Row> rows)
    {
        await CyclesPerSecondAsync(rows[0], Contenders, warmUp / rows.Count);
        service.SetRoundTrips([RoundTripCounts.RoundTripMs]);
        string[] roundTrips = await MediansAsync(rows, RoundTripCounts.Repetitions, CountRoundTripsAsync);
        service.SetRoundTrips([1]);
        string[] cycles = await MediansAsync(rows, options.Rounds, row => CyclesPerSecondAsync(row, callers: 1, options.Round));
        service.SetRoundTrips([4]);
        string[] handovers = await MediansAsync(rows, options.Rounds, row => CyclesPerSecondAsync(row, Contenders, options.Round));
        return new Table(
            [
                "Client",
                "Round trips of a lock cycle",
                "Lock cycles a second, one caller, 1 ms away",
                $"Handovers a second, {Contenders} callers, 4 ms away",
            ],
            [.. rows.Select(string[] (row, i) => [row.Title, roundTrips[i], cycles[i], handovers[i]])]
        );
    }

    /// <summary>The rows alternate in every round, so that a slow minute of the machine affects all of them.</summary>
    private static async Task<string[]> MediansAsync(List<Row> rows, int rounds, Func<Row, Task<double>> measure)
    {
        List<double>[] samples = [.. rows.Select(_ => new List<double>())];
        for (int round = 0; round < rounds; round++)
        {
            for (int i = 0; i < rows.Count; i++)
            {
                samples[i].Add(await measure(rows[i]));
            }
        }

        return [.. samples.Select(Table.Median)];
    }

    private static async Task<double> CountRoundTripsAsync(Row row) =>
        (await row.CycleAsync(1)).TotalMilliseconds / RoundTripCounts.RoundTripMs;

    private static async Task<double> CyclesPerSecondAsync(Row row, int callers, TimeSpan duration)
    {
        long start = TimeProvider.System.GetTimestamp();
        int cycles = 0;
        TimeSpan spent = TimeSpan.Zero;
        do
        {
            spent += await row.CycleAsync(callers);
            cycles += callers;
        } while (TimeProvider.System.GetElapsedTime(start) < duration);

        return cycles / spent.TotalSeconds;
    }

    /// <param name="Title">The title in the table.</param>
    /// <param name="CycleAsync">Lets that many concurrent callers each acquire and release the same lock once, and returns the time.</param>
    private sealed record Row(string Title, Func<int, Task<TimeSpan>> CycleAsync);
}
