using LockService.Client.Calls;

namespace LockService.Client.Leasing;

/// <summary>
/// The client's conservative view of a lease. Its expiry is counted from when the granting or renewing request was sent, so it is never
/// later than the service's. Every check reads the clock, because the process may have been paused and the <see cref="LeaseWatchdog"/> may
/// be late. A lost lease stays lost. Thread-safe.
/// </summary>
internal sealed class Lease : IDisposable
{
    private static readonly TimeSpan s_minCheckDelay = TimeSpan.FromMilliseconds(1);

    private readonly Lock _gate = new();
    private readonly TimeProvider _clock;
    private readonly TimeSpan _margin;
    private readonly CancellationTokenSource _lost = new();
    private readonly CancellationTokenSource _disposed = new();
    private volatile bool _isLost;
    private volatile bool _isDisposed;
    private volatile bool _isGivenUp;
    private bool _isRenewalRejected;
    private int _pendingReleases;
    private long _expiry;

    /// <summary>What telemetry knows about the lease; null before it is handed to the application, and after it has ended.</summary>
    private (string Kind, long Since)? _hold;

    /// <summary>Null before the lease is handed to the application, and once its loss has been logged.</summary>
    private Action? _logLoss;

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
        Watch();
    }

    internal string Id { get; }

    /// <summary>The path of the request that acquired the lease. Its release goes to the same instance.</summary>
    internal string? Route { get; init; }

    /// <summary>The kind and the name of the leased resource, such as <c>locks/report</c>; null for a test double.</summary>
    internal string? Resource => Route is null ? null : Routing.ResourceOf(Route);

    /// <summary>Cancelled an instant after the watchdog or a read of <see cref="IsHeld"/> finds that the lease is lost.</summary>
    internal CancellationToken Lost => _isLost && !_lost.IsCancellationRequested ? new CancellationToken(canceled: true) : _lost.Token;

    /// <summary>Cancelled when the holder ends the lease. <see cref="Lost"/> no longer stops work at the deadline after that.</summary>
    internal CancellationToken Disposed => _disposed.Token;

    /// <summary>The time until the lease can expire; negative if it may have expired already.</summary>
    internal TimeSpan Remaining => _clock.GetElapsedTime(_clock.GetTimestamp(), Volatile.Read(ref _expiry));

    /// <summary>Whether the service has confirmed that the lease has ended.</summary>
    internal bool HasEnded { get; private set; }

    /// <summary>Whether the service declined to extend this lease of a message because of the queue's <c>maxHoldMs</c>.</summary>
    internal bool RanOutOfTime { get; set; }

    /// <summary>Whether work under the lease may continue.</summary>
    internal bool IsHeld
    {
        get
        {
            if (!_isLost && Remaining <= _margin)
            {
                Lose();
            }

            return !_isLost;
        }
    }

    /// <summary>Whether the lease was held until <see cref="GiveUp"/>.</summary>
    internal bool IsGivenUp => _isGivenUp;

    /// <summary>Whether the lease is held, or was given up and may still exist at the service.</summary>
    internal bool NeedsRenewal => IsHeld || (_isGivenUp && !_isRenewalRejected && Remaining > TimeSpan.Zero);

    /// <summary>Starts measuring the hold time.</summary>
    /// <param name="kind">The value of <see cref="ClientTelemetry.KindTag"/>.</param>
    /// <param name="logLoss">Called at most once, under a lock and possibly on the watchdog's thread, so it must not block.</param>
    internal void BeginHold(string kind, Action logLoss)
    {
        lock (_gate)
        {
            _hold = (kind, _clock.GetTimestamp());
            _logLoss = logLoss;
            if (_isLost)
            {
                LogLossOnce();
            }
        }
    }

    /// <summary>Logs that the lease was lost, unless that has been logged. A release or an ack can be the first to find the loss.</summary>
    internal void LogLossOnce()
    {
        lock (_gate)
        {
            _logLoss?.Invoke();
            _logLoss = null;
        }
    }

    /// <summary>Records a renewal. No renewal shortens a lease, so the latest expiry holds in whatever order the responses arrive.</summary>
    internal void Extend(long countedFrom, TimeSpan duration)
    {
        lock (_gate)
        {
            if ((!_isLost || _isGivenUp) && !HasEnded)
            {
                Volatile.Write(ref _expiry, Math.Max(_expiry, ExpiryOf(countedFrom, duration)));
            }
        }
    }

    /// <summary>Records that the service has ended the lease. Another client may already hold the resource.</summary>
    internal void End()
    {
        // The expiry comes first: code that is woken by the loss must not find time remaining.
        lock (_gate)
        {
            HasEnded = true;
            Volatile.Write(ref _expiry, _clock.GetTimestamp());
        }

        Lose();
    }

    /// <summary>
    /// Records that a renewal found the lease gone. That is no loss if the holder has released the lease meanwhile. If a release is
    /// pending, the loss is deferred until that request has ended. The lease's deadline still applies meanwhile.
    /// </summary>
    internal void RenewalRejected()
    {
        lock (_gate)
        {
            _isRenewalRejected = true;
        }

        EndIfRejected();
    }

    /// <summary>Call before sending a request that may release the lease.</summary>
    internal void BeginPendingRelease()
    {
        lock (_gate)
        {
            _pendingReleases++;
        }
    }

    /// <summary>Records that a pending release threw. Unless it was certainly not applied, another client may hold the resource now.</summary>
    internal void PendingReleaseFailed(Exception failure)
    {
        bool wasNotApplied =
            failure
            is LockServiceException { Code: LockServiceException.Unreachable }
                or LockServiceException { Problem.Status: (>= 400 and < 500) or 503 };
        if (!wasNotApplied && !_isDisposed)
        {
            Lose();
        }
    }

    /// <summary>Call after recording the result of a pending release. Reports a deferred loss, unless the lease was released.</summary>
    internal void EndPendingRelease()
    {
        lock (_gate)
        {
            _pendingReleases--;
        }

        EndIfRejected();
    }

    /// <summary>Marks the lease as lost. Cancellation callbacks run on another thread, so this is safe to call under a lock.</summary>
    internal void Lose()
    {
        lock (_gate)
        {
            if (_isLost)
            {
                return;
            }

            _isLost = true;
            LeaseWatchdog.Cancel(this);
            LossNotifier.Cancel(_lost);
            if (!_isDisposed)
            {
                LogLossOnce();
            }
        }

        EndHold();
    }

    /// <summary>
    /// Asks the work to stop, by cancelling <see cref="Lost"/>. Renewals continue until the release, so that no other holder starts while the
    /// work is still running. Telemetry does not count the lease as lost.
    /// </summary>
    internal void GiveUp()
    {
        if (IsHeld)
        {
            _isGivenUp = true;
        }

        Dispose();
        Lose();
    }

    /// <summary>Marks the lease as lost if its deadline has passed, and otherwise schedules the next check.</summary>
    internal void Watch()
    {
        if (_isDisposed || !IsHeld)
        {
            return;
        }

        lock (_gate)
        {
            if (!_isDisposed && !_isLost)
            {
                LeaseWatchdog.Schedule(this, Durations.Max(Remaining - _margin, s_minCheckDelay));
            }
        }
    }

    /// <summary>Stops watching the deadline. After this, <see cref="Lost"/> is cancelled only by a read of <see cref="IsHeld"/>.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            LeaseWatchdog.Cancel(this);
        }

        _ = _disposed.CancelAsync();
        EndHold();
    }

    private void EndIfRejected()
    {
        lock (_gate)
        {
            if (!_isRenewalRejected || _pendingReleases > 0 || _isDisposed)
            {
                return;
            }
        }

        End();
    }

    private void EndHold()
    {
        (string Kind, long Since)? hold;
        bool isLost;
        lock (_gate)
        {
            (hold, _hold) = (_hold, null);
            isLost = _isLost;
        }

        if (hold is var (kind, since))
        {
            ClientTelemetry.RecordHold(kind, _clock.GetElapsedTime(since), isLost);
        }
    }

    private long ExpiryOf(long countedFrom, TimeSpan duration) => countedFrom + (long)(duration.TotalSeconds * _clock.TimestampFrequency);
}
