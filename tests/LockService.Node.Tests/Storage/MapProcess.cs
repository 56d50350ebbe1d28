using System.Diagnostics;
using System.Globalization;
using LockService.Node.Storage;

namespace LockService.Node.Tests.Storage;

/// <summary>
/// A process that commits <see cref="NumberedBatches"/> without end, from where the last one stopped, and prints each number when it is acknowledged.
/// </summary>
internal sealed class MapProcess : IDisposable
{
    private readonly Process _process;

    internal MapProcess(string directory) =>
        _process = Process.Start(
            new ProcessStartInfo("dotnet", [typeof(MapProcess).Assembly.Location, "map", directory]) { RedirectStandardOutput = true }
        )!;

    /// <summary>What the process runs.</summary>
    internal static void Run(string directory)
    {
        using DurableMap map = DurableMap.Open(directory, long.MaxValue);
        for (int number = NumberedBatches.Verify(map) + 1; ; number++)
        {
            NumberedBatches.Commit(map, number);
            Console.WriteLine(number);
        }
    }

    /// <summary>The next number that was acknowledged; null when the process has ended.</summary>
    internal async Task<int?> ReadAsync() =>
        await _process.StandardOutput.ReadLineAsync() is { } line ? int.Parse(line, CultureInfo.InvariantCulture) : null;

    /// <summary>Ends the process like a crash would.</summary>
    internal void Kill() => _process.Kill();

    /// <summary>Kills the process if it still runs.</summary>
    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
