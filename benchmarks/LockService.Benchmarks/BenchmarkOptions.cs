using System.Globalization;
using LockService.Benchmarks.Queues;
using LockService.Benchmarks.Reporting;
using LockService.Testing;

namespace LockService.Benchmarks;

/// <summary>The command-line options. <see cref="Usage"/> describes each one and gives its default.</summary>
internal sealed record BenchmarkOptions
{
    private const string Launcher = "dotnet run -c Release --project benchmarks/LockService.Benchmarks --";

    internal const string Usage = $"""
        Usage: {Launcher} COMMAND [OPTION VALUE]...

        Commands:
          all         The sections below, in about an hour
          deployed    Three instances with idempotency keys and network delays, beside etcd and PostgreSQL
          libraries   The same lock cycles through each of the five client libraries, beside plain HTTP
          curator     A busy semaphore, an election's handovers and the readers of one lock, beside Apache Curator
          holders     Renewals behind the shipped HAProxy, and beside another client's full batches of messages
          embedded    The default installation: one instance with the embedded store, beside one etcd member
          queues      Producers, consumers and the time to delivery of one queue, beside RabbitMQ and PostgreSQL
          startup     The time from start to full speed, CPU and memory use, and an instance with a quarter of a CPU. Needs root
          surge       Whether holders keep their leases when 8,000 clients arrive at new instances, beside etcd
          backlog     How soon the rate of 7,500 callers on 1,000 locks recovers from an outage of ZooKeeper. Not in all, nor in --page
          failover    How long clients are stopped while an instance or a server is frozen, slow or cut off, beside etcd
          zookeeper   This project's ZooKeeper client beside ZooKeeperNetEx, with one caller and with 64

        Options:
          --page FILE            The Markdown page whose tables are rewritten (none)
          --readme FILE          deployed: the Markdown page whose summary table is rewritten (none)
          --against EXECUTABLE   all but libraries, failover and zookeeper: alternate with this build. Its figures are not written to --page (none)
          --rows A,B             every section but startup and zookeeper: only these rows. An unknown name prints the list (all rows)
          --systems A,B          queues: only these of one, two (instances on ZooKeeper), rabbitmq, postgres, embedded, postgres-single (all)
          --warm-up S            deployed, libraries, curator, holders, queues, startup, zookeeper: the warm-up of ZooKeeper's JIT compilers, in seconds (120)
          --rounds N             every section but backlog: the number of rounds. An odd number has an exact median (3)
          --seconds S            deployed, libraries, curator, embedded, queues, zookeeper: the length of a round (2)
          --load-seconds S       startup: the time until full speed is measured, and under the CPU limit (60). surge: its length (30).
                                 backlog: the time after the outage (40). holders: the length of a round (20)
        """;

    internal string? Page { get; init; }

    internal string? Readme { get; private init; }

    internal string? Against { get; private init; }

    internal IReadOnlyList<string> Rows { get; private init; } = [];

    internal IReadOnlyList<string> Systems { get; private init; } = QueuesSection.Systems;

    internal TimeSpan WarmUp { get; private init; } = TimeSpan.FromSeconds(120);

    internal int Rounds { get; private init; } = 3;

    internal TimeSpan Round { get; private init; } = TimeSpan.FromSeconds(2);

    internal TimeSpan? LoadTime { get; private init; }

    /// <summary>The build under test, followed by the one that <c>--against</c> names.</summary>
    internal IReadOnlyList<(string Name, string Executable)> Builds =>
        Against is null
            ? [(Report.ThisBuild, ServiceProcess.Executable)]
            : [(Report.ThisBuild, ServiceProcess.Executable), (Report.OtherBuild, Against)];

    /// <summary>The options that change what is measured, as they were given.</summary>
    private string Tuning { get; init; } = "";

    /// <summary>The command that repeats a section's measurement.</summary>
    internal string CommandFor(string section) => $"{Launcher} {section}{Tuning}";

    /// <exception cref="ArgumentException">An option is unknown, or its value is missing or invalid.</exception>
    internal static BenchmarkOptions Parse(string[] arguments)
    {
        var options = new BenchmarkOptions();
        foreach (string[] pair in arguments.Chunk(2))
        {
            string name = pair[0];
            string value = pair.Length == 2 ? pair[1] : throw new ArgumentException($"{name} needs a value.");
            options = name switch
            {
                "--page" => options with { Page = ExistingFile(value) },
                "--readme" => options with { Readme = ExistingFile(value) },
                "--against" => options with { Against = ExistingFile(value) },
                "--rows" => options with { Rows = value.Split(',') },
                "--systems" => options with { Systems = KnownSystems(value.Split(',')) },
                "--warm-up" => options with { WarmUp = Seconds(name, value) },
                "--rounds" => options with { Rounds = Count(name, value) },
                "--seconds" => options with { Round = Seconds(name, value) },
                "--load-seconds" => options with { LoadTime = Seconds(name, value) },
                _ => throw new ArgumentException($"Unknown option {name}."),
            };
            if (name is not ("--page" or "--readme" or "--against"))
            {
                options = options with { Tuning = $"{options.Tuning} {name} {value}" };
            }
        }

        return options;
    }

    /// <summary>Returns the rows that <c>--rows</c> names, or all rows without that option.</summary>
    /// <exception cref="ArgumentException">A name is unknown.</exception>
    internal IReadOnlyList<T> Choose<T>(IReadOnlyList<T> rows, Func<T, string> keyOf)
    {
        if (Rows.Except(rows.Select(keyOf)).FirstOrDefault() is { } unknown)
        {
            throw new ArgumentException($"Unknown row '{unknown}'. Available rows: {string.Join(", ", rows.Select(keyOf).Distinct())}.");
        }

        return [.. rows.Where(row => Rows.Count == 0 || Rows.Contains(keyOf(row)))];
    }

    private static string[] KnownSystems(string[] names) =>
        names.Except(QueuesSection.Systems).FirstOrDefault() is { } unknown
            ? throw new ArgumentException($"Unknown system '{unknown}'. Available systems: {string.Join(", ", QueuesSection.Systems)}.")
            : [.. names.Distinct()];

    private static string ExistingFile(string path) =>
        File.Exists(path) ? Path.GetFullPath(path) : throw new ArgumentException($"File not found: {path}");

    private static int Count(string option, string value) =>
        int.TryParse(value, CultureInfo.InvariantCulture, out int number) && number > 0
            ? number
            : throw new ArgumentException($"{option} must be a whole number greater than 0, but is '{value}'.");

    private static TimeSpan Seconds(string option, string value) =>
        double.TryParse(value, CultureInfo.InvariantCulture, out double number) && number > 0
            ? TimeSpan.FromSeconds(number)
            : throw new ArgumentException($"{option} must be a number greater than 0, but is '{value}'.");
}
