namespace LockService.Recipes.Preview.RateLimits;

/// <summary>The result of a take from a rate limit.</summary>
/// <param name="Name">The name of the limit.</param>
/// <param name="IsAllowed">False if the tokens were not available within the wait. Nothing was taken then.</param>
/// <param name="Remaining">The tokens that can now be taken without waiting.</param>
/// <param name="RetryAfter">The time until enough tokens are available; zero if the take was allowed.</param>
/// <param name="Reset">The time until the whole limit is available again, if nothing more is taken.</param>
public sealed record TakeResult(string Name, bool IsAllowed, long Remaining, TimeSpan RetryAfter, TimeSpan Reset)
{
    internal static TakeResult Of(string name, TakeOutcome outcome, bool isAllowed, long now) =>
        new(
            name,
            isAllowed,
            outcome.Remaining,
            TimeSpan.FromMilliseconds(isAllowed ? 0 : outcome.WaitMs),
            TimeSpan.FromMilliseconds(outcome.ResetMsFrom(now))
        );
}
