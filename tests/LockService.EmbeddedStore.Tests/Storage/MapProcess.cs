using System.Diagnostics;
using System.Globalization;
using LockService.EmbeddedStore.Storage;

namespace LockService.EmbeddedStore.Tests.Storage;

/// <summary>
/// A child process that commits <see cref="NumberedBatches"/> until it is killed, and prints the number of each batch once it is durable.
/// </summary>
internal sealed class MapProcess : IDisposable
{
    private readonly Process _process;

    internal MapProcess(string directory) =>
        _process = Process.Start(
            new ProcessStartInfo("dotnet", [typeof(MapProcess).Assembly.Location, "map", directory]) { RedirectStandardOutput = true }
        )!;

    /// <summary>The entry point of the child process. Continues after the last batch in the map.</summary>
    internal static void Run(string directory)
    {
        using DurableMap map = TestMap.Open(directory, out List<KeyValuePair<long, byte[]>> content);
        for (int number = NumberedBatches.Verify(content) + 1; ; number++)
        {
            NumberedBatches.Commit(map, number);
            Console.WriteLine(number);
        }
    }

    /// <summary>Returns the number of the next committed batch, or null if the process has exited.</summary>
    internal async Task<int?> ReadAsync() =>
        await _process.StandardOutput.ReadLineAsync() is { } line ? int.Parse(line, CultureInfo.InvariantCulture) : null;

    internal void Kill() => _process.Kill();

    /// <summary>Kills the process if it is still running.</summary>
    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
