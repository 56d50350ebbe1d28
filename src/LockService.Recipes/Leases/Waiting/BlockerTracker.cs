using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Reading;
using LockService.Recipes.Leases.Tracking;
using LockService.Store.Background;

namespace LockService.Recipes.Leases.Waiting;

/// <summary>Keeps a waiter from being blocked forever by leases and waiters whose instance has died.</summary>
internal sealed class BlockerTracker(
    LeaseStore leaseStore,
    LeaseZnodeReader znodes,
    LocalWaiters localWaiters,
    LeaseTable leaseTable,
    WaiterRecovery recovery,
    BackgroundWork background
)
{
    internal static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Tracks the expiry of the leases that block the waiter, in case the instance that tracks them dies. For each resource, only one of
    /// this instance's waiters does this. After a failure, the next periodic check tries again.
    /// </summary>
    /// <param name="local">The request.</param>
    /// <param name="known">The document, or null to read it and repair what a dead instance has left behind.</param>
    internal void TrackHoldersInBackground(LocalWaiter local, LeaseDocument? known)
    {
        if (localWaiters.TryBecomeChecker(local))
        {
            background.Start("tracking the leases that block a waiter", () => TrackHoldersAsync(local, known));
        }
    }

    private async Task TrackHoldersAsync(LocalWaiter local, LeaseDocument? known)
    {
        LeaseDocument? document = known;
        if (document is null)
        {
            document = await CheckDocumentAsync(local.Request);
        }

        IEnumerable<string> leases = local.Request.Resource.HolderPaths(document);
        await znodes.ObserveAsync(leases.Take(LeaseDocument.MaxGrants), repairsMissing: known is null, CancellationToken.None);
        foreach (string lease in leases)
        {
            leaseTable.Prioritize(lease);
        }
    }

    /// <summary>Reads the document, and catches up on the notifications and grants that are missing.</summary>
    private async Task<LeaseDocument> CheckDocumentAsync(LeaseRequest request)
    {
        LeaseResource resource = request.Resource;
        LeaseDocument document = await leaseStore.ReadAsync(resource, CancellationToken.None);
        if (document.Pages is not null || (document.WaiterOf(request.Node) is null && document.HolderOf(request.Node) is null))
        {
            // No instance reports a document or a page that was deleted directly in ZooKeeper, and a write that drops thousands of waiters
            // notifies only some. So make the waiters that are missing read the document again.
            HashSet<string> listed = [.. document.Waiters.Select(waiter => waiter.Node)];
            localWaiters.Resynchronize(waiter => waiter.Request.Resource.Path == resource.Path && !listed.Contains(waiter.Request.Node));
        }

        if (document.HasUnsavedRemovals || !ReferenceEquals(document.Advance(), document))
        {
            // The document has a dead waiter, or one that could be granted its lease now. The instance that should have dealt with it has
            // probably died, so do that from here.
            await recovery.RecoverAsync(resource);
        }

        return document;
    }
}
