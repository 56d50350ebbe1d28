using System.Collections.Immutable;

namespace LockService.Recipes.RateLimits;

/// <summary>The content of a rate limit's znode: one meter for each policy that is in use under this name.</summary>
/// <remarks>
/// Requests bring their own policy. With a single meter, a request with a short window would discard entries that still count for a longer
/// one, and a request with a fast refill would fill a slow bucket. So each request is checked against the meter of its own policy and
/// charged to all meters. Normally all clients agree on the policy, and there is one meter.
/// </remarks>
/// <param name="LastTakenAt">The shared time of the last successful take.</param>
/// <param name="Meters">1 to <see cref="MaxMeters"/> meters. The first belongs to the last successful take.</param>
internal sealed record RateLimit(long LastTakenAt, ImmutableArray<RateMeter> Meters)
{
    /// <summary>
    /// The maximum number of meters per limit. If another policy is used, the meter that would expire first is dropped. Its tokens still
    /// count, because every take is charged to all meters.
    /// </summary>
    internal const int MaxMeters = 4;

    /// <summary>Returns the meter against which a request is checked, advanced to the present.</summary>
    /// <param name="limit">Null if nothing has been taken.</param>
    /// <param name="policy">The policy of the request.</param>
    /// <param name="time">The present.</param>
    internal static RateMeter MeterFor(RateLimit? limit, RateLimitPolicy policy, RateLimitTime time)
    {
        if (limit is null)
        {
            return RateMeter.Unused(policy, time.For(policy));
        }

        if (limit.Find(policy) is { } own)
        {
            return limit.Advance(own.WithPolicy(policy), time);
        }

        // A new policy starts from the strictest of the existing meters.
        RateMeter strictest = limit
            .Meters.Select(meter => limit.Convert(meter, policy, time))
            .MaxBy(meter => (meter.WaitFor(1), meter.Used))!;
        return strictest with { ShiftMs = 0, KeepUntil = 0 };
    }

    /// <summary>Records a successful take.</summary>
    /// <param name="limit">The state before the take; null if nothing had been taken.</param>
    /// <param name="taken">The request's own meter after the take.</param>
    /// <param name="cost">The tokens that were taken.</param>
    /// <param name="time">The present.</param>
    internal static RateLimit AfterTake(RateLimit? limit, RateMeter taken, long cost, RateLimitTime time)
    {
        long expiresInMs = taken.At + taken.ResetMs - time.For(taken.Policy);
        RateMeter own = taken with { KeepUntil = Math.Max(taken.KeepUntil, time.Shared + expiresInMs) };
        if (limit is null)
        {
            return new RateLimit(time.Shared, [own]);
        }

        IEnumerable<RateMeter> others = limit
            .Meters.Where(meter => !meter.Policy.SharesMeterWith(own.Policy) && meter.KeepUntil > time.Shared)
            .OrderByDescending(meter => meter.KeepUntil)
            .Take(MaxMeters - 1)
            .Select(meter => limit.Advance(meter, time).Charge(cost));
        return new RateLimit(Math.Max(limit.LastTakenAt, time.Shared), [own, .. others]);
    }

    /// <summary>The stored meter for a policy; null if there is none.</summary>
    internal RateMeter? Find(RateLimitPolicy policy) => Meters.FirstOrDefault(meter => meter.Policy.SharesMeterWith(policy));

    /// <summary>Returns granted tokens to all meters.</summary>
    internal RateLimit Refund(long cost, RateLimitTime time) =>
        this with
        {
            Meters = [.. Meters.Select(meter => Advance(meter, time).Refund(cost))],
        };

    /// <summary>Forgets all granted tokens, but keeps reservations: their waiters are still going to use them.</summary>
    /// <returns>Null if there are no reservations.</returns>
    internal RateLimit? Reset(RateLimitTime time) =>
        Meters.Any(meter => Advance(meter, time).HasReservations) ? Refund(long.MaxValue, time) : null;

    /// <summary>Whether any reservation is due earlier than in a previous state, so that waiters must be notified.</summary>
    internal bool HasShiftedSince(RateLimit before) => Meters.Zip(before.Meters).Any(pair => pair.First.ShiftMs != pair.Second.ShiftMs);

    /// <summary>
    /// Whether no token counts any more, so that the znode can be deleted. The shared clock must confirm the end of a calendar period, or
    /// a wall clock that is briefly ahead would erase the count.
    /// </summary>
    internal bool IsExpired(RateLimitTime time) =>
        Meters.All(meter => Advance(meter, time).ResetMs == 0 && (!meter.Policy.IsCalendar || meter.KeepUntil <= time.Shared));

    private RateMeter Advance(RateMeter meter, RateLimitTime time) =>
        meter is SlidingWindow { Policy.IsCalendar: true } calendar && time.Wall < calendar.At
            ? calendar.RewindTo(time.Wall, time.Wall - SinceLastTakeMs(time))
            : meter.AdvanceTo(time.For(meter.Policy));

    private RateMeter Convert(RateMeter meter, RateLimitPolicy policy, RateLimitTime time)
    {
        if (meter.Policy.Burst.HasValue == policy.Burst.HasValue && meter.Policy.Period == policy.Period)
        {
            return Advance(meter.WithPolicy(policy), time);
        }

        // The new policy uses another algorithm or calendar period, so the times of the individual takes cannot be carried over. Treat all
        // tokens as taken at the time of the last take, which can only make the limit stricter.
        long now = time.For(policy);
        long used = Math.Min(Advance(meter, time).Used, policy.Capacity);
        return used > 0 ? RateMeter.Unused(policy, now - SinceLastTakeMs(time)).Charge(used).AdvanceTo(now) : RateMeter.Unused(policy, now);
    }

    private long SinceLastTakeMs(RateLimitTime time) => Math.Max(0, time.Shared - LastTakenAt);
}
