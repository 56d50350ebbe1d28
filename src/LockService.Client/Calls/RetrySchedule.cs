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

    /// <summary>How long after the deadline the last attempt may still be sent.</summary>
    private static readonly TimeSpan s_margin = TimeSpan.FromSeconds(5);

    private TimeSpan _backoff = TimeSpan.FromMilliseconds(50);
    private TimeSpan _waitedAtService;

    /// <summary>The part of the call's wait that has not elapsed yet.</summary>
    internal TimeSpan RemainingWait => Durations.Max(wait - Elapsed, TimeSpan.Zero);

    /// <summary>The time until the deadline.</summary>
    internal TimeSpan Remaining => Durations.Max(Deadline - Elapsed, TimeSpan.Zero);

    /// <summary>
    /// Whether the process was suspended past the deadline. The service may have dropped the idempotency record by now, so a retry could be
    /// applied a second time.
    /// </summary>
    internal bool IsOverdue => Elapsed > Deadline + s_margin;

    private TimeSpan Elapsed => clock.GetElapsedTime(sentAt);

    private TimeSpan Deadline => Durations.Max(wait, retryTimeout + _waitedAtService);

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
        if (failed.Problem!.RetryAfterMs is { } retryAfterMs && !hasUntriedInstance)
        {
            delay = Durations.Max(delay, TimeSpan.FromMilliseconds(retryAfterMs) * (1 + (jitter / 4)));
        }

        _backoff = Durations.Min(2 * _backoff, s_maxBackoff);
        return delay < Remaining ? delay : null;
    }
}
