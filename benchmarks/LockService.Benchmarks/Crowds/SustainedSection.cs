using LockService.Benchmarks.Conversations;
using LockService.Benchmarks.Load;
using LockService.Benchmarks.Reporting;
using LockService.Benchmarks.Sections;
using LockService.Testing;

namespace LockService.Benchmarks.Crowds;

/// <summary>
/// Runs keyed lock cycles at full speed for long enough to include what short rounds miss: the deletion of idempotency records,
/// ZooKeeper's snapshots and the growth of its disk.
/// </summary>
internal static class SustainedSection
{
    private const int Samples = 30;

    /// <summary>A figure levels off if its means in the middle third and the last third of the run differ by at most this part.</summary>
    private const double Tolerance = 0.1;

    private static readonly (string Name, Func<Sample, double> Of)[] s_figures =
    [
        ("Lock cycles per second", sample => sample.Load.PerSecond),
        ("Resident memory of an instance (MiB)", sample => sample.ResidentMiB),
        ("Znodes", sample => sample.Znodes),
        ("Disk growth of a server (MiB per second)", sample => sample.DiskGrowth / sample.Load.Seconds / (1 << 20)),
    ];

    internal static async Task RunAsync(BenchmarkOptions options)
    {
        TimeSpan duration = options.TotalTime ?? TimeSpan.FromMinutes(10);
        await using ServiceCluster cluster = await ServiceCluster.StartAsync(ServiceProcess.Executable);
        using var crowd = new Crowd(cluster.Addresses, timeout: TimeSpan.FromSeconds(5));
        crowd.Add(Workloads.OwnLocks());
        List<Sample> samples = [];
        long empty = cluster.DiskBytes()!.Value;
        while (samples.Count < Samples)
        {
            samples.Add(
                new Sample(
                    await crowd.RunAsync(duration / Samples),
                    cluster.Instances.Max(instance => ProcessFigures.MemoryMiB(instance.ProcessId)),
                    await EnduranceSection.CountZnodesAsync(cluster.Server.Port),
                    cluster.DiskBytes()!.Value - empty - samples.Sum(sample => sample.DiskGrowth)
                )
            );
            Console.Error.WriteLine(samples[^1]);
        }

        string[] head = [$"Means over {duration.TotalMinutes:0.#} minutes", "First third", "Middle third", "Last third", "Levels off"];
        string table = Tables.Table(head, s_figures.Select(figure => Describe(figure.Name, samples.Select(figure.Of))));
        long cycles = samples.Sum(sample => sample.Load.Cycles);
        string totals =
            $"The run completed {cycles:N0} cycles, with {samples.Sum(sample => sample.Load.Rejections):N0} rejections and "
            + $"{samples.Sum(sample => sample.Load.Failures):N0} failures. A cycle took "
            + $"{samples.Sum(sample => sample.DiskGrowth) / Math.Max(1, cycles):N0} bytes of each server's disk, snapshots included.";
        Report.Write(options, "sustained", $"{table}\n{totals}\n");
    }

    private static string[] Describe(string name, IEnumerable<double> values)
    {
        double[] means = [.. values.Chunk(Samples / 3).Select(third => third.Average())];
        return
        [
            name,
            .. means.Select(mean => Tables.Number(mean)),
            Math.Abs(means[2] - means[1]) <= Tolerance * means[1] ? "yes" : "**no**",
        ];
    }

    private sealed record Sample(CrowdFigures Load, double ResidentMiB, long Znodes, long DiskGrowth);
}
