using System.Threading.RateLimiting;
using LockService.Api.Limits.Limiters;

namespace LockService.Api.Connections;

/// <summary>
/// Counts a connection against the quota of the client that used it last, because a proxy reuses one connection for many clients.
/// </summary>
internal sealed class ConnectionSlot
{
    private Taken? _taken;
    private volatile bool _closed;

    /// <exception cref="Problems.ProblemException">The client has reached its connection quota.</exception>
    internal void Take(PerClientLimiter quota, string caller, int limit)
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

    /// <summary>Returns the slot when the connection closes.</summary>
    internal void Close()
    {
        _closed = true;
        Change(null);
    }

    private void Change(Taken? taken) => Interlocked.Exchange(ref _taken, taken)?.Lease.Dispose();

    private sealed record Taken(string Caller, RateLimitLease Lease);
}
