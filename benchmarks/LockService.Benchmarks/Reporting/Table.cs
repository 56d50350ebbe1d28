using System.Globalization;

namespace LockService.Benchmarks.Reporting;

/// <summary>A table of results. The first column describes the rows, and the others hold figures.</summary>
internal sealed record Table(string[] Head, IReadOnlyList<string[]> Rows)
{
    /// <summary>Formats a figure with a precision that suits its size.</summary>
    internal static string Number(double value) =>
        value switch
        {
            < 1 and > 0 => $"{value:0.0#}",
            < 10 => $"{value:0.0}",
            _ => $"{value:N0}",
        };

    /// <summary>Formats the median of the rounds' figures. If the highest is at least twice the lowest, their range follows in brackets.</summary>
    internal static string Median(IEnumerable<double> rounds) => Median(rounds.Select(Number));

    /// <summary>
    /// Merges the rounds' cells into their median, followed by their range if the highest is at least twice the lowest. Cells that differ
    /// and are not all numbers are listed instead, separated by slashes.
    /// </summary>
    internal static string Median(IEnumerable<string> rounds)
    {
        string[] cells = [.. rounds];
        if (cells.All(cell => cell == cells[0]))
        {
            return cells[0];
        }

        if (!cells.All(cell => double.TryParse(cell, CultureInfo.InvariantCulture, out _)))
        {
            return string.Join(" / ", cells);
        }

        string[] sorted = [.. cells.OrderBy(ValueOf)];
        string median = sorted[sorted.Length / 2];
        return ValueOf(sorted[^1]) >= 2 * ValueOf(sorted[0]) ? $"{median} [{sorted[0]} to {sorted[^1]}]" : median;

        static double ValueOf(string cell) => double.Parse(cell, CultureInfo.InvariantCulture);
    }

    /// <summary>Takes a percentile of each round's samples, and formats the median of those percentiles.</summary>
    internal static string Percentile(IEnumerable<IEnumerable<double>> rounds, double fraction) =>
        Median(rounds.Select(samples => samples.Order().ToArray()).Select(sorted => sorted[(int)(sorted.Length * fraction)]));

    /// <summary>Merges the rounds of one row, cell by cell.</summary>
    internal static string[] MedianRow(IReadOnlyList<string[]> rounds) =>
        [.. rounds[0].Select((_, column) => Median(rounds.Select(cells => cells[column])))];

    /// <summary>Removes the columns and rows whose titles begin with a name, such as a system's.</summary>
    internal Table Without(string name)
    {
        string[] Keep(string[] cells) => [.. cells.Where((_, column) => !Head[column].StartsWith(name, StringComparison.Ordinal))];

        return new Table(Keep(Head), [.. Rows.Where(row => !row[0].StartsWith(name, StringComparison.Ordinal)).Select(Keep)]);
    }

    internal string ToMarkdown()
    {
        static string Line(string[] cells) => $"| {string.Join(" | ", cells)} |\n";

        return $"{Line(Head)}|---|{string.Concat(Enumerable.Repeat("--:|", Head.Length - 1))}\n{string.Concat(Rows.Select(Line))}";
    }
}
