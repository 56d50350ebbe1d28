using System.Globalization;
using LockService.Benchmarks.Reporting;
using LockService.Testing;

namespace LockService.Benchmarks.Servers;

/// <summary>New instances with an empty root znode, on an ensemble with <see cref="Ensembles.LargeHeapGiB"/>.</summary>
internal sealed class Instances(ServiceProcess[] processes) : IAsyncDisposable
{
    /// <summary><c>/proc</c> reports CPU time in USER_HZ ticks, which are 10 ms regardless of the kernel's timer frequency.</summary>
    private const double TicksPerSecond = 100;

    private static readonly string[] s_settings = [Ensembles.LargeHeapSetting];

    /// <summary>The name and settings for the report.</summary>
    internal static string Description => Report.DescribeService(s_settings);

    internal IReadOnlyList<Uri> Addresses { get; } = [.. processes.Select(process => process.Address)];

    /// <summary>Starts the instances at the same time, and waits until all are ready.</summary>
    /// <param name="ensemble">The ensemble.</param>
    /// <param name="executable">The path of the service's executable.</param>
    /// <param name="count">The number of instances.</param>
    /// <param name="wrapper">A command that replaces itself with the executable, or nothing.</param>
    internal static async Task<Instances> StartAsync(ZooKeeperEnsemble ensemble, string executable, int count, params string[] wrapper)
    {
        string[] settings = [$"--LockService:Root=/run-{Random.Shared.Next():x8}", .. s_settings];
        ServiceProcess[] processes = await Task.WhenAll(
            Enumerable.Range(0, count).Select(_ => ServiceProcess.StartAsync(executable, ensemble.ConnectString, wrapper, settings))
        );
        await Task.WhenAll(processes.Select(process => process.ReadyAsync()));
        return new Instances(processes);
    }

    /// <summary>The CPU time (user and system) of all instances together so far.</summary>
    internal TimeSpan CpuTime() => TimeSpan.FromSeconds(processes.Sum(CpuTicks) / TicksPerSecond);

    /// <summary>The resident memory of the largest instance.</summary>
    internal double ResidentMiB() => processes.Max(ResidentKiB) / 1024.0;

    public async ValueTask DisposeAsync() => await Task.WhenAll(processes.Select(process => process.DisposeAsync().AsTask()));

    private static long ResidentKiB(ServiceProcess process)
    {
        string line = File.ReadLines($"/proc/{process.ProcessId}/status")
            .First(line => line.StartsWith("VmRSS:", StringComparison.Ordinal));
        return long.Parse(line["VmRSS:".Length..^"kB".Length], CultureInfo.InvariantCulture);
    }

    private static long CpuTicks(ServiceProcess process)
    {
        // Field 2, the process name, is in parentheses and may contain spaces. Fields 14 and 15 are utime and stime.
        string stat = File.ReadAllText($"/proc/{process.ProcessId}/stat");
        string[] fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
        return long.Parse(fields[11], CultureInfo.InvariantCulture) + long.Parse(fields[12], CultureInfo.InvariantCulture);
    }
}
