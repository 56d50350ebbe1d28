using System.Diagnostics;
using LockService.Testing;

namespace LockService.Simulation.Tests;

/// <summary>The simulation's program.</summary>
/// <param name="folder">Where it is.</param>
internal sealed class Simulator(string folder)
{
    internal const string Assembly = "LockService.Simulation.dll";

    /// <summary>The one that was built from this repository.</summary>
    internal static Simulator Present { get; } = new(Repository.File("artifacts/bin/LockService.Simulation/release"));

    internal string Folder => folder;

    /// <summary>Runs it to its end.</summary>
    /// <returns>The exit code, and all that it printed.</returns>
    internal async Task<(int ExitCode, string Printed)> RunAsync(params string[] arguments)
    {
        using Process process = Process.Start(
            new ProcessStartInfo("dotnet", [Path.Combine(folder, Assembly), .. arguments]) { RedirectStandardOutput = true }
        )!;
        string printed = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return (process.ExitCode, printed);
    }
}
