using System.Globalization;
using System.Text;

namespace LockService.Cli.Tests.Jobs;

/// <summary>The results of all trials.</summary>
internal sealed class RunReport(int seed)
{
    private readonly SortedDictionary<string, int> _faults = new(StringComparer.Ordinal);
    private readonly List<double> _gaps = [];
    private int _runs;

    /// <summary>The violations.</summary>
    internal List<string> Findings { get; } = [];

    internal void Add(string fault, string failure, Beats beats)
    {
        _runs++;
        _faults[fault] = _faults.GetValueOrDefault(fault) + 1;
        if (beats.Overlap is { } overlap)
        {
            Findings.Add($"{fault}: {overlap}");
        }

        if (beats.ShortestGap is { } gap)
        {
            _gaps.Add(gap);
        }
        else
        {
            Findings.Add($"{fault}: only {string.Join(',', beats.Jobs)} worked; the second command ended with {failure}");
        }
    }

    internal Task WriteAsync(string path)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        return File.WriteAllTextAsync(path, ToString());
    }

    public override string ToString()
    {
        var text = new StringBuilder();
        text.AppendLine(CultureInfo.InvariantCulture, $"{_runs} runs with seed {seed}: {Findings.Count} findings.");
        text.AppendLine(CultureInfo.InvariantCulture, $"Between two jobs lay {_gaps.DefaultIfEmpty().Min():0.00} s at least.");
        foreach ((string fault, int count) in _faults)
        {
            text.AppendLine(CultureInfo.InvariantCulture, $"{count, 5} {fault}");
        }

        return text.AppendJoin('\n', Findings).ToString();
    }
}
