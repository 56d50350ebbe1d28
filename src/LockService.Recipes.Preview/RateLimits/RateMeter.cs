namespace LockService.Recipes.Preview.RateLimits;

/// <summary>
/// The tokens taken from a rate limit as one policy counts them: an immutable <see cref="SlidingWindow"/> or <see cref="TokenBucket"/>.
/// </summary>
/// <param name="At">The time that the meter describes, on the shared clock.</param>
/// <param name="Policy">The policy of the last request that used this meter.</param>
internal abstract record RateMeter(long At, RateLimitPolicy Policy)
{
    /// <summary>
    /// The running total of milliseconds by which refunds have moved reservations earlier. The znode does not list the waiters, so a refund
    /// cannot update their due times. Instead each waiter remembers this value from when it reserved: if it was 200 then and is 500 now,
    /// the waiter is due 300 ms earlier.
    /// </summary>
    internal long ShiftMs { get; init; }

    /// <summary>
    /// When this meter may be dropped, on the shared clock: the time at which the last tokens taken under its own policy expire. Tokens
    /// charged from other policies do not extend it, so the meter of a policy that is no longer used eventually disappears.
    /// </summary>
    internal long KeepUntil { get; init; }

    /// <summary>The tokens that can be taken without waiting.</summary>
    internal abstract long Remaining { get; }

    /// <summary>
    /// The tokens that count against the limit: those taken and not yet expired or refilled, and those reserved by waiters.
    /// </summary>
    internal abstract long Used { get; }

    /// <summary>
    /// The milliseconds until all <see cref="Used"/> tokens have expired or been refilled, so that the whole limit is available.
    /// </summary>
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

    /// <summary>Carries the state over to another policy of the same algorithm.</summary>
    internal abstract RateMeter WithPolicy(RateLimitPolicy policy);

    /// <summary>How long a request for this many tokens must wait, behind all earlier reservations.</summary>
    internal abstract long WaitFor(long cost);

    /// <summary>Takes tokens, or reserves them for the time given by <see cref="WaitFor"/>.</summary>
    internal abstract RateMeter Take(long cost);

    /// <summary>
    /// Records tokens that a request with another policy took from the same limit. Unlike <see cref="Take"/>, this never creates a
    /// reservation: the tokens count as taken at <see cref="At"/>, even if this meter has too few left.
    /// </summary>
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
