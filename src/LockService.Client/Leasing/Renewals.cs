using Microsoft.Extensions.Logging;

namespace LockService.Client.Leasing;

/// <summary>
/// Renews leases, all that are due or soon due in one request. A request that hangs delays no other: while one gets no answer the next one is sent, perhaps to
/// another instance.
/// </summary>
/// <param name="renew">Sends one request, and returns how long each lease lasts from its sending; null for those that are lost.</param>
/// <param name="most">The most leases of one request.</param>
/// <param name="clock">The clock.</param>
/// <param name="logger">Hears of renewals that fail.</param>
internal sealed partial class Renewals(
    Func<string[], CancellationToken, Task<IReadOnlyDictionary<string, TimeSpan?>>> renew,
    int most,
    TimeProvider clock,
    ILogger logger
) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly List<Renewed> _held = [];
    private ITimer? _timer;

    /// <summary>Renews a lease from now on, until it is lost or removed.</summary>
    /// <param name="lease">The lease.</param>
    /// <param name="ttl">How long a renewal makes it last.</param>
    /// <param name="holder">Who uses it. Once that is garbage, nobody can release the lease any more, and it is left to end.</param>
    internal void Add(Lease lease, TimeSpan ttl, object holder)
    {
        lock (_gate)
        {
            _timer ??= clock.CreateTimer(
                static renewals => ((Renewals)renewals!).SendDue(),
                this,
                Timeout.InfiniteTimeSpan,
                Timeout.InfiniteTimeSpan
            );
            _held.Add(
                new Renewed(lease, ttl, new WeakReference(holder)) { DueIn = lease.Remaining - (ttl * 2 / 3), SetAt = clock.GetTimestamp() }
            );
            SetTimer();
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

    /// <summary>Renews leases at once, since they may be lost.</summary>
    /// <param name="which">Chooses them by who uses them.</param>
    internal void RenewNow(Func<object?, bool> which)
    {
        lock (_gate)
        {
            foreach (Renewed one in _held.Where(one => which(one.Holder.Target)))
            {
                one.DueIn = TimeSpan.Zero;
            }
        }

        SendDue();
    }

    /// <summary>Ends the renewals of a lease. One that is under way may still reach the service, where it finds nothing to renew.</summary>
    internal void Remove(Lease lease)
    {
        lock (_gate)
        {
            _held.RemoveAll(one => one.Lease == lease);
        }
    }

    /// <summary>Ends all renewals, and tells which leases there were.</summary>
    internal IReadOnlyList<Lease> RemoveAll()
    {
        lock (_gate)
        {
            Lease[] all = [.. _held.Select(one => one.Lease)];
            _held.Clear();
            return all;
        }
    }

    public void Dispose() => _timer?.Dispose();

    private void SendDue()
    {
        Renewed[] batch = [];
        lock (_gate)
        {
            _held.RemoveAll(one => !one.Lease.IsHeld || !one.Holder.IsAlive);
            if (_held.Exists(one => Left(one) <= TimeSpan.Zero))
            {
                // Those that would be due soon come along: from then on they are due together.
                batch = [.. _held.Where(one => Left(one) <= one.Ttl / 6)];
                foreach (Renewed one in batch)
                {
                    (one.DueIn, one.SetAt) = (one.Ttl / 12, clock.GetTimestamp());
                }
            }

            SetTimer();
        }

        foreach (Renewed[] part in batch.Chunk(most))
        {
            _ = RenewAsync(part);
        }
    }

    private async Task RenewAsync(Renewed[] batch)
    {
        long sentAt = clock.GetTimestamp();
        try
        {
            using var limit = new CancellationTokenSource(
                batch.Max(one => one.Lease.Remaining) is var left && left > TimeSpan.Zero ? left : TimeSpan.Zero
            );
            IReadOnlyDictionary<string, TimeSpan?> answer = await renew([.. batch.Select(one => one.Lease.Id)], limit.Token)
                .ConfigureAwait(false);
            lock (_gate)
            {
                foreach (Renewed one in batch)
                {
                    if (answer.GetValueOrDefault(one.Lease.Id) is { } lasting)
                    {
                        one.Lease.Extend(sentAt, lasting);
                        (one.DueIn, one.SetAt) = (lasting / 3, sentAt);
                    }
                    else
                    {
                        one.Lease.End();
                    }
                }
            }
        }
        catch (Exception e)
        {
            // The next attempt is on its way already. An answer that makes no sense, from a proxy for instance, is none.
            Log.Failed(logger, batch.Length, e.Message);
        }
    }

    private TimeSpan Left(Renewed one) => one.DueIn - clock.GetElapsedTime(one.SetAt);

    private void SetTimer()
    {
        if (_held.Count > 0)
        {
            TimeSpan first = _held.Min(Left);
            _timer!.Change(first > s_least ? first : s_least, Timeout.InfiniteTimeSpan);
        }
    }

    private static readonly TimeSpan s_least = TimeSpan.FromMilliseconds(1);

    private sealed record Renewed(Lease Lease, TimeSpan Ttl, WeakReference Holder)
    {
        /// <summary>After what time, counted from <see cref="SetAt"/>, the next request is sent.</summary>
        internal TimeSpan DueIn { get; set; }

        internal long SetAt { get; set; }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "{Count} leases could not be renewed yet: {Reason}")]
        internal static partial void Failed(ILogger logger, int count, string reason);
    }
}
