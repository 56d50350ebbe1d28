using LockService.Store.Documents;

namespace LockService.Recipes.Preview.RateLimits;

/// <summary>
/// How many tokens to take from a rate limit, and the limit to check against. Tokens that were taken under the same name with a different
/// limit, window or burst still count.
/// </summary>
public sealed record TakeOptions
{
    /// <summary>The maximum of <see cref="Limit"/> and <see cref="Burst"/>.</summary>
    public const long MaxLimit = 1_000_000_000;

    /// <summary>The minimum of <see cref="Window"/>.</summary>
    public static readonly TimeSpan MinWindow = TimeSpan.FromMilliseconds(100);

    /// <summary>The maximum of <see cref="Window"/>.</summary>
    public static readonly TimeSpan MaxWindow = TimeSpan.FromDays(31);

    /// <summary>
    /// The tokens to take; 0 only reads the state. Default 1, range 0 to <see cref="Burst"/>, or else <see cref="Limit"/>.
    /// </summary>
    public long Cost { get; init; } = 1;

    /// <summary>The tokens per window. Range 1 to <see cref="MaxLimit"/>.</summary>
    public required long Limit { get; init; }

    /// <summary>The length of the window. Range <see cref="MinWindow"/> to <see cref="MaxWindow"/>.</summary>
    public required TimeSpan Window { get; init; }

    /// <summary>
    /// Makes the limit a token bucket of this capacity. Range 1 to <see cref="MaxLimit"/>. Default null, for a sliding window.
    /// </summary>
    public long? Burst { get; init; }

    /// <summary>How long to wait if too few tokens are available. Default zero, range 0 to 10 min.</summary>
    public TimeSpan Wait { get; init; }

    internal RateLimitPolicy Policy => new(Limit, (long)Window.TotalMilliseconds, Burst);

    internal void ThrowIfInvalid()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(Limit, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Limit, MaxLimit);
        ArgumentOutOfRangeException.ThrowIfLessThan(Burst ?? 1, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Burst ?? 1, MaxLimit);
        ArgumentOutOfRangeException.ThrowIfLessThan(Cost, 0);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Cost, Burst ?? Limit);
        ArgumentOutOfRangeException.ThrowIfLessThan(Window, MinWindow);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Window, MaxWindow);
        ArgumentOutOfRangeException.ThrowIfLessThan(Wait, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Wait, TimeSpan.FromMinutes(10));
    }

    /// <summary>Decides the take. It is effective if tokens were taken or reserved.</summary>
    internal Decision<StoredRateLimit?, TakeOutcome> ApplyTo(StoredRateLimit? limit, long now)
    {
        RateMeter meter = StoredRateLimit.MeterFor(limit, Policy, now);
        long waitMs = meter.WaitFor(Cost);
        bool isTaken = Cost > 0 && waitMs <= Wait.TotalMilliseconds;
        if (isTaken)
        {
            meter = meter.Take(Cost);
            limit = StoredRateLimit.AfterTake(limit, meter, Cost, now);
        }

        return new(isTaken, limit, new TakeOutcome(meter.Remaining, waitMs, meter.ResetMs, meter.At + waitMs, meter.ShiftMs));
    }

    /// <summary>Cancels the reservation of a waiter that has left, if possible. The meters of other policies stay charged.</summary>
    internal Decision<StoredRateLimit?, TakeOutcome> Undo(StoredRateLimit? limit, TakeOutcome taken) =>
        limit?.Find(Policy) is { } meter && meter.CancelReservation(Cost, taken.DueAtIn(meter)) is { } cancelled
            ? new(true, limit with { Meters = limit.Meters.Replace(meter, cancelled) }, default)
            : default;
}
