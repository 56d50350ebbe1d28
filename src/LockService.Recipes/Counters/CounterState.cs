namespace LockService.Recipes.Counters;

/// <summary>A counter.</summary>
/// <param name="Version">The zxid of the last change. It increases even across deletion and re-creation.</param>
/// <param name="ModifiedAt">The time of the last change on ZooKeeper's wall clock. Informational only.</param>
/// <param name="ExpiresIn">The time until the counter expires; null if it has no TTL.</param>
public sealed record CounterState(string Name, long Value, long Version, DateTimeOffset ModifiedAt, TimeSpan? ExpiresIn);
