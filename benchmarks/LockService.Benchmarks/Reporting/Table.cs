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

    /// <summary>Merges several runs of one row. A cell that differs between them must be a figure, and gets its median and range.</summary>
    internal static string[] MedianAndRange(IReadOnlyList<string[]> runs)
    {
        return [.. runs[0].Select((_, column) => Merge([.. runs.Select(cells => cells[column])]))];

        static string Merge(string[] cells)
        {
            if (cells.All(cell => cell == cells[0]))
            {
                return cells[0];
            }

            string[] sorted = [.. cells.OrderBy(cell => double.Parse(cell, CultureInfo.InvariantCulture))];
            return $"{sorted[sorted.Length / 2]} ({sorted[0]} to {sorted[^1]})";
        }
    }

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
