using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace LockService.Testing;

/// <summary>
/// A server process that runs in a temporary directory. A watchdog shell kills the server and deletes the directory when the pipe from this
/// process closes, so the server does not outlive a crashed test or benchmark.
/// </summary>
public sealed partial class WatchedProcess : IDisposable
{
    private const string Watchdog = """
        directory=$1; shift
        cd "$directory"
        : >log
        "$@" </dev/null >log 2>&1 &
        echo $!
        read -r _
        kill -9 $! 2>/dev/null
        wait $! 2>/dev/null
        rm -rf "$directory"
        """;

    private readonly Process _watchdog;
    private readonly string _directory;

    private WatchedProcess(Process watchdog, string directory, int id) => (_watchdog, _directory, Id) = (watchdog, directory, id);

    /// <summary>The server's process id.</summary>
    public int Id { get; }

    /// <summary>The server's output so far.</summary>
    public string Output => File.ReadAllText(Path.Combine(_directory, "log"));

    /// <summary>Starts a program with its arguments.</summary>
    public static async Task<WatchedProcess> StartAsync(params string[] command)
    {
        string directory = Directory.CreateTempSubdirectory("lockservice-peer-").FullName;
        Process watchdog = Process.Start(
            new ProcessStartInfo("sh", ["-c", Watchdog, "watchdog", directory, .. command])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!;
        return new WatchedProcess(
            watchdog,
            directory,
            int.Parse((await watchdog.StandardOutput.ReadLineAsync())!, CultureInfo.InvariantCulture)
        );
    }

    /// <summary>Runs a program and returns the first version number in its output.</summary>
    public static string VersionOf(string program, params string[] arguments)
    {
        using Process process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true })!;
        return VersionNumber().Match(process.StandardOutput.ReadToEnd()).Value;
    }

    [GeneratedRegex(@"\d+\.\d+\.\d+")]
    private static partial Regex VersionNumber();

    /// <summary>Kills the server.</summary>
    public void Dispose()
    {
        _watchdog.StandardInput.Close();
        _watchdog.WaitForExit();
        _watchdog.Dispose();
    }
}
