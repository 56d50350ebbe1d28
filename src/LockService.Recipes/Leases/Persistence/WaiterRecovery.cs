using LockService.Recipes.Leases.Model;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Background;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Instances;

namespace LockService.Recipes.Leases.Persistence;

/// <summary>Removes the waiters of dead instances from a queue, and grants the leases that can be granted. Thread-safe.</summary>
internal sealed class WaiterRecovery(
    LeaseStore leaseStore,
    ParkedWaiters parked,
    InstanceLiveness liveness,
    CommitPipelines pipelines,
    BackgroundCleanups cleanups
)
{
    internal void RecoverInBackground(LeaseResource resource) => cleanups.Run(() => RecoverAsync(resource));

    internal async Task RecoverAsync(LeaseResource resource)
    {
        Deadline deadline = pipelines.NewDeadline();

        // Read the queue before the live instances. In the other order, a waiter of an instance that starts in between would look dead.
        LeaseDocument seen = await leaseStore.Of(resource.Kind).ReadAsync(resource.Name, CancellationToken.None);
        parked.Observe(resource, seen);
        HashSet<string> deadSessions = [.. seen.Waiters.Select(waiter => waiter.Session)];
        deadSessions.Remove(ParkedWaiters.ParkedSession);
        deadSessions.ExceptWith(await liveness.ListAliveAsync(deadline));
        await leaseStore.ChangeOneAsync(resource, document => Recover(document, deadSessions), deadline);
    }

    /// <returns>Null if nothing changes.</returns>
    private static LeaseDocument? Recover(LeaseDocument document, HashSet<string> deadSessions)
    {
        if (ReferenceEquals(document, LeaseDocument.Empty))
        {
            return null;
        }

        LeaseDocument next = document;
        Waiter[] alive = Array.FindAll(document.Waiters, waiter => !deadSessions.Contains(waiter.Session));
        if (document.Holders.Length == 0 || document.HasUnsavedRemovals || alive.Length < document.Waiters.Length)
        {
            // A waiter that should take the lease itself may not have done so. Clear IsOffered, so that Advance decides again who is
            // next. Clear IsSuccessor, so that a named successor that does not respond stops blocking the election. Clear Placeholder, so
            // that the write creates a new placeholder with a new TTL if the queue still has no holder.
            next = document with
            {
                Placeholder = null,
                Waiters = Array.ConvertAll(alive, waiter => waiter with { IsOffered = false, IsSuccessor = false }),
            };
        }

        next = next.Advance();
        return ReferenceEquals(next, document) ? null : next;
    }
}
