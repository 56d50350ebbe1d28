using System.Globalization;

namespace LockService.Console.Tests;

/// <summary>
/// The wall clock of a service that is to be pictured: a world that was made seconds ago has only short bars. Elsewhere it does nothing. Clocks that measure how much time has
/// passed are left alone.
/// </summary>
internal sealed class PicturedClock(string directory)
{
    private readonly string _file = Path.Combine(directory, "clock");

    /// <summary>Whether the pictures of <c>docs/console</c> are to be made anew.</summary>
    internal static bool IsOn => System.Environment.GetEnvironmentVariable("LOCKSERVICE_PICTURES") == "1";

    /// <summary>The variables for the service.</summary>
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

    /// <summary>From now on it is so long ago.</summary>
    internal void Set(TimeSpan ago) => File.WriteAllText(_file, string.Create(CultureInfo.InvariantCulture, $"-{ago.TotalSeconds:0}\n"));
}
