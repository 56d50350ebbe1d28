using System.Diagnostics;

namespace LockService.Verification.Tests.Simulation;

/// <summary>Runs the simulation executable as a child process.</summary>
/// <param name="assembly">The path of its main assembly.</param>
internal sealed class Simulator(string assembly)
{
    /// <summary>The program that the build copies next to these tests.</summary>
    internal static Simulator Present { get; } = new(Path.Combine(AppContext.BaseDirectory, "LockService.Simulation.dll"));

    internal string Assembly => assembly;

    /// <summary>Runs the simulation and waits for it to exit.</summary>
    /// <returns>The exit code and the standard output.</returns>
    internal async Task<(int ExitCode, string Printed)> RunAsync(params string[] arguments)
    {
        using Process process = Process.Start(new ProcessStartInfo("dotnet", [assembly, .. arguments]) { RedirectStandardOutput = true })!;
        string printed = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return (process.ExitCode, printed);
    }
}
