using System.Runtime.InteropServices;

namespace LockService.Benchmarks.Deployed;

/// <summary>Blocks a thread with <c>usleep</c>, because .NET's timers can be several milliseconds late.</summary>
internal static partial class PreciseSleep
{
    /// <summary>Returns once <paramref name="ms"/> milliseconds have passed since the timestamp <paramref name="start"/>.</summary>
    internal static void Until(long start, double ms)
    {
        double remainingMs = ms - TimeProvider.System.GetElapsedTime(start).TotalMilliseconds;
        if (remainingMs > 0)
        {
            _ = SleepMicroseconds((uint)(remainingMs * 1_000));
        }
    }

    [LibraryImport("libc", EntryPoint = "usleep")]
    private static partial int SleepMicroseconds(uint microseconds);
}
