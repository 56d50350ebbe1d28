using LockService.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests;

/// <summary>
/// Detects that the test process has stalled, for tests of socket timeouts, which no virtual clock controls. The test polls the detector
/// frequently, and a long gap between two polls counts as a stall.
/// </summary>
/// <param name="tolerance">The longest gap that is not a stall.</param>
internal sealed class StallDetector(TimeSpan tolerance)
{
    private long _polledAt = TimeProvider.System.GetTimestamp();
    private TimeSpan _sinceStall;
    private bool _hasStalled;

    /// <summary>Waits for a condition, and fails if the process runs for <paramref name="limit"/> without a stall before that.</summary>
    internal static Task WithinAsync(TimeSpan limit, string reason, Func<bool> condition)
    {
        var detector = new StallDetector(TimeSpan.FromMilliseconds(500));
        return Eventually.TrueAsync(reason, () =>
        {
            TimeSpan waited = detector.TimeSinceStall();
            bool isTrue = condition();
            Assert.True(isTrue || waited < limit, $"Not within {limit.TotalSeconds} s: {reason}.");
            return isTrue;
        });
    }

    /// <summary>Polls, and returns the time since the last stall, or since the detector was created.</summary>
    internal TimeSpan TimeSinceStall()
    {
        Poll();
        return _sinceStall;
    }

    /// <summary>Polls, and returns whether the process has stalled since the detector was created.</summary>
    internal bool HasStalled()
    {
        Poll();
        return _hasStalled;
    }

    private void Poll()
    {
        long now = TimeProvider.System.GetTimestamp();
        TimeSpan gap = TimeProvider.System.GetElapsedTime(_polledAt, now);
        _polledAt = now;
        _hasStalled |= gap > tolerance;
        _sinceStall = gap > tolerance ? TimeSpan.Zero : _sinceStall + gap;
    }
}
