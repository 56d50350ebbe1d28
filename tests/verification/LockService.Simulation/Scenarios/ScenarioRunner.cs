using System.Globalization;
using System.Reflection;
using System.Text.Json;
using LockService.Testing;

namespace LockService.Simulation.Scenarios;

/// <summary>Executes the tests that <see cref="Scenario"/> sends, inside the single-threaded worker process.</summary>
internal static class ScenarioRunner
{
    internal const string Argument = "--scenarios";

    /// <summary>Reads one <see cref="Script"/> per line, runs it, and prints its failure message, which is empty if it passed.</summary>
    /// <param name="path">The path of the test assembly.</param>
    internal static async Task<int> ServeAsync(string path)
    {
        Assembly tests = Assembly.LoadFrom(path);
        while (Console.ReadLine() is { } line)
        {
            Script script = JsonSerializer.Deserialize<Script>(line)!;
            string failure = await RunAsync(script.In(tests));
            if (failure.Length > 0)
            {
                failure += $"\nThe journal is in {await RepeatAsync(script, tests)}";
            }

            Console.WriteLine(JsonSerializer.Serialize(failure));
        }

        return 0;
    }

    /// <summary>Runs a scenario in this process.</summary>
    /// <returns>The failure message, which is empty if the scenario passed.</returns>
    internal static async Task<string> RunAsync(Func<VirtualCluster, Task> scenario, TextWriter? journal = null)
    {
        // Move to the only thread-pool thread.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var cluster = new VirtualCluster(journal);
        Eventually.Clock = cluster.Clock;
        try
        {
            await cluster.RunAsync(scenario);
            return "";
        }
        catch (Exception e)
        {
            return string.Create(CultureInfo.InvariantCulture, $"After {cluster.Now.TotalSeconds:F3} s of virtual time: {e}");
        }
    }

    /// <summary>
    /// Reruns a failed test with tracing (the <see cref="Journal"/>) enabled, and returns the path of the trace. Runs are deterministic, so
    /// the rerun fails in the same way, and tests that pass avoid the cost of tracing.
    /// </summary>
    private static async Task<string> RepeatAsync(Script script, Assembly tests)
    {
        string file = Repository.File($"artifacts/test-results/{script.Test}.txt");
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        using var journal = new StreamWriter(file);
        await journal.WriteLineAsync(await RunAsync(script.In(tests), journal));
        return file;
    }
}
