using System.Globalization;

namespace LockService.Client.Tests.Faults;

/// <summary>
/// What jobs wrote into one file for as long as they worked: <c>NAME TIME</c> a line, by the machine's monotonic clock. The order of the lines is that of the writes, so
/// that no clock decides who came first.
/// </summary>
internal sealed class Beats
{
    private readonly List<(string Job, double Time)> _lines;

    internal Beats(IEnumerable<string> lines) =>
        _lines = [
            .. lines.Select(line => line.Split(' ')).Select(words => (words[0], double.Parse(words[1], CultureInfo.InvariantCulture))),
        ];

    /// <summary>The jobs in the order in which they began.</summary>
    internal IReadOnlyList<string> Jobs => [.. _lines.Select(line => line.Job).Distinct()];

    /// <summary>The first place where a job works although another one has begun since; null if there is none.</summary>
    internal string? Overlap
    {
        get
        {
            var over = new HashSet<string>();
            for (int i = 1; i < _lines.Count; i++)
            {
                if (_lines[i].Job != _lines[i - 1].Job)
                {
                    over.Add(_lines[i - 1].Job);
                    if (over.Contains(_lines[i].Job))
                    {
                        return $"{_lines[i].Job} works at {_lines[i].Time} although {_lines[i - 1].Job} has begun";
                    }
                }
            }

            return null;
        }
    }

    /// <summary>The shortest time between the last sign of one job and the first one of the next, in seconds; null if there was but one.</summary>
    internal double? ShortestGap =>
        _lines
            .Zip(_lines.Skip(1))
            .Where(pair => pair.First.Job != pair.Second.Job)
            .Select(pair => (double?)(pair.Second.Time - pair.First.Time))
            .Min();
}
