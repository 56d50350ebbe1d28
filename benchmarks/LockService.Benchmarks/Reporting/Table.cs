namespace LockService.Benchmarks.Reporting;

/// <summary>A table of results. The first column describes the rows, and the others hold figures.</summary>
internal sealed record Table(string[] Head, IReadOnlyList<string[]> Rows)
{
    /// <summary>The titles of columns that vary severalfold between runs. They are printed, but left out of the page.</summary>
    internal IReadOnlyList<string> NoisyColumns { get; init; } = [];

    /// <summary>Formats a figure with a precision that suits its size.</summary>
    internal static string Number(double value) =>
        value switch
        {
            < 1 and > 0 => $"{value:0.0#}",
            < 10 => $"{value:0.0}",
            _ => $"{value:N0}",
        };

    /// <summary>Removes the columns and rows whose titles begin with a name, such as a system's.</summary>
    internal Table Without(string name)
    {
        string[] Keep(string[] cells) => [.. cells.Where((_, column) => !Head[column].StartsWith(name, StringComparison.Ordinal))];

        return new Table(Keep(Head), [.. Rows.Where(row => !row[0].StartsWith(name, StringComparison.Ordinal)).Select(Keep)]);
    }

    /// <summary>Removes the other build's figures and the <see cref="NoisyColumns"/>.</summary>
    internal Table ForPage() => NoisyColumns.Aggregate(Without(Report.OtherBuild), (table, column) => table.Without(column));

    internal string ToMarkdown()
    {
        static string Line(string[] cells) => $"| {string.Join(" | ", cells)} |\n";

        return $"{Line(Head)}|---|{string.Concat(Enumerable.Repeat("--:|", Head.Length - 1))}\n{string.Concat(Rows.Select(Line))}";
    }
}
