using System.Globalization;
using LockService.Testing;
using Xunit;
using Xunit.Abstractions;

namespace LockService.Client.Tests.Faults;

/// <summary>
/// Runs in which the service is frozen, killed or cut off, and <c>lockctl</c> is frozen or killed, while two jobs want one lock. <c>LOCKSERVICE_JOB_RUNS</c> says how many:
/// 20 unless said otherwise, 1,000 with <c>LOCKSERVICE_LONG=1</c>. <c>LOCKSERVICE_SEED</c> repeats the choices of an earlier run.
/// </summary>
public sealed class ContestedLockTests(ITestOutputHelper output) : IAsyncLifetime
{
    private readonly BrittleService _service = new();
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockctl-runs-");

    public Task InitializeAsync() => _service.InitializeAsync();

    public async Task DisposeAsync()
    {
        await _service.DisposeAsync();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Nobodys_job_works_while_another_has_the_lock()
    {
        int runs = Setting("LOCKSERVICE_JOB_RUNS") ?? (Setting("LOCKSERVICE_LONG") == 1 ? 1_000 : 20);
        int seed = Seeds.Draw(output.WriteLine);
        var random = new Random(seed);
        var report = new RunReport(seed);
        // So many share what happens to the service.
        int together = Math.Clamp(runs / 40, 10, 25);
        for (int done = 0; done < runs; done += together)
        {
            await RunAsync(done, Math.Min(together, runs - done), random, report);
        }

        await report.WriteAsync(Repository.File("artifacts/test-results/lockctl.txt"));
        Assert.True(report.Findings.Count == 0, report.ToString());
    }

    [Fact]
    public async Task A_job_without_command_and_guardian_is_found()
    {
        await using var run = new ContestedLock(_service.Address, "control", Path.Combine(_directory.FullName, "control"));
        await run.StartFirstAsync(seconds: 12, isStubborn: false);
        run.StartSecond();

        // Both are frozen: this is what the guardian is there for.
        await run.FreezeGuardianAsync();
        await run.DisturbAsync("STOP");
        await run.EndAsync();
        await Eventually.TrueAsync("the first job works on", () => run.Beats.Overlap is not null);
    }

    [Fact]
    public void Jobs_that_take_turns_are_an_overlap() => Assert.NotNull(new Beats(["first 1.00", "second 1.02", "first 1.02"]).Overlap);

    [Fact]
    public void Jobs_that_follow_each_other_are_none() =>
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

    /// <summary>Does something to the service, or to the way there, for longer than a lease lasts.</summary>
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
