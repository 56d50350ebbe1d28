namespace LockService.Client.Calls;

/// <summary>The backoff and the deadline for the retries of one call.</summary>
/// <remarks>
/// A call is retried for the retry timeout, not counting the time that its attempts spent waiting at the service (at most the call's
/// wait in total). A call with a long wait is also retried until that wait has elapsed, so an outage does not end it early.
/// </remarks>
/// <param name="clock">The clock.</param>
/// <param name="sentAt">When the first attempt was sent.</param>
/// <param name="wait">How long the call may wait at the service, for example in a lock's queue.</param>
/// <param name="retryTimeout"><see cref="LockServiceOptions.RetryTimeout"/>.</param>
internal sealed class RetrySchedule(TimeProvider clock, long sentAt, TimeSpan wait, TimeSpan retryTimeout)
{
    private static readonly TimeSpan s_maxBackoff = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The service keeps an idempotency record for two minutes, and would apply a later retry again. The remaining 10 s allow the last retry
    /// to connect and arrive.
    /// </summary>
    private static readonly TimeSpan s_maxUnknownTime = TimeSpan.FromSeconds(110);

    private TimeSpan _backoff = TimeSpan.FromMilliseconds(50);
    private TimeSpan _waitedAtService;

    /// <summary>When the call's idempotency record may expire, counted from its start. Unlimited while a retry can do no harm.</summary>
    private TimeSpan _recordExpiry = TimeSpan.MaxValue;

    /// <summary>The part of the call's wait that has not elapsed yet.</summary>
    internal TimeSpan RemainingWait => Durations.Max(wait - Elapsed, TimeSpan.Zero);

    /// <summary>The time until the deadline.</summary>
    internal TimeSpan Remaining => Durations.Max(Deadline - Elapsed, TimeSpan.Zero);

    /// <summary>Whether a retry could be applied a second time. A process that was suspended can get past its deadline during a delay.</summary>
    internal bool MayHaveOutlivedRecord => Elapsed > _recordExpiry;

    private TimeSpan Elapsed => clock.GetElapsedTime(sentAt);

    private TimeSpan Deadline => Durations.Min(Durations.Max(wait, retryTimeout + _waitedAtService), _recordExpiry);

    /// <summary>Lengthens a <c>Retry-After</c> by up to a quarter.</summary>
    internal static TimeSpan AddJitter(TimeSpan retryAfter) => retryAfter * (1 + (Random.Shared.NextDouble() / 4));

    /// <summary>Records an attempt that may have been applied, and whose duplicate would do harm.</summary>
    /// <param name="attemptSentAt">When the attempt was sent.</param>
    internal void LimitToRecord(long attemptSentAt) =>
        _recordExpiry = Durations.Min(_recordExpiry, clock.GetElapsedTime(sentAt, attemptSentAt) + s_maxUnknownTime);

    /// <summary>Returns the delay before the next attempt: the service's <c>Retry-After</c>, or exponential backoff.</summary>
    /// <param name="failed">The result of the latest attempt.</param>
    /// <param name="hasUntriedInstance">Whether the next attempt goes to another instance, to which <c>Retry-After</c> does not apply.</param>
    /// <returns>Null if the next attempt would start after the deadline.</returns>
    internal TimeSpan? DelayAfter(CallResult failed, bool hasUntriedInstance)
    {
        _waitedAtService = Durations.Min(wait, _waitedAtService + clock.GetElapsedTime(failed.SentAt));

        // Jitter keeps clients that failed together from retrying together.
        double jitter = Random.Shared.NextDouble();
        TimeSpan delay = _backoff * ((1 + jitter) / 2);
        if (!hasUntriedInstance)
        {
            delay = Durations.Max(delay, AddJitter(failed.RetryAfter));
        }

        _backoff = Durations.Min(2 * _backoff, s_maxBackoff);
        return delay < Remaining ? delay : null;
    }
}
