using System.Diagnostics;
using LockService.Testing;

namespace LockService.Api.Tests.Hosting;

/// <summary>A command of the service's program that has run to its end.</summary>
internal sealed record ServiceCommand(int ExitCode, string Output, string Errors)
{
    /// <param name="environment">Variables of its environment, and then a command that runs it, if any.</param>
    /// <param name="arguments">The command and its arguments.</param>
    internal static async Task<ServiceCommand> RunAsync(IEnumerable<string> environment, params IEnumerable<string> arguments)
    {
        var start = new ProcessStartInfo("env", [.. environment, "dotnet", ServiceProcess.BuiltAssembly, .. arguments])
        {
            RedirectStandardError = true,
            RedirectStandardOutput = true,
        };
        ServiceProcess.HideTestVariables(start);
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
