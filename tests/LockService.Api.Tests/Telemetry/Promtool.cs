using System.Diagnostics;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Telemetry;

/// <summary>Prometheus' own judge of metrics, rules and their tests, from Debian's package <c>prometheus</c>.</summary>
internal static class Promtool
{
    /// <summary>Has it check something. The test fails with what it says if it finds anything.</summary>
    /// <param name="input">What it reads.</param>
    /// <param name="arguments">What it is to do.</param>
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
