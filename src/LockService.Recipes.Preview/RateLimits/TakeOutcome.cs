using System.Text.Json.Serialization;

namespace LockService.Recipes.Preview.RateLimits;

/// <summary>The decision on one take. It is stored with an idempotency key, so that a retry waits for the same reservation.</summary>
/// <param name="Remaining">The tokens that could be taken without waiting after this take.</param>
/// <param name="WaitMs">How long the caller must wait; for a rejected take, how long it would have had to wait.</param>
/// <param name="ResetMs">The time from the decision until no token counts any more.</param>
/// <param name="DueAt">When the wait ends, on the shared clock.</param>
/// <param name="ShiftMs">The meter's <see cref="RateMeter.ShiftMs"/> at the decision.</param>
[method: JsonConstructor]
internal readonly record struct TakeOutcome(long Remaining, long WaitMs, long ResetMs, long DueAt, long ShiftMs)
{
    /// <summary><see cref="ResetMs"/>, reduced by the time that has passed since the decision.</summary>
    internal long ResetMsFrom(long now) => Math.Max(0, ResetMs - Math.Max(0, now - (DueAt - WaitMs)));

    /// <summary>
    /// When the wait ends: <see cref="DueAt"/>, moved earlier by the refunds that the meter has recorded since the decision.
    /// </summary>
    internal long DueAtIn(RateMeter meter) => DueAt - Math.Max(0, meter.ShiftMs - ShiftMs);

    /// <summary>Applies the refunds that have happened since the decision.</summary>
    /// <param name="limit">The current state; null if the limit was deleted, which happens only when no reservation is left.</param>
    /// <param name="policy">The policy of the take.</param>
    /// <param name="now">The present, on the shared clock.</param>
    internal TakeOutcome Refresh(StoredRateLimit? limit, RateLimitPolicy policy, long now)
    {
        if (limit is null)
        {
            return this with { DueAt = Math.Min(DueAt, now) };
        }

        if (limit.Find(policy) is not { } meter || meter.ShiftMs <= ShiftMs)
        {
            return this;
        }

        return this with
        {
            Remaining = StoredRateLimit.MeterFor(limit, policy, now).Remaining,
            DueAt = DueAtIn(meter),
            ShiftMs = meter.ShiftMs,
        };
    }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(TakeOutcome))]
internal sealed partial class TakeOutcomeJson : JsonSerializerContext;
