using LockService.FaultTests.Controls;
using LockService.Testing;
using Xunit;
using Xunit.Abstractions;

namespace LockService.Simulation.Tests;

/// <summary>
/// The controls: what the simulation finds in services that lack a guard. One mutant is always tried. <c>LOCKSERVICE_SIMULATION_CONTROLS</c> asks for
/// others, with 1 for all of them, or with the names of some.
/// </summary>
public sealed class ControlTests(ITestOutputHelper output)
{
    /// <summary>How many requests clients may make until a mutant is found.</summary>
    private const string Operations = "200000";

    private const string Usual = "granted-beside-readers";

    [Fact]
    public async Task The_simulation_finds_every_guard_that_is_missing()
    {
        Assert.NotEmpty(Wanted());
        Assert.All(Own.Select(one => one.Mutant), mutant =>
            Assert.All(mutant.Apply(Read), change => Assert.NotEqual(Read(change.Key), change.Value))
        );

        var missed = new List<string>();
        using var build = new MutantBuild("src/LockService.Recipes");
        foreach ((Mutant mutant, string? play) in Wanted())
        {
            string recipes = await build.BuildAsync(mutant);
            if (!await IsFoundAsync(mutant, play, recipes))
            {
                missed.Add(mutant.Name);
            }
        }

        Assert.Empty(missed);
    }

    /// <summary>Plays with a copy of the simulation that has the mutant instead of the product's recipes.</summary>
    private async Task<bool> IsFoundAsync(Mutant mutant, string? play, string recipes)
    {
        DirectoryInfo copy = Directory.CreateTempSubdirectory("lockservice-simulation-");
        try
        {
            foreach (string file in Directory.EnumerateFiles(Simulator.Present.Folder))
            {
                File.Copy(file, Path.Combine(copy.FullName, Path.GetFileName(file)));
            }

            File.Copy(recipes, Path.Combine(copy.FullName, Path.GetFileName(recipes)), overwrite: true);
            string[] arguments =
            [
                "--operations",
                Operations,
                "--first",
                "1",
                "--until",
                "violation",
                .. play is null ? (string[])[] : ["--play", play],
            ];
            (int exitCode, string printed) = await new Simulator(copy.FullName).RunAsync(arguments);
            string[] found = [.. printed.Split('\n').Where(line => line.StartsWith("seed ", StringComparison.Ordinal))];
            output.WriteLine($"{mutant.Name}: {(found.Length == 0 ? "nothing" : found[0])}");
            await File.AppendAllTextAsync(
                Repository.File("artifacts/test-results/simulation-controls.txt"),
                $"{mutant.Name}\n{string.Join('\n', found.Take(3))}\n{printed.Split('\n')[^3]}\n"
            );
            return exitCode != 0 && found.Length > 0;
        }
        finally
        {
            copy.Delete(recursive: true);
        }
    }

    /// <summary>The mutants that only the simulation has, and what clients are to do; null for anything.</summary>
    private static IEnumerable<(Mutant Mutant, string? Play)> Own => [.. RareMutants.All, .. DocumentMutants.All];

    private static IEnumerable<(Mutant Mutant, string? Play)> Wanted()
    {
        string[] asked = (Environment.GetEnvironmentVariable("LOCKSERVICE_SIMULATION_CONTROLS") ?? Usual).Split(
            ',',
            StringSplitOptions.RemoveEmptyEntries
        );
        return Mutants
            .All.Select(mutant => (mutant, (string?)null))
            .Concat(Own)
            .Where(one => asked.Contains("1") || asked.Contains(one.Item1.Name));
    }

    private static string Read(string path) => File.ReadAllText(Repository.File(path));
}
