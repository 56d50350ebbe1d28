namespace LockService.Recipes.Counters;

/// <summary>The content of a counter's znode. Times are milliseconds on the shared clock.</summary>
/// <param name="ExpiresAt">When the counter expires; null if it has no TTL.</param>
internal sealed record StoredCounter(long Value, long? ExpiresAt)
{
    /// <summary>A counter whose TTL, if it has one, starts at <paramref name="now"/>.</summary>
    internal static StoredCounter New(long value, TimeSpan? ttl, long now) => new(value, now + (long?)ttl?.TotalMilliseconds);

    internal bool IsExpired(long now) => now >= ExpiresAt;

    /// <summary>The remaining time of a counter that was just found to exist, so at least 1 ms; null if it has no TTL.</summary>
    internal TimeSpan? ExpiresIn(long now) => ExpiresAt is { } end ? TimeSpan.FromMilliseconds(Math.Max(1, end - now)) : null;
}
