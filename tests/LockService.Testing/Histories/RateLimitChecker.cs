namespace LockService.Testing.Histories;

/// <summary>What a rate limit promises.</summary>
/// <param name="Limit">So much in each window.</param>
/// <param name="Window">The window.</param>
/// <param name="Burst">The most that can be taken at once if the limit refills steadily; null if no window may have more than the limit.</param>
public sealed record RateLimitTerms(long Limit, TimeSpan Window, long? Burst)
{
    /// <summary>How much time has to lie between the first and the last of so much.</summary>
    internal TimeSpan TimeFor(long sum) => Window * (Burst is { } burst ? (sum - burst) / (double)Limit : (sum - 1) / Limit);
}

/// <summary>Something that a caller was allowed.</summary>
/// <param name="Earliest">The earliest moment at which it can have been granted.</param>
/// <param name="Latest">The latest.</param>
/// <param name="Cost">How much.</param>
public sealed record RateLimitGrant(TimeSpan Earliest, TimeSpan Latest, long Cost);

/// <summary>
/// Rate limits: no window has more than the limit, wherever it begins. With a burst, in no time, however short or long, more is granted than that and what comes meanwhile.
/// </summary>
public static class RateLimitChecker
{
    /// <summary>Checks one limit.</summary>
    /// <param name="grants">What was granted; what nobody knows counts for the service.</param>
    /// <param name="terms">What was promised.</param>
    /// <param name="drift">By how much instances' clocks may be too fast.</param>
    /// <param name="tolerance">How much too early a grant may be.</param>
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
