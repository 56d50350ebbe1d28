using System.Threading.RateLimiting;

namespace LockService.Api.Guards;

/// <summary>In whose share a connection is: that of the caller who used it last, since a proxy uses one for many.</summary>
internal sealed class ConnectionSeat
{
    private Taken? _taken;
    private volatile bool _closed;

    /// <exception cref="Problems.ProblemException">The caller has as many connections as they may have.</exception>
    internal void Take(CallerQuota quota, string caller, int limit)
    {
        if (Volatile.Read(ref _taken)?.Caller == caller)
        {
            return;
        }

        Change(new Taken(caller, quota.Take(caller, limit)));
        if (_closed)
        {
            Change(null);
        }
    }

    /// <summary>The connection is closed.</summary>
    internal void Close()
    {
        _closed = true;
        Change(null);
    }

    private void Change(Taken? taken) => Interlocked.Exchange(ref _taken, taken)?.Lease.Dispose();

    private sealed record Taken(string Caller, RateLimitLease Lease);
}
