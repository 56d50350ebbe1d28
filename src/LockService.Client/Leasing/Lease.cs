namespace LockService.Client.Leasing;

/// <summary>
/// The client's conservative view of a lease. Its expiry is counted from when the granting or renewing request was sent, so it is never
/// later than the service's. Every check reads the clock, because the process may have been paused and the timer may be late. A lost lease
/// stays lost. Thread-safe.
/// </summary>
internal sealed class Lease : IDisposable
{
    private static readonly TimeSpan s_minTimerDelay = TimeSpan.FromMilliseconds(1);

    private readonly TimeProvider _clock;
    private readonly TimeSpan _margin;
    private readonly CancellationTokenSource _lost = new();
    private readonly ITimer _timer;
    private long _expiry;

    /// <summary>Starts tracking a lease.</summary>
    /// <param name="id">The lease id.</param>
    /// <param name="countedFrom">The timestamp at which the request was sent.</param>
    /// <param name="duration">How long the lease lasts from that timestamp.</param>
    /// <param name="margin">How long before its expiry the lease counts as lost.</param>
    /// <param name="clock">The clock.</param>
    internal Lease(string id, long countedFrom, TimeSpan duration, TimeSpan margin, TimeProvider clock)
    {
        (Id, _margin, _clock) = (id, margin, clock);
        _expiry = ExpiryOf(countedFrom, duration);
        _timer = clock.CreateTimer(static lease => ((Lease)lease!).SetTimer(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        SetTimer();
    }

    internal string Id { get; }

    /// <summary>Cancelled when the timer or a read of <see cref="IsHeld"/> finds that the lease is lost.</summary>
    internal CancellationToken Lost => _lost.Token;

    /// <summary>The time until the lease can expire; negative if it may have expired already.</summary>
    internal TimeSpan Remaining => _clock.GetElapsedTime(_clock.GetTimestamp(), Volatile.Read(ref _expiry));

    /// <summary>Whether the service has confirmed that the lease has ended.</summary>
    internal bool HasEnded { get; private set; }

    /// <summary>Whether work under the lease may continue.</summary>
    internal bool IsHeld
    {
        get
        {
            if (!_lost.IsCancellationRequested && Remaining <= _margin)
            {
                Lose();
            }

            return !_lost.IsCancellationRequested;
        }
    }

    /// <summary>Records a renewal. Responses can arrive out of order, so the expiry only moves forward.</summary>
    internal void Extend(long countedFrom, TimeSpan duration)
    {
        if (_lost.IsCancellationRequested)
        {
            return;
        }

        long end = ExpiryOf(countedFrom, duration);
        long known = Volatile.Read(ref _expiry);
        while (end > known && Interlocked.CompareExchange(ref _expiry, end, known) is var seen && seen != known)
        {
            known = seen;
        }
    }

    /// <summary>Records that the service has ended the lease. Another client may already hold the resource.</summary>
    internal void End()
    {
        Lose();
        HasEnded = true;
        Volatile.Write(ref _expiry, _clock.GetTimestamp());
    }

    /// <summary>Marks the lease as lost. Cancellation callbacks run on the thread pool, so this is safe to call under a lock.</summary>
    internal void Lose() => _ = _lost.CancelAsync();

    /// <summary>Stops the timer. After this, <see cref="Lost"/> is cancelled only by a read of <see cref="IsHeld"/>.</summary>
    public void Dispose() => _timer.Dispose();

    private void SetTimer()
    {
        if (IsHeld)
        {
            TimeSpan left = Remaining - _margin;
            _timer.Change(left > s_minTimerDelay ? left : s_minTimerDelay, Timeout.InfiniteTimeSpan);
        }
    }

    private long ExpiryOf(long countedFrom, TimeSpan duration) => countedFrom + (long)(duration.TotalSeconds * _clock.TimestampFrequency);
}
