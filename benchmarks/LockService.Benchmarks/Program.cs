using LockService.Benchmarks;
using LockService.Benchmarks.Crowds;
using LockService.Benchmarks.Deployed;
using LockService.Benchmarks.Failover;
using LockService.Benchmarks.Reporting;
using LockService.Benchmarks.Sections;
using LockService.Benchmarks.Servers;
using LockService.Testing;

long start = TimeProvider.System.GetTimestamp();
string command = args.FirstOrDefault() ?? "";
BenchmarkOptions options;
ThroughputSection? throughput;
LatencySection? latency;
SizeSection? size;
Func<Task>? standalone;
try
{
    options = BenchmarkOptions.Parse([.. args.Skip(1)]);
    standalone = command switch
    {
        "deployed" => new DeployedSection(options).RunAsync,
        "failover" => new FailoverSection(options).RunAsync,
        "waiters" => new WaitersSection(options).RunAsync,
        "surge" => () => SurgeSection.RunAsync(options),
        "sustained" => () => SustainedSection.RunAsync(options),
        "all" or "peers" or "latency" or "size" or "endurance" or "report" => null,
        _ => throw new ArgumentException($"Unknown command '{command}'."),
    };
    if (options.Against is not null && (command is not ("peers" or "deployed" or "waiters" or "surge") || options.Page is not null))
    {
        throw new ArgumentException("--against works only with the peers, deployed, waiters and surge commands, and without --page.");
    }

    TimeSpan limit = options.TotalTime ?? (command == "all" ? TimeSpan.FromMinutes(24) : TimeSpan.FromDays(1));
    throughput = command is "all" or "peers" ? new ThroughputSection(options) : null;
    latency = command is "all" or "latency" ? new LatencySection(options) : null;
    size = command is "all" or "size" ? new SizeSection(options, () => limit - TimeProvider.System.GetElapsedTime(start)) : null;
}
catch (ArgumentException e)
{
    Console.Error.WriteLine($"{e.Message}\n\n{BenchmarkOptions.Usage}");
    return 2;
}

if (standalone is not null)
{
    await standalone();
    return 0;
}

foreach (StoreKind kind in options.Stores)
{
    // Both sections use the same servers, so that these warm up only once.
    await using var site = new Site(kind, options, ServiceProcess.Executable);
    await (throughput?.RunAsync(site) ?? Task.CompletedTask);
    await (latency?.RunAsync(site) ?? Task.CompletedTask);
}

await (size?.RunAsync() ?? Task.CompletedTask);
if (command == "endurance")
{
    await EnduranceSection.RunAsync(options);
}

Report.Write(options);
return Environment.ExitCode;
