using System.Globalization;

namespace LockService.Integration.Tests.WebConsole;

/// <summary>
/// Shifts the service's wall clock with libfaketime while screenshots are taken, so that the sample leases have realistic ages. The monotonic
/// clock is unaffected. Does nothing in a normal test run.
/// </summary>
internal sealed class ScreenshotClock(string directory)
{
    private readonly string _file = Path.Combine(directory, "clock");

    /// <summary>Whether this run updates the screenshots in <c>docs/operations/console</c>.</summary>
    internal static bool IsOn => System.Environment.GetEnvironmentVariable("LOCKSERVICE_SCREENSHOTS") == "1";

    /// <summary>The environment variables for the service process.</summary>
    internal IReadOnlyList<string> Environment =>
        !IsOn
            ? []
            :
            [
                $"LD_PRELOAD={Directory.EnumerateFiles("/usr/lib", "libfaketimeMT.so.1", SearchOption.AllDirectories).First()}",
                $"FAKETIME_TIMESTAMP_FILE={_file}",
                "FAKETIME_NO_CACHE=1",
                "FAKETIME_DONT_FAKE_MONOTONIC=1",
                "NO_FAKE_STAT=1",
                "FAKETIME_FORCE_MONOTONIC_FIX=0",
            ];

    /// <summary>Sets the wall clock back by this much from the real time.</summary>
    internal void Set(TimeSpan ago) => File.WriteAllText(_file, string.Create(CultureInfo.InvariantCulture, $"-{ago.TotalSeconds:0}\n"));
}
