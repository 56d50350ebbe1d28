namespace LockService.Client.Calls;

/// <summary>
/// When a call whose first try was in vain is tried again, and for how long. There is one deadline for all tries: the client's retry timeout, beside the time for which the
/// service may hold the answer back. That time counts once, however many tries it is spread over, so that silence cannot move the deadline for ever.
/// </summary>
/// <param name="clock">The clock.</param>
/// <param name="sentAt">When the first try was sent.</param>
/// <param name="wait">How long the service may hold the answer back.</param>
/// <param name="retryTimeout">How long the client goes on beside that.</param>
internal sealed class RetrySchedule(TimeProvider clock, long sentAt, TimeSpan wait, TimeSpan retryTimeout)
{
    private static readonly TimeSpan s_longestPause = TimeSpan.FromSeconds(1);

    private TimeSpan _pause = TimeSpan.FromMilliseconds(50);
    private TimeSpan _allowed = retryTimeout;

    /// <summary>What is left of the time to wait.</summary>
    internal TimeSpan Wait { get; private set; } = wait;

    /// <summary>How long the next try may take, beside the time to wait.</summary>
    internal TimeSpan Left => _allowed - clock.GetElapsedTime(sentAt) is var left && left > TimeSpan.Zero ? left : TimeSpan.Zero;

    /// <summary>How long to pause before the next try: for as long as the service wants it, or each time twice as long.</summary>
    /// <param name="vain">What became of the latest try.</param>
    /// <param name="isOtherLeft">Whether the next try is at an instance that was not asked yet, and need not wait for the time that the latest one told.</param>
    /// <returns>Null if another try would come too late.</returns>
    internal TimeSpan? PauseAfter(Answer vain, bool isOtherLeft)
    {
        TimeSpan took = clock.GetElapsedTime(vain.SentAt);
        TimeSpan waited = took < Wait ? took : Wait;
        (Wait, _allowed) = (Wait - waited, _allowed + waited);

        // Whoever was told the same at the same moment must not come back at the same moment.
        double chance = Random.Shared.NextDouble();
        TimeSpan pause =
            vain.Problem!.RetryAfterMs is { } told && !isOtherLeft
                ? TimeSpan.FromMilliseconds(told) * (1 + (chance / 4))
                : _pause * ((1 + chance) / 2);
        _pause = 2 * _pause < s_longestPause ? 2 * _pause : s_longestPause;
        return pause < Left ? pause : null;
    }
}
