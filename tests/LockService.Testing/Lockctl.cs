using System.Diagnostics;

namespace LockService.Testing;

/// <summary>
/// Runs <c>lockctl</c> as an <see cref="OrdinaryUser"/>. <c>LOCKSERVICE_LOCKCTL</c> selects another executable than the one built with the
/// tests; <c>tests/run.sh</c> sets it to the native one.
/// </summary>
public sealed class Lockctl : IAsyncDisposable
{
    /// <summary>
    /// A job shares its caller's process group, so without a new session its <c>kill 0</c> would end the tests. It also inherits ignored
    /// signals, and the test process ignores SIGPIPE.
    /// </summary>
    private static readonly string[] s_isolation = OperatingSystem.IsLinux() ? ["setsid", "env", "--default-signal"] : [];

    private readonly Process _process;

    private Lockctl(Process process)
    {
        _process = process;
        Output = process.StandardOutput.ReadToEndAsync();
        Errors = process.StandardError.ReadToEndAsync();
    }

    /// <summary>The path of the executable.</summary>
    public static string Path { get; } =
        Environment.GetEnvironmentVariable("LOCKSERVICE_LOCKCTL") is { Length: > 0 } path
            ? path
            : System.IO.Path.Combine(AppContext.BaseDirectory, "lockctl");

    /// <summary>Whether the executable is the native build.</summary>
    public static bool IsNative => !File.Exists($"{Path}.dll");

    /// <summary>A shell command that puts a working copy of the executable into the current directory.</summary>
    public static string CopyCommand => IsNative ? $"cp '{Path}' lockctl" : $"cp '{Path}' lockctl; ln -s '{Path}.dll' .";

    /// <summary>Values of <c>TZ</c> for tests of daily jobs: two time zones that are a day apart, and at least an hour before midnight.</summary>
    public static (string Today, string Tomorrow) TimeZones =>
        TimeProvider.System.GetUtcNow().Hour == 11 ? ("Etc/GMT+10", "Etc/GMT-14") : ("Etc/GMT+12", "Etc/GMT-12");

    /// <summary>The standard output. Completes when the process and all its children have exited.</summary>
    public Task<string> Output { get; }

    /// <summary>The standard error. Completes at the same time as <see cref="Output"/>.</summary>
    public Task<string> Errors { get; }

    /// <summary>The process id.</summary>
    public int Id => _process.Id;

    /// <summary>Whether the process has exited.</summary>
    public bool HasEnded => _process.HasExited;

    /// <summary>Starts <c>lockctl</c> against the given service.</summary>
    public static Lockctl Start(Uri service, params IEnumerable<string> arguments) => Start(service, [], arguments);

    /// <summary>Starts <c>lockctl</c> with additional environment variables, given as <c>NAME=value</c>.</summary>
    public static Lockctl Start(Uri service, IEnumerable<string> environment, IEnumerable<string> arguments) =>
        StartCommand(service, [.. environment, Path, .. arguments]);

    /// <summary>Starts another build of <c>lockctl</c>, with a command as for <see cref="ChildProcess.StartInfo"/>.</summary>
    /// <remarks>A wrapper command runs before the privileges are dropped, so it can create namespaces.</remarks>
    public static Lockctl StartCommand(Uri service, IEnumerable<string> command, IEnumerable<string>? wrapper = null)
    {
        // The variables are arguments of env, so that LD_PRELOAD does not affect the programs before it.
        ProcessStartInfo start = ChildProcess.StartInfo([
            .. wrapper ?? [],
            .. OrdinaryUser.Prefix,
            .. s_isolation,
            $"LOCKSERVICE_URL={service}",
            .. command,
        ]);
        start.RedirectStandardInput = true;
        Process process = Process.Start(start)!;
        process.StandardInput.Close();
        return new Lockctl(process);
    }

    /// <summary>Runs <c>lockctl</c> and returns its exit code and output.</summary>
    public static async Task<(int ExitCode, string Output, string Errors)> RunAsync(Uri service, params IEnumerable<string> arguments)
    {
        await using Lockctl command = Start(service, arguments);
        int exitCode = await command.EndAsync();
        return (exitCode, (await command.Output).TrimEnd(), (await command.Errors).TrimEnd());
    }

    /// <summary>Waits for the process to exit.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> EndAsync()
    {
        await Eventually.CompletesAsync("lockctl ends", _process.WaitForExitAsync(), TimeSpan.FromSeconds(120));
        return _process.ExitCode;
    }

    /// <summary>Sends a signal, given by its name without <c>SIG</c>.</summary>
    public Task SignalAsync(string signal) => ChildProcess.TrySignalAsync(Id, signal);

    /// <summary>Kills the process if it is still running.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
            await _process.WaitForExitAsync();
        }

        _process.Dispose();
    }
}
