using System.Globalization;
using LockService.FaultTests.Nemeses;
using LockService.FaultTests.Reports;
using LockService.FaultTests.Workloads;
using LockService.Testing;
using Xunit;
using Xunit.Abstractions;

namespace LockService.FaultTests;

/// <summary>
/// The suite. <c>LOCKSERVICE_FAULT_MINUTES</c> is how long faults strike; without it a short run with the same seed every time, without the faults
/// that last longest. <c>LOCKSERVICE_FAULT_OPERATIONS</c> ends them after so many operations, if that is sooner. <c>LOCKSERVICE_SEED</c> repeats a run's choices.
/// </summary>
public sealed class FaultSuiteTests(ITestOutputHelper output)
{
    private const int ShortSeed = 20_261;
    private const int Kills = 100;
    private static readonly TimeSpan s_short = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_calm = TimeSpan.FromSeconds(60);

    /// <summary>More than a slow machine needs for so many kills.</summary>
    private static readonly TimeSpan s_untilKilled = TimeSpan.FromMinutes(20);

    /// <summary>Until the six processes have compiled what they run often, which keeps two cores busy for so long.</summary>
    private static readonly TimeSpan s_warmUp = TimeSpan.FromMinutes(3);

    /// <summary>The embedded store is for long runs. In short ones the tests of its own project kill it.</summary>
    public static TheoryData<string> Stores => Number("LOCKSERVICE_FAULT_MINUTES") is null ? ["zookeeper"] : ["zookeeper", "embedded"];

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task No_promise_is_broken_whatever_breaks(string store)
    {
        bool isEmbedded = store == "embedded";
        double? minutes = Number("LOCKSERVICE_FAULT_MINUTES");
        var options = new FaultRunOptions
        {
            Duration = minutes is { } given ? TimeSpan.FromMinutes(given) : s_short,
            Seed = Seeds.Draw(output.WriteLine, minutes is null ? ShortSeed : null),
            Operations = Number("LOCKSERVICE_FAULT_OPERATIONS") is { } operations ? (long)operations : long.MaxValue,
            IsEmbedded = isEmbedded,
            Nemeses =
                isEmbedded ? NemesisSet.Embedded()
                : minutes is null ? NemesisSet.Short()
                : NemesisSet.Long(),
        };
        options = minutes is null ? options : options with { WarmUp = s_warmUp, Calm = s_calm };

        FaultReport report = await RunAsync(options, isEmbedded ? "faults-embedded" : "faults");

        Assert.NotEmpty(report.Recoveries);
    }

    /// <summary>Only in long runs. The short one has the same clients, and some kills.</summary>
    [Fact]
    public async Task Each_time_has_one_message_and_each_group_its_order_over_a_hundred_kills()
    {
        if (Number("LOCKSERVICE_FAULT_MINUTES") is not null)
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
