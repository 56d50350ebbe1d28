namespace LockService.Recipes.Preview.RateLimits;

/// <summary>The current state of a rate limit, under the parameters of the last successful take.</summary>
/// <param name="Name">The name of the limit.</param>
/// <param name="Limit">The tokens per window.</param>
/// <param name="Burst">The most tokens that can be taken at once: the burst, or the limit if there is no burst.</param>
/// <param name="Remaining">The tokens that can be taken without waiting.</param>
/// <param name="Reset">The time until the whole limit is available again, if nothing more is taken.</param>
/// <param name="Version">The zxid of the last change.</param>
public sealed record RateLimitState(string Name, long Limit, TimeSpan Window, long Burst, long Remaining, TimeSpan Reset, long Version);
