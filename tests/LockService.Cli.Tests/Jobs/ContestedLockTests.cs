using System.Globalization;
using LockService.Testing;
using Xunit;

namespace LockService.Cli.Tests.Jobs;

/// <summary>
/// Two jobs compete for one lock while the service is frozen, killed or cut off, and <c>lockctl</c> is frozen or killed.
/// <c>LOCKSERVICE_JOB_RUNS</c> overrides the number of runs, and <c>LOCKSERVICE_SEED</c> repeats the random choices of an earlier run.
/// </summary>
/// <remarks>No other test of this project competes for the CPU, because a guardian has only a tenth of the TTL to kill its job.</remarks>
[Trait("Category", "Integration")]
[Collection(nameof(ContestedLockTests))]
[CollectionDefinition(nameof(ContestedLockTests), DisableParallelization = true)]
public sealed class ContestedLockTests(ITestOutputHelper output) : IAsyncLifetime
{
    private readonly ServiceFixture _service = new() { HasDefaultDeadline = true };
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockctl-runs-");

    public async ValueTask InitializeAsync() => await _service.InitializeAsync();

    public async ValueTask DisposeAsync()
    {
        await _service.DisposeAsync();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public Task No_two_jobs_overlap_in_10_runs() => ContestAsync(runs: 10);

    [Fact]
    [Trait("Category", "Long")]
    public Task No_two_jobs_overlap_in_1000_runs() => ContestAsync(runs: 1_000);

    private async Task ContestAsync(int runs)
    {
        runs = Setting("LOCKSERVICE_JOB_RUNS") ?? runs;
        int seed = Seeds.Draw(output.WriteLine);
        var random = new Random(seed);
        var report = new RunReport(seed);
        // This many trials run at the same time, and share one fault of the service.
        int together = Math.Clamp(runs / 40, 10, 25);
        for (int done = 0; done < runs; done += together)
        {
            await RunAsync(done, Math.Min(together, runs - done), random, report);
        }

        await report.WriteAsync(Repository.File("artifacts/test-results/lockctl.txt"));
        Assert.True(report.Findings.Count == 0, report.ToString());
    }

    [Fact]
    public async Task Overlap_is_detected_if_both_lockctl_and_its_guardian_are_frozen()
    {
        await using var run = new ContestedLock(_service.Address, "control", Path.Combine(_directory.FullName, "control"));
        await run.StartFirstAsync(seconds: 60, isStubborn: false);

        // Negative control: with both lockctl and its guardian frozen, the job must be seen to overlap.
        await run.FreezeGuardianAsync();
        await run.DisturbAsync("STOP");
        run.StartSecond();
        await run.EndAsync();
        await Eventually.TrueAsync("the first job works on", () => run.Beats.Overlap is not null);
    }

    [Fact]
    public void Jobs_that_take_turns_are_an_overlap() => Assert.NotNull(new Beats(["first 1.00", "second 1.02", "first 1.02"]).Overlap);

    [Fact]
    public void Consecutive_jobs_are_not_an_overlap() =>
        Assert.Null(new Beats(["first 1.00", "first 1.02", "second 1.02", "second 1.04"]).Overlap);

    private async Task RunAsync(int first, int count, Random random, RunReport report)
    {
        ContestedLock[] runs =
        [
            .. Enumerable
                .Range(first, count)
                .Select(i => new ContestedLock(_service.Address, $"run:{i}", Path.Combine(_directory.FullName, $"{i}"))),
        ];
        try
        {
            await Task.WhenAll(runs.Select(run => run.StartFirstAsync(1 + (random.NextDouble() * 6), random.Next(2) == 0)));
            Array.ForEach(runs, run => run.StartSecond());
            string[] signals = [.. runs.Select(_ => random.GetItems(["", "KILL", "STOP"], 1)[0])];
            string fault = random.GetItems(["nothing", "frozen", "killed", "cut", "stalled"], 1)[0];
            await Task.WhenAll([
                DisturbAsync(fault, random.NextDouble()),
                .. runs.Zip(signals).Where(pair => pair.Second.Length > 0).Select(pair => pair.First.DisturbAsync(pair.Second)),
            ]);
            foreach ((ContestedLock run, string signal) in runs.Zip(signals))
            {
                report.Add($"service {fault}, lockctl {(signal.Length > 0 ? signal : "left alone")}", await run.EndAsync(), run.Beats);
            }
        }
        finally
        {
            await Task.WhenAll(runs.Select(run => run.DisposeAsync().AsTask()));
        }
    }

    /// <summary>Injects a fault into the service or the network, for longer than the TTL.</summary>
    private async Task DisturbAsync(string fault, double share)
    {
        TimeSpan time = TimeSpan.FromSeconds(ContestedLock.TtlSeconds * (1.1 + share));
        switch (fault)
        {
            case "frozen":
                await _service.Process.FreezeAsync();
                await Task.Delay(time, TimeProvider.System);
                await _service.Process.ThawAsync();
                break;
            case "killed":
                await _service.RestartAsync();
                break;
            case "cut":
                _service.Link.Cut();
                break;
            case "stalled":
                _service.Link.Stall();
                await Task.Delay(time, TimeProvider.System);
                _service.Link.Resume();
                break;
        }
    }

    private static int? Setting(string name) =>
        int.TryParse(Environment.GetEnvironmentVariable(name), NumberStyles.None, CultureInfo.InvariantCulture, out int value)
            ? value
            : null;
}
