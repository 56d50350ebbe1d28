using System.Collections.Immutable;

namespace LockService.Recipes.Preview.RateLimits;

/// <summary>The content of a rate limit's znode: one meter for each policy that is in use under this name.</summary>
/// <remarks>
/// A limit has no stored settings: every request states its own policy, such as "100 per minute". A meter (<see cref="RateMeter"/>) counts
/// the taken tokens under one policy. If clients disagree on the policy, a single meter would not be enough: a request with a short window
/// would discard entries that still count for a longer one, and a request with a fast refill would fill a slow bucket. So each request is
/// checked against the meter of its own policy and charged to all meters. Normally all clients agree, and there is one meter.
/// </remarks>
/// <param name="LastTakenAt">When tokens were last taken, in milliseconds on the shared clock.</param>
/// <param name="Meters">1 to <see cref="MaxMeters"/> meters. The first belongs to the last successful take.</param>
internal sealed record StoredRateLimit(long LastTakenAt, ImmutableArray<RateMeter> Meters)
{
    /// <summary>
    /// The maximum number of meters per limit. If a request uses yet another policy, the meter that would expire first is dropped. The
    /// tokens taken under that meter's policy are not forgotten, because they were also charged to the other meters.
    /// </summary>
    internal const int MaxMeters = 4;

    /// <summary>Returns the meter against which a request is checked, advanced to the present.</summary>
    /// <param name="limit">Null if nothing has been taken.</param>
    /// <param name="policy">The policy of the request.</param>
    /// <param name="now">The present, on the shared clock.</param>
    internal static RateMeter MeterFor(StoredRateLimit? limit, RateLimitPolicy policy, long now)
    {
        if (limit is null)
        {
            return RateMeter.Unused(policy, now);
        }

        if (limit.Find(policy) is { } own)
        {
            return own.WithPolicy(policy).AdvanceTo(now);
        }

        // This policy has no meter yet. An empty one would let a client bypass the limit by changing its policy, so convert each existing
        // meter to the new policy and start from the one that allows the least.
        RateMeter strictest = limit
            .Meters.Select(meter => limit.Convert(meter, policy, now))
            .MaxBy(meter => (meter.WaitFor(1), meter.Used))!;
        return strictest with { ShiftMs = 0, KeepUntil = 0 };
    }

    /// <summary>Records a successful take.</summary>
    /// <param name="limit">The state before the take; null if nothing had been taken.</param>
    /// <param name="taken">The request's own meter after the take.</param>
    /// <param name="cost">The tokens that were taken.</param>
    /// <param name="now">The present, on the shared clock.</param>
    internal static StoredRateLimit AfterTake(StoredRateLimit? limit, RateMeter taken, long cost, long now)
    {
        RateMeter own = taken with { KeepUntil = Math.Max(taken.KeepUntil, taken.At + taken.ResetMs) };
        if (limit is null)
        {
            return new StoredRateLimit(now, [own]);
        }

        IEnumerable<RateMeter> others = limit
            .Meters.Where(meter => !meter.Policy.SharesMeterWith(own.Policy) && meter.KeepUntil > now)
            .OrderByDescending(meter => meter.KeepUntil)
            .Take(MaxMeters - 1)
            .Select(meter => meter.AdvanceTo(now).Charge(cost));
        return new StoredRateLimit(Math.Max(limit.LastTakenAt, now), [own, .. others]);
    }

    /// <summary>The stored meter for a policy; null if there is none.</summary>
    internal RateMeter? Find(RateLimitPolicy policy) => Meters.FirstOrDefault(meter => meter.Policy.SharesMeterWith(policy));

    /// <summary>Returns granted tokens to all meters.</summary>
    internal StoredRateLimit Refund(long cost, long now) =>
        this with
        {
            Meters = [.. Meters.Select(meter => meter.AdvanceTo(now).Refund(cost))],
        };

    /// <summary>Forgets all granted tokens, but keeps reservations: their waiters are still going to use them.</summary>
    /// <returns>Null if there are no reservations.</returns>
    internal StoredRateLimit? Reset(long now) =>
        Meters.Any(meter => meter.AdvanceTo(now).HasReservations) ? Refund(long.MaxValue, now) : null;

    /// <summary>Whether any reservation is due earlier than in a previous state, so that waiters must be notified.</summary>
    internal bool HasShiftedSince(StoredRateLimit before) =>
        Meters.Zip(before.Meters).Any(pair => pair.First.ShiftMs != pair.Second.ShiftMs);

    /// <summary>Whether all taken tokens have expired, so that the znode can be deleted.</summary>
    internal bool IsExpired(long now) => Meters.All(meter => meter.AdvanceTo(now).ResetMs == 0);

    private RateMeter Convert(RateMeter meter, RateLimitPolicy policy, long now)
    {
        if (meter.Policy.Burst.HasValue == policy.Burst.HasValue)
        {
            return meter.WithPolicy(policy).AdvanceTo(now);
        }

        // The new policy uses the other algorithm, so the times of the individual takes cannot be carried over. Treat all
        // tokens as taken at the time of the last take, which can only make the limit stricter.
        long used = Math.Min(meter.AdvanceTo(now).Used, policy.Capacity);
        return used > 0 ? RateMeter.Unused(policy, Math.Min(now, LastTakenAt)).Charge(used).AdvanceTo(now) : RateMeter.Unused(policy, now);
    }
}
