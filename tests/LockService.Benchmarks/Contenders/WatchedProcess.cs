using System.Diagnostics;
using System.Globalization;

namespace LockService.Benchmarks.Contenders;

/// <summary>
/// A server with a directory of its own, which it is started in. It ends with this process, however that ends: a shell watches over it and kills it when the pipe
/// from here closes.
/// </summary>
internal sealed class WatchedProcess : IDisposable
{
    private const string Watchdog = """
        directory=$1; shift
        cd "$directory"
        "$@" </dev/null >log 2>&1 &
        echo $!
        read -r _
        kill -9 $! 2>/dev/null
        wait $! 2>/dev/null
        rm -rf "$directory"
        """;

    private readonly Process _watchdog;

    private WatchedProcess(Process watchdog, int id) => (_watchdog, Id) = (watchdog, id);

    internal int Id { get; }

    internal static async Task<WatchedProcess> StartAsync(params string[] command)
    {
        string directory = Directory.CreateTempSubdirectory("lockservice-peer-").FullName;
        Process watchdog = Process.Start(
            new ProcessStartInfo("sh", ["-c", Watchdog, "watchdog", directory, .. command])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!;
        return new WatchedProcess(watchdog, int.Parse((await watchdog.StandardOutput.ReadLineAsync())!, CultureInfo.InvariantCulture));
    }

    public void Dispose()
    {
        _watchdog.StandardInput.Close();
        _watchdog.WaitForExit();
        _watchdog.Dispose();
    }
}
