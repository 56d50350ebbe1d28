namespace LockService.Client.Calls;

/// <summary>Limits a warning to one in each interval, however many calls have a reason to log it. Thread-safe.</summary>
internal sealed class LogThrottle(TimeSpan interval, TimeProvider clock)
{
    private long _loggedAt;

    /// <summary>Returns true, and starts a new interval, if the caller should log the warning.</summary>
    internal bool TryEnter()
    {
        long last = Volatile.Read(ref _loggedAt);
        if (last != 0 && clock.GetElapsedTime(last) < interval)
        {
            return false;
        }

        return Interlocked.CompareExchange(ref _loggedAt, clock.GetTimestamp(), last) == last;
    }
}
