namespace LockService.Client.Calls;

/// <summary>The end of a call's time in a queue. Unlike a timer's due time, it may be centuries away, and may move later.</summary>
/// <param name="clock">The clock.</param>
/// <param name="getRemaining">Returns the time until the deadline.</param>
internal sealed class Deadline(TimeProvider clock, Func<TimeSpan> getRemaining)
{
    private static readonly TimeSpan s_minTimer = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan s_maxTimer = TimeSpan.FromHours(1);

    /// <summary>The time until the deadline; negative after it.</summary>
    internal TimeSpan Remaining => getRemaining();

    internal bool HasPassed => Remaining <= TimeSpan.Zero;

    /// <summary>Waits until the task has ended, the deadline has passed or the token is cancelled. Never throws.</summary>
    internal async Task WaitForAsync(Task task, CancellationToken cancellationToken)
    {
        while (!task.IsCompleted && !HasPassed && !cancellationToken.IsCancellationRequested)
        {
            TimeSpan timeout = Durations.Min(Durations.Max(Remaining, s_minTimer), s_maxTimer);
            await task.WaitAsync(timeout, clock, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
