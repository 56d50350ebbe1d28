using System.Runtime.InteropServices;

namespace LockService.Client.Leasing;

/// <summary>
/// A monotonic clock that keeps running while the machine sleeps. The default clock stops during sleep on Linux and macOS, so a holder
/// would wake up believing in a lease that expired long ago.
/// </summary>
internal sealed partial class LeaseClock : TimeProvider
{
    private const int BootTime = 7;
    private const int MonotonicOfMacOS = 6;

    private static readonly int? s_clock = FindClock();

    private LeaseClock() { }

    internal static LeaseClock Instance { get; } = new();

    public override long TimestampFrequency => s_clock is null ? base.TimestampFrequency : 1_000_000_000;

    public override long GetTimestamp()
    {
        if (s_clock is not { } clock)
        {
            return base.GetTimestamp();
        }

        if (GetTime(clock, out TimeSpec time) != 0)
        {
            throw new InvalidOperationException($"The clock cannot be read: error {Marshal.GetLastPInvokeError()}.");
        }

        return (time.Seconds * 1_000_000_000L) + time.Nanoseconds;
    }

    [LibraryImport("libc", EntryPoint = "clock_gettime", SetLastError = true)]
    private static partial int GetTime(int clock, out TimeSpec time);

    private readonly struct TimeSpec
    {
        public readonly nint Seconds;
        public readonly nint Nanoseconds;
    }

    private static int? FindClock()
    {
        if (OperatingSystem.IsLinux())
        {
            return BootTime;
        }

        return OperatingSystem.IsMacOS() ? MonotonicOfMacOS : null;
    }
}
