using System.Diagnostics;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Telemetry;

/// <summary>Runs promtool, from Debian's <c>prometheus</c> package, to check metrics, rules and rule tests.</summary>
internal static class Promtool
{
    /// <summary>Runs promtool, and fails the test with its output if it reports an error.</summary>
    /// <param name="input">The standard input.</param>
    /// <param name="arguments">The command-line arguments.</param>
    internal static async Task CheckAsync(string input, params string[] arguments)
    {
        using Process process = Process.Start(
            new ProcessStartInfo("promtool", arguments)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        Task<string[]> said = Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        string text = string.Concat(await Eventually.CompletesAsync("promtool ends", said));
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, $"promtool {string.Join(' ', arguments)}: {text}");
    }
}
