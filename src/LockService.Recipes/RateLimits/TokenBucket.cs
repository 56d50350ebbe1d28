using System.Numerics;

namespace LockService.Recipes.RateLimits;

/// <summary>A token bucket: it refills at a steady rate up to its burst, so any window grants at most the limit plus the burst.</summary>
/// <remarks>Waiters reserve tokens by taking the level below zero, as in Go's <c>golang.org/x/time/rate</c>.</remarks>
/// <param name="Level">The tokens in the bucket, multiplied by <see cref="Scale"/>. Negative while there are reservations.</param>
/// <param name="At">The shared time of this level.</param>
/// <param name="Policy">The policy, which has a burst.</param>
internal sealed record TokenBucket(long Level, long At, RateLimitPolicy Policy) : RateMeter(At, Policy)
{
    /// <summary>Levels are in millionths of a token, so that the refill of one millisecond is not rounded away.</summary>
    internal const long Scale = 1_000_000;

    /// <summary>How far rounding can move <see cref="LastDueAt"/> as time passes.</summary>
    private const long RoundingMs = 1;

    /// <summary>Computed times are capped at ten years to prevent overflow.</summary>
    private const long MaxTimeMs = 315_360_000_000;

    /// <summary>A summary of the costs of the current reservations.</summary>
    internal ReservedCosts Reserved { get; init; }

    internal override long Remaining => Math.Max(0, Level) / Scale;

    internal override long Used => (FullLevel - Level + Scale - 1) / Scale;

    internal override long ResetMs => TimeToRefill(FullLevel - Level);

    internal override bool HasReservations => Reserved.Divisor > 0;

    private long FullLevel => Policy.Capacity * Scale;

    /// <summary>When the last reservation is due.</summary>
    private long LastDueAt => At + TimeToRefill(-Level);

    internal override RateMeter AdvanceTo(long now)
    {
        long time = Math.Max(At, now);
        Int128 refill = (Int128)(time - At) * Policy.Limit * Scale / Policy.WindowMs;
        long level = (long)Int128.Min(Level + refill, FullLevel);
        return this with { Level = level, At = time, Reserved = level < 0 ? Reserved : default };
    }

    /// <summary>A larger burst adds the difference at once, unless that would let new requests overtake reservations.</summary>
    internal override RateMeter WithPolicy(RateLimitPolicy policy)
    {
        long fullLevel = policy.Capacity * Scale;
        long added = Level < 0 ? 0 : Math.Max(0, fullLevel - FullLevel);
        return this with { Level = Math.Min(Level + added, fullLevel), Policy = policy };
    }

    internal override long WaitFor(long cost) => TimeToRefill((cost * Scale) - Level);

    internal override RateMeter Take(long cost)
    {
        long level = Level - (cost * Scale);
        return this with { Level = level, Reserved = level < 0 ? Reserved.Add(cost) : default };
    }

    /// <summary>
    /// Deducts tokens that were taken under another policy, but does not lower the level below zero. Otherwise traffic under a faster
    /// policy would build up a debt without bound.
    /// </summary>
    internal override RateMeter Charge(long cost) => this with { Level = Math.Max(Level - (cost * Scale), Math.Min(Level, 0)) };

    internal override RateMeter Refund(long cost)
    {
        // Limit the refund to the free space in the bucket. Tokens already refilled for the first waiter do not show in the negative level,
        // but must count as being in the bucket; otherwise the refund could exceed the burst.
        long space = Math.Max(0, FullLevel - (HasReservations ? Reserved.MaxRefilledForFirst(Level) : Level));
        long added = (long)Int128.Min((Int128)cost * Scale, space);
        return this with { Level = Level + added, ShiftMs = ShiftMs + (HasReservations ? TimeToRefill(added) : 0) };
    }

    /// <summary>
    /// Cancels a reservation if it is the last one; otherwise returns null. The waiters behind an earlier reservation would keep their due
    /// times, so a new request that received the freed tokens would be served at the same time as one of them.
    /// </summary>
    internal override RateMeter? CancelReservation(long cost, long due) =>
        LastDueAt > due + RoundingMs ? null : this with { Level = Math.Min(Level + (cost * Scale), FullLevel) };

    /// <summary>The milliseconds needed to raise the level by an amount, rounded up.</summary>
    private long TimeToRefill(long amount)
    {
        Int128 perWindow = (Int128)Policy.Limit * Scale;
        return amount <= 0 ? 0 : (long)Int128.Min((((Int128)amount * Policy.WindowMs) + perWindow - 1) / perWindow, MaxTimeMs);
    }
}

/// <summary>A constant-size summary of the costs of a bucket's reservations. The individual reservations are not stored.</summary>
/// <param name="Divisor">The greatest common divisor of the costs; 0 if there are no reservations.</param>
/// <param name="Max">The largest cost.</param>
internal readonly record struct ReservedCosts(long Divisor, long Max)
{
    internal ReservedCosts Add(long cost) => new((long)BigInteger.GreatestCommonDivisor(Divisor, cost), Math.Max(Max, cost));

    /// <summary>An upper bound of the amount already refilled for the first waiter. It is exact if all costs are equal.</summary>
    /// <param name="level">The bucket's level, whose magnitude is the amount still owed to all waiters together.</param>
    internal long MaxRefilledForFirst(long level)
    {
        long unit = Divisor * TokenBucket.Scale;
        return (Max * TokenBucket.Scale) - unit + (level % unit == 0 ? 0 : unit + (level % unit));
    }
}
