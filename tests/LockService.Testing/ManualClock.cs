namespace LockService.Testing;

/// <summary>A monotonic clock and an independent wall clock, both moved only by the test. Timers still run in real time.</summary>
public sealed class ManualClock : TimeProvider
{
    private long _ticks;
    private DateTimeOffset _wall = DateTimeOffset.UnixEpoch;

    /// <inheritdoc/>
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    /// <inheritdoc/>
    public override long GetTimestamp() => Interlocked.Read(ref _ticks);

    /// <inheritdoc/>
    public override DateTimeOffset GetUtcNow() => _wall;

    /// <summary>Advances the monotonic clock.</summary>
    public void Advance(TimeSpan time) => Interlocked.Add(ref _ticks, time.Ticks);

    /// <summary>Moves the wall clock forward or back, without changing the monotonic clock.</summary>
    public void SetWall(TimeSpan by) => _wall += by;
}
