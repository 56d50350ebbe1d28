using System.Diagnostics;
using LockService.Testing;

namespace LockService.Api.Tests;

/// <summary>The result of running one of the service's commands.</summary>
internal sealed record ServiceCommand(int ExitCode, string Output, string Errors)
{
    /// <param name="environment">Environment variables, optionally followed by a wrapper command.</param>
    /// <param name="arguments">The command and its arguments.</param>
    internal static async Task<ServiceCommand> RunAsync(IEnumerable<string> environment, params IEnumerable<string> arguments)
    {
        ProcessStartInfo start = ServiceProcess.StartInfo(ServiceProcess.Executable, environment, arguments);
        using Process process = Process.Start(start)!;
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        string errors = await Eventually.CompletesAsync(
            "the program ends",
            process.StandardError.ReadToEndAsync(),
            TimeSpan.FromMinutes(2)
        );
        await process.WaitForExitAsync();
        return new ServiceCommand(process.ExitCode, await output, errors);
    }
}
