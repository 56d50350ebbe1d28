namespace LockService.Testing.Histories;

/// <summary>The parameters of a rate limit.</summary>
/// <param name="Limit">The cost allowed per window.</param>
/// <param name="Window">The length of the window.</param>
/// <param name="Burst">The capacity of a token bucket, or null for a sliding window, in which no window may exceed the limit.</param>
public sealed record RateLimitTerms(long Limit, TimeSpan Window, long? Burst)
{
    /// <summary>The minimum time from the first to the last grant of a series with total cost <paramref name="sum"/>.</summary>
    internal TimeSpan TimeFor(long sum) => Window * (Burst is { } burst ? (sum - burst) / (double)Limit : (sum - 1) / Limit);
}

/// <summary>A request that a rate limit allowed.</summary>
/// <param name="Earliest">The earliest time at which it can have been granted.</param>
/// <param name="Latest">The latest time at which it can have been granted.</param>
/// <param name="Cost">The request's cost.</param>
public sealed record RateLimitGrant(TimeSpan Earliest, TimeSpan Latest, long Cost);

/// <summary>
/// Checks rate limits over every possible interval. A sliding window must never exceed its limit. A token bucket must never grant more than
/// its burst plus the refill during the interval.
/// </summary>
public static class RateLimitChecker
{
    /// <summary>Checks one limit.</summary>
    /// <param name="grants">The grants. Uncertainty about their times is resolved in the service's favour.</param>
    /// <param name="terms">The configured limit.</param>
    /// <param name="drift">The maximum rate error of the instances' clocks, as a fraction.</param>
    /// <param name="tolerance">The tolerance for a grant that comes early.</param>
    public static CheckReport Check(IReadOnlyList<RateLimitGrant> grants, RateLimitTerms terms, double drift, TimeSpan tolerance)
    {
        ArgumentNullException.ThrowIfNull(grants);
        ArgumentNullException.ThrowIfNull(terms);
        TimeSpan worst = TimeSpan.Zero;
        string sentence = "";
        RateLimitGrant[] byEnd = [.. grants.OrderBy(grant => grant.Latest)];
        foreach (TimeSpan from in grants.Select(grant => grant.Earliest).Distinct())
        {
            long sum = 0;
            foreach (RateLimitGrant grant in byEnd.Where(grant => grant.Earliest >= from))
            {
                sum += grant.Cost;
                TimeSpan early = terms.TimeFor(sum) - ((grant.Latest - from) * (1 + drift));
                if (early > worst)
                {
                    worst = early;
                    sentence =
                        $"{sum} were granted from {from.TotalMilliseconds:F1} to {grant.Latest.TotalMilliseconds:F1} ms, {early.TotalMilliseconds:F1} ms too early, under {terms}.";
                }
            }
        }

        return new CheckReport(
            "rate-limits",
            worst > tolerance ? [sentence] : [],
            new Dictionary<string, double> { ["grants"] = grants.Count, ["ms too early"] = worst.TotalMilliseconds }
        );
    }
}
