using LockService.Client.Calls;
using Microsoft.Extensions.Logging;

namespace LockService.Client.Leasing;

/// <summary>
/// Renews leases in batches, after a third of their TTL. Until a renewal succeeds, another is sent every twelfth of the TTL, even while
/// earlier requests hang. Thread-safe.
/// </summary>
/// <param name="renew">
/// Sends one request and returns each lease's new duration, counted from sending. Lost leases are null or missing. The second
/// argument is the timestamp by which the request is resent.
/// </param>
/// <param name="maxBatchSize">The maximum number of leases per request.</param>
/// <param name="clock">The clock.</param>
/// <param name="logger">Receives failed renewals.</param>
internal sealed partial class Renewals(
    Func<string[], long, CancellationToken, Task<IReadOnlyDictionary<string, TimeSpan?>>> renew,
    int maxBatchSize,
    TimeProvider clock,
    ILogger logger
)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<Lease, Entry> _held = [];
    private ITimer? _timer;

    /// <summary>The timestamp at which the timer fires. Knowing it saves a pass over all leases for each new one.</summary>
    private long _timerDueAt = long.MaxValue;

    /// <summary>Starts renewing a lease, until it is lost or removed.</summary>
    /// <param name="lease">The lease.</param>
    /// <param name="ttl">The lease's TTL.</param>
    /// <param name="holder">The lease's handle; null for a message.</param>
    internal void Add(Lease lease, TimeSpan ttl, LeaseHandle? holder = null)
    {
        lock (_gate)
        {
            _timer ??= Background.CreateTimer(clock, OnTimer);
            var entry = new Entry(lease, ToTicks(ttl), holder) { DueAt = clock.GetTimestamp() + ToTicks(lease.Remaining - (ttl * 2 / 3)) };
            _held.Add(lease, entry);
            FireBy(entry.DueAt);
        }
    }

    internal bool IsEmpty
    {
        get
        {
            lock (_gate)
            {
                return _held.Count == 0;
            }
        }
    }

    /// <summary>Returns the holder of a lease that is being renewed, or null.</summary>
    internal LeaseHandle? FindHolder(string leaseId)
    {
        lock (_gate)
        {
            return _held.Values.FirstOrDefault(entry => entry.Lease.Id == leaseId)?.Holder;
        }
    }

    /// <summary>Renews leases immediately, to find out whether they were revoked.</summary>
    /// <param name="fencingToken">The token of the leases; null for all.</param>
    internal void RenewNow(long? fencingToken) => SendDue(isSuspect: entry => fencingToken is null || entry.FencingToken == fencingToken);

    /// <summary>Stops renewing a lease. A renewal in flight may still reach the service, which is harmless.</summary>
    internal void Remove(Lease lease)
    {
        lock (_gate)
        {
            bool wasRemoved = _held.Remove(lease);
            if (wasRemoved && _held.Count == 0)
            {
                SetTimer(long.MaxValue);
            }
        }
    }

    internal Lease[] ToArray()
    {
        lock (_gate)
        {
            return [.. _held.Keys];
        }
    }

    private void OnTimer()
    {
        try
        {
            SendDue(isSuspect: _ => false);
        }
        catch (Exception)
        {
            // Memory ran out or the logger threw, so nothing can be logged. If this lasts, the watchdog reports the leases as lost.
            _timer!.Change(s_delayAfterError, Timeout.InfiniteTimeSpan);
        }
    }

    private void SendDue(Func<Entry, bool> isSuspect)
    {
        List<Entry> batch = [];
        long now = clock.GetTimestamp();
        lock (_gate)
        {
            // Each revocation in the service and each renewal of the shortest lease comes here, beside any number of other leases. So
            // this one pass only compares numbers. It includes leases that are almost due, so that their schedules converge on one request.
            List<Entry> candidates = [];
            long nextDueAt = long.MaxValue;
            foreach (Entry entry in _held.Values)
            {
                if (entry.IsAlmostDue(now) || isSuspect(entry))
                {
                    candidates.Add(entry);
                }
                else
                {
                    nextDueAt = Math.Min(nextDueAt, entry.DueAt);
                }
            }

            bool isAnyDue = candidates.Exists(entry => entry.DueAt <= now || isSuspect(entry));
            foreach (Entry entry in candidates)
            {
                if (isAnyDue && !entry.Lease.NeedsRenewal)
                {
                    _held.Remove(entry.Lease);
                    continue;
                }

                if (isAnyDue)
                {
                    entry.RecordSend(now, isExtra: isSuspect(entry));
                    batch.Add(entry);
                }

                nextDueAt = Math.Min(nextDueAt, entry.DueAt);
            }

            SetTimer(nextDueAt);
        }

        foreach (Entry[] part in batch.Chunk(maxBatchSize))
        {
            _ = RenewAsync(part, now);
        }
    }

    private async Task RenewAsync(Entry[] batch, long sentAt)
    {
        try
        {
            long resendAt = sentAt + batch.Min(entry => entry.ResendAfter);
            using var limit = new CancellationTokenSource(Durations.Max(batch.Max(entry => entry.Lease.Remaining), TimeSpan.Zero));
            IReadOnlyDictionary<string, TimeSpan?> result = await renew([.. batch.Select(entry => entry.Lease.Id)], resendAt, limit.Token)
                .ConfigureAwait(false);
            lock (_gate)
            {
                foreach (Entry entry in batch)
                {
                    if (result.GetValueOrDefault(entry.Lease.Id) is { } duration)
                    {
                        entry.Lease.Extend(sentAt, duration);
                        (entry.DueAt, entry.IsResend) = (sentAt + ToTicks(duration / 3), false);
                    }
                    else
                    {
                        entry.Lease.RenewalRejected();
                    }
                }
            }
        }
        catch (Exception e)
        {
            // The next attempt is already scheduled. A malformed response, for example from a proxy, counts as a failure.
            Log.Failed(logger, batch.Length, e.Message);
        }
    }

    private long ToTicks(TimeSpan time) => (long)(time.TotalSeconds * clock.TimestampFrequency);

    /// <summary>Without leases the timer is stopped, so it needs no disposal.</summary>
    private void SetTimer(long dueAt)
    {
        _timerDueAt = long.MaxValue;
        if (dueAt == long.MaxValue)
        {
            _timer?.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        FireBy(dueAt);
    }

    private void FireBy(long dueAt)
    {
        if (dueAt < _timerDueAt)
        {
            _timerDueAt = dueAt;
            _timer!.Change(Durations.Max(clock.GetElapsedTime(clock.GetTimestamp(), dueAt), s_minTimerDelay), Timeout.InfiniteTimeSpan);
        }
    }

    private static readonly TimeSpan s_minTimerDelay = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan s_delayAfterError = TimeSpan.FromMilliseconds(50);

    /// <summary>Its times are in the ticks of the clock's timestamps.</summary>
    private sealed record Entry(Lease Lease, long Ttl, LeaseHandle? Holder)
    {
        internal long? FencingToken { get; } = Holder?.FencingToken;

        /// <summary>The timestamp of the next renewal.</summary>
        internal long DueAt { get; set; }

        /// <summary>Whether the next renewal is a resend, because the last one has not succeeded.</summary>
        internal bool IsResend { get; set; }

        internal long ResendAfter => Ttl / 12;

        /// <summary>Whether half of the interval has passed. A lease whose renewal has just been sent does not join the next request.</summary>
        internal bool IsAlmostDue(long now) => DueAt - now <= (IsResend ? ResendAfter / 2 : Ttl / 6);

        internal void RecordSend(long now, bool isExtra)
        {
            // An extra renewal may hang on a frozen instance too, so it must not postpone the resend, which fails over.
            bool keepsResend = isExtra && IsResend && DueAt > now;
            if (!keepsResend)
            {
                (DueAt, IsResend) = (now + ResendAfter, true);
            }
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "{Count} lease(s) could not be renewed yet: {Reason}")]
        internal static partial void Failed(ILogger logger, int count, string reason);
    }
}
