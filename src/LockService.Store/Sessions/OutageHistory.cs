namespace LockService.Store.Sessions;

/// <summary>The outages of an instance. An outage is any time in which the instance is unready. Thread-safe.</summary>
/// <remarks>
/// Holders cannot renew during an outage: their requests fail, or a load balancer does not even forward them. So an outage counts towards
/// no TTL (<see cref="Extend"/>). The instance becomes ready only after the outage has been recorded here, so code that checks readiness
/// before it expires a lease always sees the extension.
/// </remarks>
internal sealed class OutageHistory
{
    /// <summary>
    /// Load balancers and clients that back off need time to notice the end of an outage. So every lease then has this many times the
    /// outage's length left, up to <see cref="s_maxTimeToRenew"/>.
    /// </summary>
    private const int TimeToRenewFactor = 5;

    private static readonly TimeSpan s_maxTimeToRenew = TimeSpan.FromSeconds(5);

    private readonly TimeProvider _clock;
    private readonly Lock _gate = new();
    private volatile Snapshot _state;

    /// <summary>Starts with an outage, which lasts until the first session is usable.</summary>
    internal OutageHistory(TimeProvider clock)
    {
        _clock = clock;
        long now = clock.GetTimestamp();
        _state = new Snapshot(now, TimeSpan.Zero, now, now + Ticks(s_maxTimeToRenew));
    }

    /// <summary>How long the current outage has lasted; null if there is none.</summary>
    internal TimeSpan? Current => _state.OngoingSince is { } since ? _clock.GetElapsedTime(since) : null;

    /// <summary>The total length of the outages that have ended.</summary>
    internal TimeSpan Total => _state.Total;

    /// <summary>Records that the instance is unready, unless that is already known.</summary>
    /// <param name="since">The timestamp of the first request that got no timely reply. A failure is always noticed later than it began.</param>
    internal void Begin(long since)
    {
        lock (_gate)
        {
            Snapshot state = _state;
            _state = state with { OngoingSince = Math.Max(state.LastEndedAt, Math.Min(since, state.OngoingSince ?? since)) };
        }
    }

    /// <summary>Ends the current outage, if there is one and no cause remains.</summary>
    /// <param name="hasRecovered">Evaluated atomically with <see cref="Begin"/>, so that a new cause cannot be overlooked.</param>
    internal void EndIf(Func<bool> hasRecovered)
    {
        lock (_gate)
        {
            if (Current is { } length && hasRecovered())
            {
                long now = _clock.GetTimestamp();
                long renewUntil = now + Math.Min(TimeToRenewFactor * Ticks(length), Ticks(s_maxTimeToRenew));
                _state = new Snapshot(null, Total + length, now, Math.Max(renewUntil, _state.RenewUntil));
            }
        }
    }

    /// <summary>Extends the countdown of a lease by the outages since it began, but to at most one TTL after the last outage.</summary>
    /// <param name="end">The timestamp at which the countdown would end without outages.</param>
    /// <param name="earlier">The <see cref="Total"/> when the countdown began.</param>
    /// <returns>The timestamp at which the countdown ends.</returns>
    internal long Extend(long end, TimeSpan earlier, TimeSpan ttl)
    {
        Snapshot state = _state;
        long extended = end + Ticks(state.Total - earlier);

        // A countdown gets the time to renew only once in total. Otherwise a connection that breaks again before that time is over would
        // keep a dead holder's lease forever.
        extended = Math.Clamp(state.RenewUntil, extended, extended + Ticks(s_maxTimeToRenew));
        return Math.Max(end, Math.Min(extended, state.LastEndedAt + Ticks(ttl)));
    }

    private long Ticks(TimeSpan time) => (long)(time.TotalSeconds * _clock.TimestampFrequency);

    private sealed record Snapshot(long? OngoingSince, TimeSpan Total, long LastEndedAt, long RenewUntil);
}
