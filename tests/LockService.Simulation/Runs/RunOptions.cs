using System.Globalization;
using LockService.Simulation.Plays;

namespace LockService.Simulation.Runs;

/// <summary>What a run is to do.</summary>
internal sealed record RunOptions
{
    internal const string Usage = """
        LockService.Simulation [--operations N] [--first S]   histories with the seeds S, S+1, ... until clients have made N requests,
                               [--until violation]            or until something is wrong
        LockService.Simulation --seed S [--journal FILE]      the history of one seed, with everything that happens in it
        Both take [--play KIND], and clients do only that: locks, multiLocks, elections, semaphores, groups, barriers, counters, queues, configuration,
                               rateLimits, once, schedules, transfers or results
        """;

    /// <summary>How many requests clients make together. Default 1,000,000, range 1 to 10^12.</summary>
    internal long Operations { get; init; } = 1_000_000;

    /// <summary>The first seed; a new one unless given.</summary>
    internal int First { get; init; } = Random.Shared.Next(1, int.MaxValue / 2);

    /// <summary>Whether to end as soon as something is wrong. Default: no.</summary>
    internal bool UntilViolation { get; init; }

    /// <summary>The seed of the only history; null for many histories.</summary>
    internal int? Seed { get; init; }

    /// <summary>What clients do; null for anything.</summary>
    internal PlayKind? Play { get; init; }

    /// <summary>Where to write everything that happens in the only history.</summary>
    internal string? Journal { get; init; }

    /// <exception cref="ArgumentException">They are not as in <see cref="Usage"/>.</exception>
    internal static RunOptions Parse(IReadOnlyList<string> arguments)
    {
        var options = new RunOptions();
        for (int i = 0; i < arguments.Count; i += 2)
        {
            string value =
                i + 1 < arguments.Count ? arguments[i + 1] : throw new ArgumentException($"{arguments[i]} needs a value.\n{Usage}");
            options = arguments[i] switch
            {
                "--operations" => options with { Operations = long.Parse(value, CultureInfo.InvariantCulture) },
                "--first" => options with { First = int.Parse(value, CultureInfo.InvariantCulture) },
                "--seed" => options with { Seed = int.Parse(value, CultureInfo.InvariantCulture) },
                "--play" when Enum.TryParse(value, ignoreCase: true, out PlayKind play) => options with { Play = play },
                "--until" when value == "violation" => options with { UntilViolation = true },
                "--journal" => options with { Journal = Path.GetFullPath(value) },
                _ => throw new ArgumentException($"There is no {arguments[i]}.\n{Usage}"),
            };
        }

        return options;
    }
}
