using System.Globalization;

namespace LockService.Verification.Tests.Faults.Nemeses;

/// <summary>
/// Shifts a child process's wall clock with libfaketime. Monotonic clocks are unaffected, as when an operator sets the system time.
/// </summary>
internal static class WallClock
{
    /// <summary>Returns the environment variables that shift the wall clock by <paramref name="offset"/>.</summary>
    /// <exception cref="FileNotFoundException">The library is not installed.</exception>
    internal static IReadOnlyList<string> OffBy(TimeSpan offset) =>
        [
            $"LD_PRELOAD={Library()}",
            $"FAKETIME={offset.TotalSeconds.ToString("+0;-0", CultureInfo.InvariantCulture)}",
            "FAKETIME_DONT_FAKE_MONOTONIC=1",
            "NO_FAKE_STAT=1",
            // Turn off libfaketime's "monotonic fix" option. That option makes libfaketime treat the JVM's timed waits on the monotonic
            // clock as waits on the shifted wall clock, so they would end immediately or an hour late.
            "FAKETIME_FORCE_MONOTONIC_FIX=0",
        ];

    /// <summary>Deletes the shared memory files that libfaketime leaves behind when its process is killed.</summary>
    internal static void CleanUp(int processId)
    {
        foreach (string name in (string[])[$"faketime_shm_{processId}", $"sem.faketime_sem_{processId}"])
        {
            File.Delete(Path.Combine("/dev/shm", name));
        }
    }

    private static string Library() =>
        Directory
            .EnumerateDirectories("/usr/lib", "faketime", new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = 1 })
            .Select(directory => Path.Combine(directory, "libfaketimeMT.so.1"))
            .FirstOrDefault(File.Exists)
        ?? throw new FileNotFoundException("libfaketimeMT.so.1 is missing: install Debian's package libfaketime.");
}
