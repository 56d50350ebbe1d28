namespace LockService.Recipes.RateLimits;

/// <summary>
/// The tokens taken from a rate limit as one policy counts them: an immutable <see cref="SlidingWindow"/> or <see cref="TokenBucket"/>.
/// </summary>
/// <param name="At">The time that the meter describes, on the policy's clock.</param>
/// <param name="Policy">The policy of the last request that used this meter.</param>
internal abstract record RateMeter(long At, RateLimitPolicy Policy)
{
    /// <summary>
    /// The total milliseconds by which refunds have made reservations due earlier. A waiter computes its new due time by subtracting how
    /// much this value has grown since it reserved, so the znode need not list the waiters.
    /// </summary>
    internal long ShiftMs { get; init; }

    /// <summary>The shared time at which the last tokens taken under this meter's own policy stop counting.</summary>
    internal long KeepUntil { get; init; }

    /// <summary>The tokens that can be taken without waiting.</summary>
    internal abstract long Remaining { get; }

    /// <summary>The tokens that still count, including reserved ones.</summary>
    internal abstract long Used { get; }

    /// <summary>The time until no token counts any more.</summary>
    internal abstract long ResetMs { get; }

    /// <summary>Whether a waiter may have reserved tokens that are not available yet.</summary>
    internal abstract bool HasReservations { get; }

    /// <summary>A meter from which nothing has been taken.</summary>
    internal static RateMeter Unused(RateLimitPolicy policy, long now) =>
        policy.Burst is { } burst ? new TokenBucket(burst * TokenBucket.Scale, now, policy) : new SlidingWindow(now, policy, []);

    /// <summary>
    /// Returns the meter as it is at <paramref name="now"/>, with tokens expired or refilled. A meter never moves backwards: if this
    /// instance's clock is behind that of the last writer, nothing is refilled.
    /// </summary>
    internal abstract RateMeter AdvanceTo(long now);

    /// <summary>Carries the state over to another policy of the same algorithm and calendar period.</summary>
    internal abstract RateMeter WithPolicy(RateLimitPolicy policy);

    /// <summary>How long a request for this many tokens must wait, behind all earlier reservations.</summary>
    internal abstract long WaitFor(long cost);

    /// <summary>Takes tokens, or reserves them for the time given by <see cref="WaitFor"/>.</summary>
    internal abstract RateMeter Take(long cost);

    /// <summary>Counts tokens that were taken under another policy. They count from <see cref="At"/> and reserve nothing.</summary>
    internal abstract RateMeter Charge(long cost);

    /// <summary>
    /// Gives granted tokens back to the meter. All reservations become due earlier by the same amount, so they keep their order and
    /// spacing.
    /// </summary>
    internal abstract RateMeter Refund(long cost);

    /// <summary>Removes the reservation of a waiter that has left.</summary>
    /// <param name="cost">The reserved tokens.</param>
    /// <param name="due">The time for which they were reserved.</param>
    /// <returns>Null if the reservation cannot be found, or if removing it could let later requests exceed the limit.</returns>
    internal abstract RateMeter? CancelReservation(long cost, long due);
}
