using System.Globalization;
using LockService.Simulation.Workloads;

namespace LockService.Simulation.Runs;

/// <summary>The simulation's command-line options.</summary>
internal sealed record RunOptions
{
    internal const string Usage = """
        LockService.Simulation [--operations N] [--first S]   run histories with the seeds S, S+1, ... until clients have made N requests,
                               [--until violation]            or until the first violation,
                               [--workers N]                  in N processes instead of one per processor
        LockService.Simulation --seed S [--journal FILE]      replay one seed and write its journal
        Both accept [--workload KIND] to run only one workload: locks, lockDelays, elections, semaphores, groups, counters, queues, configuration,
                               expiringCounters, rateLimits, once, transfers, results or mixedQueues
        LockService.Simulation --scenario TEST                run one test in virtual time in this process, for a debugger
        """;

    /// <summary>The total number of client requests to simulate. Default 1,000,000.</summary>
    internal long Operations { get; init; } = 1_000_000;

    /// <summary>The number of worker processes. Default: one per processor.</summary>
    internal int Workers { get; init; } = Environment.ProcessorCount;

    /// <summary>The first seed. Default: random.</summary>
    internal int First { get; init; } = Random.Shared.Next(1, int.MaxValue / 2);

    /// <summary>Whether to stop at the first violation. Default: false.</summary>
    internal bool UntilViolation { get; init; }

    /// <summary>The seed of the one simulated run to replay, or null to perform many runs.</summary>
    internal int? Seed { get; init; }

    /// <summary>The only workload to run, or null for a random choice.</summary>
    internal WorkloadKind? Workload { get; init; }

    /// <summary>The file that receives the trace of the run that <see cref="Seed"/> selects. Default: a file in the test results.</summary>
    internal string? Journal { get; init; }

    /// <exception cref="ArgumentException">The arguments do not match <see cref="Usage"/>.</exception>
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
                "--workers" => options with { Workers = int.Parse(value, CultureInfo.InvariantCulture) },
                "--first" => options with { First = int.Parse(value, CultureInfo.InvariantCulture) },
                "--seed" => options with { Seed = int.Parse(value, CultureInfo.InvariantCulture) },
                "--workload" when Enum.TryParse(value, ignoreCase: true, out WorkloadKind workload) => options with { Workload = workload },
                "--until" when value == "violation" => options with { UntilViolation = true },
                "--journal" => options with { Journal = Path.GetFullPath(value) },
                _ => throw new ArgumentException($"Unknown option or invalid value: {arguments[i]}.\n{Usage}"),
            };
        }

        return options;
    }
}
