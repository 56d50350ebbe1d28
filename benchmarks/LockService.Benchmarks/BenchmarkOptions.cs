using System.Globalization;

namespace LockService.Benchmarks;

/// <summary>The command-line options. <see cref="Usage"/> describes each one and gives its default.</summary>
internal sealed record BenchmarkOptions
{
    internal const string Usage = """
        Usage: dotnet run -c Release --project benchmarks/LockService.Benchmarks -- COMMAND [OPTION VALUE]...

        Commands:
          all         peers, latency and size, in at most 25 minutes
          deployed    Three instances with idempotency keys and network delays, beside etcd and PostgreSQL
          failover    How long clients are stopped while an instance or a server is frozen, slow or cut off, beside etcd
          peers       Throughput beside etcd, Consul, Curator and Redis, or beside another version (--against)
          latency     Latency at fixed arrival rates, beside etcd
          size        Cost against the number of locks, counters and messages
          endurance   Whether memory, znodes and disk use level off under mixed work with ever-new names
          waiters     Handovers per second and disk space per handover against the number of waiters, beside etcd
          surge       Whether holders keep their leases when 8,000 clients arrive at new instances, beside etcd
          sustained   Whether throughput, memory and znodes level off under keyed lock cycles at full speed
          report      Measures nothing; prints the saved results, and writes them to --page

        Options:
          --results DIR          Where each section saves its raw results (artifacts/benchmarks)
          --page FILE            The Markdown page whose tables and charts are rewritten (none)
          --rows A,B             Only these rows of a single section. An unknown name prints the list (all rows)
          --stores A,B           embedded (single node), zookeeper (three servers), or both (both)
          --against EXECUTABLE   peers: compare with this build instead of other systems. deployed, waiters, surge: add it (none)
          --systems A,B          waiters, surge: service, etcd, or both (both)
          --load-seconds S       waiters: the length of a row (10). surge: the length of the surge (30)
          --instances N          peers, latency: the number of service instances on ZooKeeper (1)
          --warm-up S            deployed, peers, latency, waiters: the first warm-up of a JIT-compiled system, in seconds (35)
          --rounds N             deployed, peers: the number of rounds, of which the median is reported (3)
          --seconds S            deployed, peers: the length of a round (1.2)
          --latency-seconds S    latency: the length of a measurement at 50 % load. At 10 % it is twice as long (4)
          --sizes A,B            size: the numbers of items (10000,100000,1000000)
          --fill-seconds S       size: the time limit for filling a store with locks. Counters and messages get a third (180)
          --idle-seconds S       size: the idle time at the largest number of locks. Other sizes get a sixth (60)
          --minutes M            all: the time after which no measurement starts (24). endurance (30), sustained (10): the length of the run
          --rate N               endurance: requests per second (400)
        """;

    internal string Results { get; private init; } = "artifacts/benchmarks";

    internal string? Page { get; private init; }

    internal IReadOnlyList<string> Rows { get; private init; } = [];

    internal IReadOnlyList<StoreKind> Stores { get; private init; } = [StoreKind.Embedded, StoreKind.ZooKeeper];

    internal string? Against { get; private init; }

    internal IReadOnlyList<string> Systems { get; private init; } = ["service", "etcd"];

    internal TimeSpan? LoadTime { get; private init; }

    internal int Instances { get; private init; } = 1;

    internal TimeSpan WarmUp { get; private init; } = TimeSpan.FromSeconds(35);

    internal int Rounds { get; private init; } = 3;

    internal TimeSpan Round { get; private init; } = TimeSpan.FromSeconds(1.2);

    internal TimeSpan LatencyTime { get; private init; } = TimeSpan.FromSeconds(4);

    internal IReadOnlyList<int> Sizes { get; private init; } = [10_000, 100_000, 1_000_000];

    internal TimeSpan FillTime { get; private init; } = TimeSpan.FromSeconds(180);

    internal TimeSpan IdleTime { get; private init; } = TimeSpan.FromSeconds(60);

    internal TimeSpan? TotalTime { get; private init; }

    internal int Rate { get; private init; } = 400;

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
                "--results" => options with { Results = value },
                "--page" => options with { Page = ExistingFile(value) },
                "--rows" => options with { Rows = value.Split(',') },
                "--stores" => options with { Stores = [.. value.Split(',').Select(ParseStore)] },
                "--against" => options with { Against = ExistingFile(value) },
                "--systems" => options with { Systems = [.. value.Split(',').Select(KnownSystem)] },
                "--load-seconds" => options with { LoadTime = Seconds(name, value) },
                "--instances" => options with { Instances = Count(name, value) },
                "--warm-up" => options with { WarmUp = Seconds(name, value) },
                "--rounds" => options with { Rounds = Count(name, value) },
                "--seconds" => options with { Round = Seconds(name, value) },
                "--latency-seconds" => options with { LatencyTime = Seconds(name, value) },
                "--sizes" => options with { Sizes = [.. value.Split(',').Select(size => Count(name, size)).Order()] },
                "--fill-seconds" => options with { FillTime = Seconds(name, value) },
                "--idle-seconds" => options with { IdleTime = Seconds(name, value) },
                "--minutes" => options with { TotalTime = 60 * Seconds(name, value) },
                "--rate" => options with { Rate = Count(name, value) },
                _ => throw new ArgumentException($"Unknown option {name}."),
            };
        }

        return options;
    }

    /// <summary>Returns the rows that <c>--rows</c> names, or all rows without that option.</summary>
    /// <exception cref="ArgumentException">A name is unknown.</exception>
    internal IReadOnlyList<T> Choose<T>(IReadOnlyList<T> rows, Func<T, string> keyOf)
    {
        if (Rows.Except(rows.Select(keyOf)).FirstOrDefault() is { } unknown)
        {
            throw new ArgumentException($"Unknown row '{unknown}'. Available rows: {string.Join(", ", rows.Select(keyOf))}.");
        }

        return [.. rows.Where(row => Rows.Count == 0 || Rows.Contains(keyOf(row)))];
    }

    private static StoreKind ParseStore(string value) =>
        value switch
        {
            "embedded" => StoreKind.Embedded,
            "zookeeper" => StoreKind.ZooKeeper,
            _ => throw new ArgumentException($"Unknown store '{value}'. Use embedded or zookeeper."),
        };

    private static string KnownSystem(string value) =>
        value is "service" or "etcd" ? value : throw new ArgumentException($"Unknown system '{value}'. Use service or etcd.");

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
