namespace LockService.Store.Commit;

/// <summary>When a request was sent, by the monotonic clock and by the wall clock.</summary>
internal readonly record struct SendTime(long Timestamp, DateTimeOffset WallClock)
{
    internal static SendTime Now(TimeProvider clock) => new(clock.GetTimestamp(), clock.GetUtcNow());
}
