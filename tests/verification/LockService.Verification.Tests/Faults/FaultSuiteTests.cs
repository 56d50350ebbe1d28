using System.Globalization;
using LockService.Testing;
using LockService.Verification.Tests.Faults.Nemeses;
using LockService.Verification.Tests.Faults.Reports;
using LockService.Verification.Tests.Faults.Workloads;
using Xunit;

namespace LockService.Verification.Tests.Faults;

/// <summary>Runs the fault suite. By default it is a short run with a fixed seed and without the longest faults.</summary>
/// <remarks>
/// <c>LOCKSERVICE_FAULT_MINUTES</c> selects a long run with that many minutes of faults. <c>LOCKSERVICE_FAULT_OPERATIONS</c> ends the
/// faults early after that many operations. <c>LOCKSERVICE_SEED</c> repeats the choices of an earlier run.
/// <c>LOCKSERVICE_FAULT_UPGRADE_FROM</c> names the executable of an older build, for a rolling upgrade and a rollback during the faults.
/// </remarks>
public sealed class FaultSuiteTests(ITestOutputHelper output)
{
    private const int ShortSeed = 20_261;
    private const int Kills = 100;
    private static readonly TimeSpan s_short = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_calm = TimeSpan.FromSeconds(60);

    /// <summary>A run with at least this much time of faults must include every fault that is not left to chance.</summary>
    private static readonly TimeSpan s_complete = TimeSpan.FromMinutes(8);

    /// <summary>The time limit of the kill test. It is enough for <see cref="Kills"/> instance kills on a slow machine.</summary>
    private static readonly TimeSpan s_untilKilled = TimeSpan.FromMinutes(20);

    /// <summary>
    /// The warm-up of a long run. JIT compilation in the three servers and three instances keeps two cores busy for about this long.
    /// </summary>
    private static readonly TimeSpan s_warmUp = TimeSpan.FromMinutes(3);

    /// <summary>
    /// The stores to test. The embedded store is included only in long runs, because <c>LockService.EmbeddedStore.Tests</c> already tests
    /// its crash recovery in every ordinary test run. <c>LOCKSERVICE_FAULT_STORE</c> selects one of them.
    /// </summary>
    public static TheoryData<string> Stores =>
        Environment.GetEnvironmentVariable("LOCKSERVICE_FAULT_STORE") is { Length: > 0 } store ? [store]
        : Number("LOCKSERVICE_FAULT_MINUTES") is null ? ["zookeeper"]
        : ["zookeeper", "embedded"];

    [Theory]
    [Trait("Category", "Integration")]
    [MemberData(nameof(Stores))]
    public async Task Guarantees_hold_under_random_faults(string store)
    {
        bool isEmbedded = store == "embedded";
        double? minutes = Number("LOCKSERVICE_FAULT_MINUTES");
        string? upgradeFrom = Environment.GetEnvironmentVariable("LOCKSERVICE_FAULT_UPGRADE_FROM");

        // An upgrade replaces the warmed-up processes, and faults that last for minutes would delay its steps until the run is over.
        bool isLong = minutes is not null && upgradeFrom is null;
        var options = new FaultRunOptions
        {
            Duration = minutes is { } given ? TimeSpan.FromMinutes(given) : s_short,
            Seed = Seeds.Draw(output.WriteLine, minutes is null ? ShortSeed : null),
            Operations = Number("LOCKSERVICE_FAULT_OPERATIONS") is { } operations ? (long)operations : long.MaxValue,
            UpgradeFrom = upgradeFrom,
            IsEmbedded = isEmbedded,
            Nemeses =
                isEmbedded ? NemesisSet.Embedded()
                : isLong ? NemesisSet.Long()
                : NemesisSet.Short(),
        };
        options = isLong ? options with { WarmUp = s_warmUp, Calm = s_calm } : options;
        if (isLong && !isEmbedded)
        {
            options = options with { Opening = NemesisSet.Opening(), Workloads = WorkloadSet.Long };
        }

        FaultReport report = await RunAsync(options, isEmbedded ? "faults-embedded" : "faults");

        Assert.NotEmpty(report.Recoveries);
        if (isLong && !isEmbedded && report.Faulty >= s_complete)
        {
            Assert.Empty(options.Opening.Select(nemesis => nemesis.Kind).Except(report.Recoveries.Select(recovery => recovery.Fault.Kind)));
            Assert.NotEqual(0, Figure(Replicas.Checker, Replicas.FuzzyRestarts));
            Assert.NotEqual(0, Figure(FrozenInstanceWorkload.Checker, FrozenInstanceWorkload.Freezes));
        }

        double Figure(string checker, string name) => report.Reports.Single(check => check.Checker == checker).Figures[name];
    }

    /// <summary>
    /// Runs only the queue workload, and injects only instance kills. The short fault run includes the same workload, but
    /// kills only a few instances.
    /// </summary>
    [Fact]
    [Trait("Category", "Long")]
    public async Task Message_groups_stay_correct_over_100_instance_kills()
    {
        var options = new FaultRunOptions
        {
            Duration = s_untilKilled,
            Kills = Kills,
            Seed = Seeds.Draw(output.WriteLine),
            Nemeses = [(InstanceNemeses.Kill, 1), (InstanceNemeses.KillAll, 1), (InstanceNemeses.CrashLoop, 1)],
            Workloads = WorkloadSet.OfQueues,
        };

        FaultReport report = await RunAsync(options, "kills");

        Assert.InRange(report.Kills, Kills, int.MaxValue);
    }

    private async Task<FaultReport> RunAsync(FaultRunOptions options, string name)
    {
        FaultReport report = await new FaultRun(options).RunAsync();
        output.WriteLine(report.ToString());
        string file = Repository.File($"artifacts/test-results/{name}.txt");
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        await File.WriteAllTextAsync(file, report + "\n");
        Assert.Empty(report.Violations);
        return report;
    }

    private static double? Number(string variable) =>
        double.TryParse(Environment.GetEnvironmentVariable(variable), NumberStyles.Float, CultureInfo.InvariantCulture, out double number)
            ? number
            : null;
}
