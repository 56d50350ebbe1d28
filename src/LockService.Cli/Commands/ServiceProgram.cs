using System.Diagnostics;
using System.Runtime.InteropServices;
using LockService.Cli.Jobs;
using LockService.Cli.Output;

namespace LockService.Cli.Commands;

/// <summary>The service is a program of its own: it is ten times as large as this one, and few who call it run it.</summary>
internal static class ServiceProgram
{
    private static readonly string s_program = OperatingSystem.IsWindows() ? "lockservice.exe" : "lockservice";

    /// <summary>Runs it in the place of this one.</summary>
    /// <returns>The exit code.</returns>
    internal static async Task<int> RunAsync(List<string> arguments)
    {
        if (Find() is not { } program)
        {
            ErrorOutput.Write(
                $"'{s_program}' is neither beside lockctl nor on the PATH. To get it, run the install script that lockctl came with: sh install.sh lockservice"
            );
            return ExitCodes.NotFound;
        }

        return OperatingSystem.IsWindows() ? await RunAsync(program, arguments) : Posix.Become(program, [s_program, .. arguments]);
    }

    private static string? Find() =>
        new[] { Path.GetDirectoryName(Environment.ProcessPath) }
            .Concat((Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries))
            .Select(folder => Path.Join(folder, s_program))
            .FirstOrDefault(File.Exists);

    /// <summary>Windows has no way to become another program. Ctrl-C reaches the service, too, and this one waits for its end.</summary>
    private static async Task<int> RunAsync(string program, List<string> arguments)
    {
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, context => context.Cancel = true);
        using Process service = Process.Start(program, arguments);
        await service.WaitForExitAsync();
        return service.ExitCode;
    }
}
