using LockService.Store;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Tracking;

/// <summary>
/// Expires overdue leases on behalf of a request that does not wait, such as a read or a try-acquire. Without this, the response would
/// report a dead holder for as long as its lease waits in the backlog of the <see cref="LeaseExpiryMonitor"/>.
/// </summary>
internal sealed class OverdueLeaseExpirer(LeaseExpiryTable expiryTable, ZnodeStore store, TimeProvider clock)
{
    /// <summary>
    /// The maximum number of overdue leases whose end one request waits for. Further overdue leases are only prioritized.
    /// </summary>
    private const int MaxAwaited = 100;

    private static readonly TimeSpan s_maxWait = TimeSpan.FromMilliseconds(500);

    /// <summary>Prioritizes the overdue leases among the given znodes, and waits up to 500 ms for them to end.</summary>
    /// <returns>Whether a lease has ended or changed, so that the caller should read again. False at once if no lease is overdue.</returns>
    internal async ValueTask<bool> TryExpireAsync(IEnumerable<string> leasePaths, CancellationToken cancellationToken)
    {
        List<Task<bool>>? waits = null;
        foreach (string path in leasePaths)
        {
            if (expiryTable.FindOverdue(path) is not { } version)
            {
                continue;
            }

            expiryTable.Prioritize(path);
            waits ??= [];
            if (waits.Count < MaxAwaited)
            {
                waits.Add(WaitForChangeAsync(path, version, cancellationToken));
            }
        }

        if (waits is null)
        {
            return false;
        }

        bool[] hasChanged = await Task.WhenAll(waits);
        return hasChanged.Contains(true);
    }

    /// <summary>
    /// Waits up to 500 ms for a lease's znode to change or be deleted, and returns whether it did. This uses a watch, because another
    /// instance may be the one that ends the lease.
    /// </summary>
    private async Task<bool> WaitForChangeAsync(string path, int version, CancellationToken cancellationToken)
    {
        var deadline = Deadline.After(s_maxWait, clock);
        try
        {
            Watched<Stat?> seen = await store.InSessionAsync(
                (session, token) => session.WatchExistsAsync(path, token),
                deadline,
                CancellationToken.None
            );
            using Watch watch = seen.Watch;
            if (seen.Value?.Version == version)
            {
                await watch.Changed.WaitAsync(deadline.Remaining(clock), clock, cancellationToken);
            }

            return true;
        }
        catch (Exception e) when (e is TimeoutException or StoreUnavailableException)
        {
            // The lease still exists as far as is known, so the response that the caller already has is correct.
            return false;
        }
    }
}
