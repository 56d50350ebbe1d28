using System.Diagnostics;

namespace LockService.Testing;

/// <summary>The command as a process of its own. <c>LOCKSERVICE_LOCKCTL</c> names another one than that which was built with the tests, such as the native file.</summary>
public sealed class Lockctl : IAsyncDisposable
{
    private readonly Process _process;

    private Lockctl(Process process)
    {
        _process = process;
        Output = process.StandardOutput.ReadToEndAsync();
        Errors = process.StandardError.ReadToEndAsync();
    }

    /// <summary>Its file.</summary>
    public static string Path { get; } =
        Environment.GetEnvironmentVariable("LOCKSERVICE_LOCKCTL") is { Length: > 0 } path
            ? path
            : System.IO.Path.Combine(AppContext.BaseDirectory, "lockctl");

    /// <summary>What it prints, when all that it started has ended.</summary>
    public Task<string> Output { get; }

    /// <summary>The same of what it has to say besides.</summary>
    public Task<string> Errors { get; }

    /// <summary>The process.</summary>
    public int Id => _process.Id;

    /// <summary>Whether it has ended.</summary>
    public bool HasEnded => _process.HasExited;

    /// <summary>Starts it.</summary>
    public static Lockctl Start(Uri service, params IEnumerable<string> arguments) => Start(service, [], arguments);

    /// <summary>Starts it with variables of its own, such as <c>LD_PRELOAD=...</c></summary>
    public static Lockctl Start(Uri service, IEnumerable<string> environment, IEnumerable<string> arguments)
    {
        var start = new ProcessStartInfo(Path, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = true,
        };
        ServiceProcess.HideTestVariables(start);
        start.Environment["LOCKSERVICE_URL"] = service.ToString();
        foreach (string variable in environment)
        {
            start.Environment[variable[..variable.IndexOf('=', StringComparison.Ordinal)]] = variable[
                (variable.IndexOf('=', StringComparison.Ordinal) + 1)..
            ];
        }

        Process process = Process.Start(start)!;
        process.StandardInput.Close();
        return new Lockctl(process);
    }

    /// <summary>Runs it to its end.</summary>
    public static async Task<(int ExitCode, string Output, string Errors)> RunAsync(Uri service, params IEnumerable<string> arguments)
    {
        await using Lockctl command = Start(service, arguments);
        int exitCode = await command.EndAsync();
        return (exitCode, (await command.Output).TrimEnd(), (await command.Errors).TrimEnd());
    }

    /// <summary>Waits for its end.</summary>
    /// <returns>Its exit code.</returns>
    public async Task<int> EndAsync()
    {
        await Eventually.CompletesAsync("lockctl ends", _process.WaitForExitAsync(), TimeSpan.FromSeconds(120));
        return _process.ExitCode;
    }

    /// <summary>Sends it a signal.</summary>
    public Task SignalAsync(string signal) => SignalAsync(Id, signal);

    /// <summary>Sends a signal to any process.</summary>
    public static async Task SignalAsync(int process, string signal)
    {
        using Process kill = Process.Start("sh", ["-c", "kill -$0 $1", signal, $"{process}"]);
        await kill.WaitForExitAsync();
    }

    /// <summary>Kills it if it still runs.</summary>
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
