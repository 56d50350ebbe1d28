namespace LockService.Api.Tests;

/// <summary>A monotonic clock that a test can stop, so that a short lease does not age.</summary>
/// <remarks>
/// Timers and the wall clock keep running in real time, so the service's background loops and its store deadline work as usual. The service
/// compares timestamps when a timer fires and sets the timer again if it was early, so a lease expires only after the clock has resumed.
/// </remarks>
internal sealed class StoppableClock : TimeProvider
{
    private readonly Lock _gate = new();
    private long? _stoppedAt;
    private long _offset;

    public override long GetTimestamp()
    {
        lock (_gate)
        {
            return _stoppedAt ?? (base.GetTimestamp() + _offset);
        }
    }

    internal void Stop()
    {
        lock (_gate)
        {
            _stoppedAt = GetTimestamp();
        }
    }

    /// <summary>Lets the clock run on from where it stands. Does nothing if it is running.</summary>
    internal void Resume()
    {
        lock (_gate)
        {
            if (_stoppedAt is { } stoppedAt)
            {
                _offset = stoppedAt - base.GetTimestamp();
                _stoppedAt = null;
            }
        }
    }
}
