using Xunit;

namespace LockService.Verification.Tests.Simulation;

public sealed class SimulationTests
{
    /// <summary>Uses one worker, because each worker spends most of a short run on JIT compilation.</summary>
    [Fact]
    public Task Short_simulation_finds_no_violation() => SimulateAsync("--operations", "3000", "--workers", "1");

    [Fact]
    [Trait("Category", "Long")]
    public Task Simulation_of_200000_operations_finds_no_violation() => SimulateAsync("--operations", "200000");

    [Fact]
    public async Task The_same_seed_gives_the_same_history_in_another_process()
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("lockservice-simulation-");
        try
        {
            string[] journals = [Path.Combine(folder.FullName, "one"), Path.Combine(folder.FullName, "other")];
            foreach (string journal in journals)
            {
                await Simulator.Present.RunAsync("--seed", "16", "--journal", journal);
            }

            string[] text = await Task.WhenAll(journals.Select(journal => File.ReadAllTextAsync(journal)));
            Assert.True(text[0].Length > 100_000, $"The journal has only {text[0].Length} characters.");
            Assert.Equal(text[0], text[1]);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <summary>Runs the simulation and asserts that it finds no violation. The failure message names each seed that caused one.</summary>
    private static async Task SimulateAsync(params string[] arguments)
    {
        (int exitCode, string printed) = await Simulator.Present.RunAsync(["--first", "1", .. arguments]);

        Assert.True(exitCode == 0, printed);
    }
}
