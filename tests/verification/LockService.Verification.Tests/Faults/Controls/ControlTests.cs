using LockService.Testing;
using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Reports;
using Xunit;

namespace LockService.Verification.Tests.Faults.Controls;

/// <summary>
/// Checks that the fault suite detects mutants, which are builds of the service with one safeguard removed. One mutant runs by default. Set
/// <c>LOCKSERVICE_FAULT_CONTROLS</c> to 1 for all of them, or to a comma-separated list of names.
/// </summary>
public sealed class ControlTests(ITestOutputHelper output)
{
    private const int Seed = 1;

    /// <summary>
    /// The mutant that runs by default. It returns a wrong fencing token with every grant, so it is detected immediately.
    /// </summary>
    private const string Usual = "fencing-token-off-by-one";

    /// <summary>
    /// How long each successive run injects faults. The next, longer run starts only if the mutant has not been detected.
    /// </summary>
    private static readonly TimeSpan[] s_durations = [TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(30), TimeSpan.FromSeconds(120)];

    [Fact]
    public void Edits_of_every_mutant_still_apply_to_the_current_sources()
    {
        Assert.All(Mutants.All, mutant => Assert.All(mutant.Apply(Read), change => Assert.NotEqual(Read(change.Key), change.Value)));
        Assert.Distinct(Mutants.All.Select(mutant => mutant.Name));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Fault_suite_detects_every_selected_mutant()
    {
        Assert.NotEmpty(Wanted());
        var missed = new List<string>();
        using var build = new MutantBuild(ServiceProcess.JitExecutable);
        foreach (Mutant mutant in Wanted())
        {
            string executable = await build.BuildAsync(mutant);
            if (!await IsFoundAsync(mutant, executable))
            {
                missed.Add($"{mutant.Name}: {mutant.Checker}");
            }
        }

        Assert.Empty(missed);
    }

    private async Task<bool> IsFoundAsync(Mutant mutant, string executable)
    {
        if (mutant.DirectedTest is { } test)
        {
            IReadOnlyList<string> violations = await test(executable);
            string? first = violations.FirstOrDefault(violation => violation.Contains(mutant.Checker, StringComparison.Ordinal));
            await TellAsync($"{mutant.Name}: {violations.Count} violations in its directed test\n  {first}");
            return first is not null;
        }

        for (int run = 0; run < s_durations.Length; run++)
        {
            var options = new FaultRunOptions
            {
                Executable = executable,
                Duration = s_durations[run],
                Seed = Seed + run,
                Nemeses = mutant.Nemeses,
            };
            FaultReport report = await new FaultRun(options).RunAsync();
            CheckReport[] found = [.. report.Reports.Where(check => check.Violations.Count > 0)];
            string summary =
                found.Length == 0 ? "nothing" : string.Join(", ", found.Select(check => $"{check.Checker} {check.Violations.Count}"));
            await TellAsync($"{mutant.Name}: {summary} within {s_durations[run].TotalSeconds} s of faults");
            CheckReport? expected = Array.Find(found, check => check.Checker.StartsWith(mutant.Checker, StringComparison.Ordinal));
            if (expected is not null)
            {
                await TellAsync($"  {expected.Violations[0]}");
                return true;
            }
        }

        return false;
    }

    private async Task TellAsync(string line)
    {
        output.WriteLine(line);
        string file = Repository.File("artifacts/test-results/controls.txt");
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        await File.AppendAllTextAsync(file, line + "\n");
    }

    private static IEnumerable<Mutant> Wanted()
    {
        string[] asked = (Environment.GetEnvironmentVariable("LOCKSERVICE_FAULT_CONTROLS") ?? Usual).Split(
            ',',
            StringSplitOptions.RemoveEmptyEntries
        );
        string[] unknown = [.. asked.Except(Mutants.All.Select(mutant => mutant.Name)).Except(["1"])];
        return unknown.Length > 0
            ? throw new InvalidOperationException($"Unknown mutants: {string.Join(", ", unknown)}.")
            : Mutants.All.Where(mutant => asked.Contains("1") || asked.Contains(mutant.Name));
    }

    private static string Read(string path) => File.ReadAllText(Repository.File(path));
}
