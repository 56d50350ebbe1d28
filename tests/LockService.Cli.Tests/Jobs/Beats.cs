using System.Globalization;

namespace LockService.Cli.Tests.Jobs;

/// <summary>
/// The heartbeats that jobs appended to one file, as <c>NAME TIME</c> lines. Overlap is judged by the order of the lines, not by a clock.
/// </summary>
internal sealed class Beats
{
    private readonly List<(string Job, double Time)> _lines;

    internal Beats(IEnumerable<string> lines) =>
        _lines = [
            .. lines.Select(line => line.Split(' ')).Select(words => (words[0], double.Parse(words[1], CultureInfo.InvariantCulture))),
        ];

    /// <summary>The jobs in the order in which they started.</summary>
    internal IReadOnlyList<string> Jobs => [.. _lines.Select(line => line.Job).Distinct()];

    /// <summary>Describes the first heartbeat of a job after another job has started; null if there is none.</summary>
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

    /// <summary>
    /// The shortest time between one job's last heartbeat and the next job's first, in seconds; null if only one job ran.
    /// </summary>
    internal double? ShortestGap =>
        _lines
            .Zip(_lines.Skip(1))
            .Where(pair => pair.First.Job != pair.Second.Job)
            .Select(pair => (double?)(pair.Second.Time - pair.First.Time))
            .Min();
}
