using LockService.Benchmarks.Reporting;

namespace LockService.Benchmarks.Deployed;

/// <summary>Runs workloads on several systems. They alternate in every round, so that a slow minute of the machine affects all of them.</summary>
internal sealed class Comparison(BenchmarkOptions options, Deployment[] systems)
{
    internal const string RoundTripsColumn = "Round trips of the zones (ms)";

    private readonly Dictionary<string, Dictionary<Deployment, List<Round>>> _roundsByRow = [];

    /// <returns>A table of the rows that have a fixed rate, and a table of the others.</returns>
    internal async Task<(Table Latency, Table Throughput)> MeasureAsync(IReadOnlyList<DeployedRow> rows)
    {
        Table throughput = await MeasureRowsAsync("Per second", rows.Where(row => row.Rate is null));
        // These come second, when the load generator's code for every system is warm.
        Table latency = await MeasureRowsAsync("Median duration", rows.Where(row => row.Rate is not null));
        return (latency, throughput);
    }

    /// <summary>Returns one figure for each measured row that has a <see cref="DeployedRow.Headline"/>.</summary>
    internal Table Summarize(IEnumerable<DeployedRow> rows, params (string Title, Deployment System)[] columns) =>
        new(
            ["", .. columns.Select(column => column.Title)],
            [
                .. from row in rows
                where row.Headline is not null
                select (string[])[row.Headline!, .. columns.Select(column => Summarize(row, _roundsByRow[row.Key][column.System]))],
            ]
        );

    private static string Summarize(DeployedRow row, List<Round> rounds)
    {
        if (rounds.Count == 0)
        {
            return "not measured";
        }

        string figure = row.Rate is null ? PerSecond(rounds) : $"{Percentile(rounds, 0.5)} ms";
        return figure + FailuresIn(rounds);
    }

    private static string Describe(DeployedRow row, List<Round> rounds)
    {
        if (rounds.Count == 0)
        {
            return "";
        }

        string errors = FailuresIn(rounds);
        if (row.Rate is not null)
        {
            string perZone = row.RoundTripsMs.Length == 1 ? "" : $" ({EachZone(zone => Percentile(rounds, 0.5, zone))})";
            return $"{Percentile(rounds, 0.5)} ms{perZone}; p99 {Percentile(rounds, 0.99)} ms{errors}";
        }

        if (!row.IsPerZone || row.RoundTripsMs.Length == 1)
        {
            return $"{PerSecond(rounds)}; p99 {Percentile(rounds, 0.99)} ms{errors}";
        }

        string rates = EachZone(zone => PerSecond(rounds, zone));
        string tails = EachZone(zone => Percentile(rounds, 0.99, zone));
        return $"{PerSecond(rounds)} ({rates}); p99 {tails} ms{errors}";

        string EachZone(Func<int, string> figure) => string.Join(" / ", Enumerable.Range(0, row.RoundTripsMs.Length).Select(figure));
    }

    /// <summary>Counts the failures of all rounds together.</summary>
    private static string FailuresIn(List<Round> rounds)
    {
        int failures = rounds.Sum(round => round.OperationsIn(zone: null).Count(operation => operation.HasFailed));
        return failures > 0 ? $"; {failures} failed" : "";
    }

    private static string PerSecond(List<Round> rounds, int? zone = null) =>
        Table.Median(rounds.Select(round => round.OperationsIn(zone).Count(operation => !operation.HasFailed) / round.Seconds));

    private static string Percentile(List<Round> rounds, double fraction, int? zone = null) =>
        Table.Percentile(rounds.Select(round => round.OperationsIn(zone).Select(operation => operation.Ms)), fraction);

    private async Task<Table> MeasureRowsAsync(string figure, IEnumerable<DeployedRow> rows)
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

            _roundsByRow[row.Key] = rounds;
            lines.Add([row.Title, string.Join(" / ", row.RoundTripsMs), .. systems.Select(system => Describe(row, rounds[system]))]);
            Console.Error.WriteLine(string.Join(" | ", lines[^1]));
        }

        return new Table([figure, RoundTripsColumn, .. systems.Select(system => system.Name)], lines);
    }
}
