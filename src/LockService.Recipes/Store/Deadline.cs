namespace LockService.Recipes.Store;

/// <summary>The moment by which a call must be answered, over all its steps and retries.</summary>
/// <param name="Timestamp">On the clock's monotonic scale.</param>
internal readonly record struct Deadline(long Timestamp)
{
    internal static Deadline After(TimeSpan time, TimeProvider clock) =>
        new(clock.GetTimestamp() + (long)(time.TotalSeconds * clock.TimestampFrequency));

    internal bool HasPassed(TimeProvider clock) => clock.GetTimestamp() >= Timestamp;

    /// <summary>What is left, in whole milliseconds, rounded up; zero once it has passed. Timers take a part of a millisecond for nothing, and who waits in a loop would spin.</summary>
    internal TimeSpan Remaining(TimeProvider clock)
    {
        long now = clock.GetTimestamp();
        return now < Timestamp
            ? TimeSpan.FromMilliseconds(Math.Ceiling(clock.GetElapsedTime(now, Timestamp).TotalMilliseconds))
            : TimeSpan.Zero;
    }
}
