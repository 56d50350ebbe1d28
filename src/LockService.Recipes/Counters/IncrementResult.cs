namespace LockService.Recipes.Counters;

/// <summary>The result of an increment.</summary>
/// <param name="Value">The new value, or the unchanged value if the increment was rejected.</param>
/// <param name="Previous">The value before the increment; equal to <paramref name="Value"/> if the increment was rejected.</param>
/// <param name="InRange">False if the result would have been outside the bounds or 64 bits; nothing was changed then.</param>
/// <param name="ExpiresIn">The time until the counter expires; null if it has no TTL.</param>
public readonly record struct IncrementResult(long Value, long Previous, bool InRange, TimeSpan? ExpiresIn = null);
