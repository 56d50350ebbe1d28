namespace LockService.Recipes;

/// <summary>What was taken from a rate limit, as it counted at some moment: a <see cref="SlidingWindow"/>, or a <see cref="TokenBucket"/> if there is a burst.</summary>
/// <param name="At">When that was, by the clock of the figures.</param>
/// <param name="Figures">Those of the last request.</param>
internal abstract record RateLimitLevel(long At, RateLimitFigures Figures)
{
    /// <summary>By how much all waits have been shortened since there is this limit.</summary>
    internal long SkippedMs { get; init; }

    /// <summary>What can be taken at once.</summary>
    internal abstract long Remaining { get; }

    /// <summary>How long it takes until the limit is full.</summary>
    internal abstract long ResetMs { get; }

    /// <summary>Whether somebody may wait for what is still to come.</summary>
    internal abstract bool IsWaitedFor { get; }

    /// <summary>How much was taken that still counts, also by those who wait.</summary>
    protected abstract long Used { get; }

    /// <summary>The limit as it counts for a request.</summary>
    /// <param name="level">What was left by the last one; null if nothing was taken.</param>
    /// <param name="now">By the clock of the figures.</param>
    /// <param name="figures">Those of the request.</param>
    internal static RateLimitLevel Of(RateLimitLevel? level, long now, RateLimitFigures figures)
    {
        if (level is not null && level.Figures.Burst.HasValue == figures.Burst.HasValue && level.Figures.Period == figures.Period)
        {
            return level.Later(now, figures);
        }

        // It counts in another way from now on. What was taken and has not come back counts as taken now, which is never too little.
        RateLimitLevel full = figures.Burst is { } burst
            ? new TokenBucket(burst * TokenBucket.Fraction, now, figures)
            : new SlidingWindow(now, figures, []);
        RateLimitLevel? before = level?.Figures.IsCalendar == figures.IsCalendar ? level.Later(now, level.Figures) : level;
        return before is null
            ? full
            : (before.Used == 0 ? full : full.After(Math.Min(before.Used, figures.Most))) with
            {
                SkippedMs = before.SkippedMs,
            };
    }

    /// <summary>
    /// The same limit later, under figures that may be others. If the clock of this instance is behind that of the last one who took, no time has
    /// passed: less comes for a moment, but never more.
    /// </summary>
    internal abstract RateLimitLevel Later(long now, RateLimitFigures figures);

    /// <summary>How long a caller has to wait for so much, behind all who came before.</summary>
    internal abstract long WaitFor(long cost);

    /// <summary>The limit after a request. If there is not enough, its caller waits for what is to come.</summary>
    internal abstract RateLimitLevel After(long cost);

    /// <summary>
    /// The limit after so much of what was granted is given back, at <see cref="At"/>. Those who wait follow each other as before, each of them sooner by the same time.
    /// </summary>
    internal abstract RateLimitLevel GivenBack(long cost);

    /// <summary>The limit as if a caller who has left while they waited had taken nothing; null if that would be unjust to others.</summary>
    /// <param name="cost">What they took.</param>
    /// <param name="due">When they were to have it.</param>
    internal abstract RateLimitLevel? LeftBy(long cost, long due);

    internal bool IsFull(long now) => Later(now, Figures).ResetMs == 0;
}
