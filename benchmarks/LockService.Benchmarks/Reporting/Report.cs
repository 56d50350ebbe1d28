using LockService.Testing;

namespace LockService.Benchmarks.Reporting;

/// <summary>Prints a section's results as Markdown, and writes them into the benchmark page.</summary>
internal static class Report
{
    /// <summary>The name in tables of the build under test.</summary>
    internal const string ThisBuild = "LockService";

    /// <summary>The name in tables of the build that <c>--against</c> names. The page describes one build, so it omits this one.</summary>
    internal const string OtherBuild = "Other build";

    /// <summary>Describes the instances of the build under test, for the line below a table.</summary>
    /// <param name="settings">Their command-line arguments, other than addresses and paths.</param>
    /// <param name="name">What the line calls them.</param>
    internal static string DescribeService(IReadOnlyList<string> settings, string name = ThisBuild)
    {
        List<string> differences = [.. settings.Select(setting => $"`{setting["--LockService:".Length..]}`")];
        if (differences.Count == 0)
        {
            differences.Add("the default settings");
        }

        if (!ServiceProcess.IsNative(ServiceProcess.Executable))
        {
            differences.Add("not the native executable");
        }

        return $"{name} ({string.Join(", ", differences)})";
    }

    /// <param name="options">The command-line options.</param>
    /// <param name="section">The command, which is also the name in the page's markers.</param>
    /// <param name="servers">The names and versions of the servers, and their settings that differ from the shipped ones.</param>
    /// <param name="tables">The results.</param>
    internal static void Write(BenchmarkOptions options, string section, string servers, params Table[] tables)
    {
        double gibibytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / (1024.0 * 1024 * 1024);
        string machine = $"{Environment.ProcessorCount} cores, {gibibytes:F0} GiB of memory";
        string setup =
            $"Measured on {TimeProvider.System.GetUtcNow():yyyy-MM-dd} with {machine}, {servers}, by `{options.CommandFor(section)}`.\n";
        Console.WriteLine($"\n{Text(tables)}");
        if (options.Page is { } page)
        {
            ReplaceBlock(page, section, Text(tables.Select(table => table.Without(OtherBuild))));
        }

        string Text(IEnumerable<Table> shown) => string.Join('\n', shown.Select(table => table.ToMarkdown()).Append(setup));
    }

    /// <summary>Replaces the text between a section's markers in a page.</summary>
    private static void ReplaceBlock(string page, string section, string block)
    {
        (string begin, string end) = ($"<!-- generated: {section} -->\n", $"<!-- end of {section} -->");
        string text = File.ReadAllText(page).ReplaceLineEndings("\n");
        (int from, int to) = (text.IndexOf(begin, StringComparison.Ordinal), text.IndexOf(end, StringComparison.Ordinal));
        if (from < 0 || to < from)
        {
            throw new InvalidOperationException($"{page} must contain the line '{begin.TrimEnd()}', followed by '{end}'.");
        }

        File.WriteAllText(page, $"{text[..from]}{begin}\n{block}\n{text[to..]}");
    }
}
