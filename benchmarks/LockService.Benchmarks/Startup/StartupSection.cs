using LockService.Benchmarks.Load;
using LockService.Benchmarks.Observers;
using LockService.Benchmarks.Reporting;
using LockService.Benchmarks.Servers;
using LockService.Testing;

namespace LockService.Benchmarks.Startup;

/// <summary>
/// Measures how soon new instances reach full speed, how much CPU time and memory they use, and how one copes with a low CPU limit.
/// </summary>
/// <remarks>
/// ZooKeeper's JIT compilers are busy for minutes, and again when instances start. On two cores they then take about as much CPU
/// time as the instances, so a rate depends on when it is measured. New instances therefore alternate with warm ones on the same ensemble.
/// </remarks>
internal sealed class StartupSection(BenchmarkOptions options, ZooKeeperEnsemble ensemble)
{
    private const int Clients = 64;
    private const int ThrottledWorkers = 2000;
    private const int ThrottledHolders = 50;

    private static readonly TimeSpan s_firstSeconds = TimeSpan.FromSeconds(6);

    private readonly TimeSpan _loadTime = options.LoadTime ?? TimeSpan.FromMinutes(1);

    /// <summary>The length of the measurements of CPU time: 10 s by default.</summary>
    private TimeSpan Window => _loadTime / 6;

    internal async Task RunAsync(TimeSpan warmUp)
    {
        Build[] builds = [.. options.Builds.Select(build => new Build(build.Name, build.Executable))];
        foreach (Build build in builds)
        {
            await MeasureStartsAsync(build, warmUp / builds.Length);
        }

        await Task.WhenAll(builds.Select(MeasureIdleAsync));
        for (int round = 0; round < options.Rounds; round++)
        {
            foreach (Build build in builds)
            {
                await MeasureThrottledAsync(build);
            }
        }

        Table start = Tabulate("Two new instances", builds, build => build.Start);
        Table throttled = Tabulate("One new instance with a quarter of a CPU", builds, build => build.Throttled);
        Report.Write(options, "startup", $"{await ensemble.DescribeAsync()}, {Instances.Description}", start, throttled);
    }

    /// <summary>Gives each build a column.</summary>
    private static Table Tabulate(string title, Build[] builds, Func<Build, List<Figure>> figuresOf)
    {
        string Cell(Build build, string row) =>
            Table.Median(figuresOf(build).Where(figure => figure.Row == row).Select(figure => figure.Value));

        IEnumerable<string> rows = figuresOf(builds[0]).Select(figure => figure.Row).Distinct();
        return new Table(
            [title, .. builds.Select(build => build.Name)],
            [.. rows.Select(string[] (row) => [row, .. builds.Select(build => Cell(build, row))])]
        );
    }

    /// <summary>Each crowd has new locks, because the previous crowd has left some of its locks held.</summary>
    private static Crowd NewCrowd(Instances instances, int clients)
    {
        string prefix = $"{Random.Shared.Next():x8}";
        var crowd = new Crowd(instances.Addresses);
        crowd.Add(Enumerable.Range(0, clients).Select(client => new LockCycle($"{prefix}-{client}")));
        return crowd;
    }

    private static async Task<CrowdFigures> RunCrowdAsync(Instances instances, TimeSpan duration)
    {
        using Crowd crowd = NewCrowd(instances, Clients);
        return await crowd.RunAsync(duration);
    }

    private static string Rate(CrowdFigures figures)
    {
        long failed = figures.Rejections + figures.Failures;
        return Table.Number(figures.PerSecond) + (failed > 0 ? $" ({failed:N0} failed)" : "");
    }

    private async Task MeasureStartsAsync(Build build, TimeSpan warmUp)
    {
        await using Instances warm = await Instances.StartAsync(ensemble, build.Executable, count: 2);
        await RunCrowdAsync(warm, warmUp + _loadTime);
        for (int round = 0; round < options.Rounds; round++)
        {
            await MeasureNewInstancesAsync(build);
            build.Start.Add(new("The same for two warm instances, right afterwards", Rate(await RunCrowdAsync(warm, s_firstSeconds))));
        }

        TimeSpan cpuBefore = warm.CpuTime();
        CrowdFigures fullSpeed = await RunCrowdAsync(warm, Window);
        TimeSpan cpu = warm.CpuTime() - cpuBefore;
        build.Start.Add(new("CPU time of an instance per lock cycle (ms)", Table.Number(cpu.TotalMilliseconds / fullSpeed.Cycles)));
        build.Start.Add(new("Resident memory of an instance under load (MiB)", Table.Number(warm.ResidentMiB())));
    }

    private async Task MeasureNewInstancesAsync(Build build)
    {
        long start = TimeProvider.System.GetTimestamp();
        await using Instances instances = await Instances.StartAsync(ensemble, build.Executable, count: 2);
        build.Start.Add(new("Time until both are ready (s)", Table.Number(TimeProvider.System.GetElapsedTime(start).TotalSeconds)));
        CrowdFigures first = await RunCrowdAsync(instances, s_firstSeconds);
        build.Start.Add(new($"Lock cycles per second in the first {s_firstSeconds.TotalSeconds} s", Rate(first)));
    }

    private async Task MeasureIdleAsync(Build build)
    {
        await using Instances instances = await Instances.StartAsync(ensemble, build.Executable, count: 2);

        // Let the work of starting end first.
        await Task.Delay(Window / 2, TimeProvider.System);
        TimeSpan cpuBefore = instances.CpuTime();
        await Task.Delay(Window, TimeProvider.System);
        double percent = 100 * ((instances.CpuTime() - cpuBefore) / Window) / instances.Addresses.Count;
        build.Start.Add(new("Resident memory of an idle instance (MiB)", Table.Number(instances.ResidentMiB())));
        build.Start.Add(new("CPU use of an idle instance (% of a core)", Table.Number(percent)));
    }

    private async Task MeasureThrottledAsync(Build build)
    {
        using var quota = new CpuQuota(cpus: 0.25);
        await using Instances instance = await Instances.StartAsync(ensemble, build.Executable, count: 1, quota.Wrapper);
        using Crowd crowd = NewCrowd(instance, ThrottledWorkers);
        using Observer observer = await Observer.StartAsync(new(instance.Addresses, IsEtcd: false, ThrottledHolders, Probe.Liveness));
        CrowdFigures load = await crowd.RunAsync(_loadTime);
        Observations seen = await observer.StopAsync(crowd);
        build.Throttled.AddRange([
            new($"Lock cycles of {ThrottledWorkers:N0} workers in {_loadTime.TotalSeconds} s", $"{load.Cycles:N0}"),
            new($"Leases lost, of {ThrottledHolders}", $"{seen.LostLeases}"),
            new("Slowest renewal (s)", Table.Number(seen.SlowestRenewal.TotalSeconds)),
            new("Failed liveness probes", $"{seen.FailedProbes}"),
            new("Kills by the liveness probe", $"{seen.ThresholdsReached}"),
        ]);
    }

    /// <summary>A build, and its figures for the two tables.</summary>
    private sealed record Build(string Name, string Executable)
    {
        internal List<Figure> Start { get; } = [];

        internal List<Figure> Throttled { get; } = [];
    }

    private sealed record Figure(string Row, string Value);
}
