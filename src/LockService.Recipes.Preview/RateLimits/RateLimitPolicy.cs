namespace LockService.Recipes.Preview.RateLimits;

/// <summary>The parameters of a rate limit, which every request supplies.</summary>
/// <param name="Limit">The number of tokens per window.</param>
/// <param name="Burst">The capacity of a <see cref="TokenBucket"/>; null for a <see cref="SlidingWindow"/>.</param>
internal readonly record struct RateLimitPolicy(long Limit, long WindowMs, long? Burst)
{
    /// <summary>The most tokens that can be taken at once.</summary>
    internal long Capacity => Burst ?? Limit;

    /// <summary>The time at which tokens taken at <paramref name="takenAt"/> stop counting.</summary>
    internal long ExpiryOf(long takenAt) => takenAt + WindowMs;

    /// <summary>
    /// Whether one meter can count for both policies. Two sliding windows can share a meter if they differ only in their limit, because the
    /// meter just records when tokens were taken. A token bucket's level depends on its refill rate and burst, so those policies must be
    /// equal.
    /// </summary>
    internal bool SharesMeterWith(RateLimitPolicy other) => Burst is null ? this with { Limit = other.Limit } == other : this == other;
}
