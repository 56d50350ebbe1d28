using LockService.Testing;
using LockService.Verification.Tests.Faults.Controls;
using Xunit;

namespace LockService.Verification.Tests.Simulation;

/// <summary>
/// Checks that the simulation detects mutants, which are builds of the service with one safeguard removed. One mutant always runs. Set
/// <c>LOCKSERVICE_SIMULATION_CONTROLS</c> to 1 for all of them, or to a comma-separated list of names.
/// </summary>
public sealed class ControlTests(ITestOutputHelper output)
{
    /// <summary>The number of operations within which a mutant must be detected.</summary>
    private const string Operations = "200000";

    private const string Usual = "exclusive-grant-despite-readers";

    [Fact]
    public void Edits_of_every_mutant_still_apply_to_the_current_sources() =>
        Assert.All(Own.Select(control => control.Mutant), mutant =>
            Assert.All(mutant.Apply(Read), change => Assert.NotEqual(Read(change.Key), change.Value))
        );

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Simulation_detects_every_selected_mutant()
    {
        Assert.NotEmpty(Wanted());

        var missed = new List<string>();
        using var build = new MutantBuild(Simulator.Present.Assembly);
        foreach ((Mutant mutant, string? workload) in Wanted())
        {
            var simulator = new Simulator(await build.BuildAsync(mutant));
            if (!await IsFoundAsync(mutant, workload, simulator))
            {
                missed.Add(mutant.Name);
            }
        }

        Assert.Empty(missed);
    }

    private async Task<bool> IsFoundAsync(Mutant mutant, string? workload, Simulator simulator)
    {
        string[] arguments = ["--operations", Operations, "--first", "1", "--until", "violation"];
        (int exitCode, string printed) = await simulator.RunAsync(workload is null ? arguments : [.. arguments, "--workload", workload]);
        string[] found = [.. printed.Split('\n').Where(line => line.StartsWith("seed ", StringComparison.Ordinal))];
        output.WriteLine($"{mutant.Name}: {(found.Length == 0 ? "nothing" : found[0])}");
        string report = Repository.File("artifacts/test-results/simulation-controls.txt");
        Directory.CreateDirectory(Path.GetDirectoryName(report)!);
        await File.AppendAllTextAsync(report, $"{mutant.Name}\n{string.Join('\n', found.Take(3))}\n{printed.Split('\n')[^3]}\n");
        if (exitCode == 0 || found.Length == 0)
        {
            return false;
        }

        // A violation proves nothing about the mutant if the unchanged service fails on the same seed.
        string[] sameSeed = ["--operations", "1", "--first", found[0].Split(' ', ':')[1]];
        (exitCode, printed) = await Simulator.Present.RunAsync(workload is null ? sameSeed : [.. sameSeed, "--workload", workload]);
        Assert.True(exitCode == 0, $"The unchanged service fails on the seed that detected {mutant.Name}:\n{printed}");
        return true;
    }

    /// <summary>The mutants that only the simulation uses, each with the workload that exposes it, or null for any workload.</summary>
    private static IEnumerable<(Mutant Mutant, string? Workload)> Own =>
        [.. RareMutants.All, .. CombinationMutants.All, .. DocumentMutants.All, .. QueueMutants.All, .. BackgroundMutants.All];

    private static IEnumerable<(Mutant Mutant, string? Workload)> Wanted()
    {
        string[] asked = (Environment.GetEnvironmentVariable("LOCKSERVICE_SIMULATION_CONTROLS") ?? Usual).Split(
            ',',
            StringSplitOptions.RemoveEmptyEntries
        );
        (Mutant Mutant, string? Workload)[] all = [.. Mutants.All.Select(mutant => (mutant, (string?)null)), .. Own];

        // A mutant with a directed test needs a fault that is not simulated, such as a deposed leader. The fault suite detects it.
        return asked is ["1"]
            ? all.Where(control => control.Mutant.DirectedTest is null)
            : asked.Select(name => Assert.Single(all, control => control.Mutant.Name == name));
    }

    private static string Read(string path) => File.ReadAllText(Repository.File(path));
}
