using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using LockService.Cli.Jobs;
using LockService.Cli.Output;

namespace LockService.Cli.Commands;

/// <summary>
/// Runs the service's executable. It is shipped separately, because it is four times the size of <c>lockctl</c> and few clients need it.
/// </summary>
internal static class ServiceProgram
{
    private static readonly string s_program = OperatingSystem.IsWindows() ? "lockservice.exe" : "lockservice";

    /// <summary>Replaces this process with the service.</summary>
    /// <returns>The exit code.</returns>
    internal static async Task<int> RunAsync(List<string> arguments)
    {
        if (Find() is not { } program)
        {
            ErrorOutput.Write($"'{s_program}' was not found next to lockctl or on the PATH. Install it with: sh install.sh lockservice");
            return ExitCodes.ProgramNotFound;
        }

        if (OperatingSystem.IsWindows())
        {
            return await RunAsync(program, arguments);
        }

        return Posix.Exec(program, [s_program, .. arguments]);
    }

    private static string? Find() =>
        new[] { Path.GetDirectoryName(Environment.ProcessPath) }
            .Concat((Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries))
            .Select(folder => Path.Join(folder, s_program))
            .FirstOrDefault(File.Exists);

    /// <summary>
    /// Windows has no <c>exec</c>. Ctrl-C also reaches the child, so this process ignores it and waits for the child to exit.
    /// </summary>
    [SupportedOSPlatform("windows")]
    private static async Task<int> RunAsync(string program, List<string> arguments)
    {
        JobObject.KillDescendantsAtExit();
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, context => context.Cancel = true);
        using Process service = Process.Start(program, arguments);
        await service.WaitForExitAsync();
        return service.ExitCode;
    }
}
