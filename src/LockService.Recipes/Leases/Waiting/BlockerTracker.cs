using System.Collections.Concurrent;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Reading;
using LockService.Recipes.Leases.Tracking;
using LockService.Store.Background;

namespace LockService.Recipes.Leases.Waiting;

/// <summary>Keeps a request from being blocked forever by leases and waiters whose instance has died.</summary>
internal sealed class BlockerTracker(
    LeaseStore leaseStore,
    LeaseZnodeReader znodes,
    WaiterMailboxes mailboxes,
    LeaseExpiryTable expiryTable,
    WaiterRecovery recovery,
    BackgroundWork background
)
{
    internal static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);

    /// <summary>The number of untracked leases that one rejection reads. It keeps a rejection cheap if there are thousands of holders.</summary>
    private const int MaxReadPerRejection = 100;

    /// <summary>The paths of the resources whose untracked leases are being read.</summary>
    private readonly ConcurrentDictionary<string, bool> _reading = [];

    /// <summary>
    /// Tracks the expiry of the leases that block a request which does not wait, in case their instance has died. The client's next
    /// attempt continues with further leases, and reads nothing once all are tracked.
    /// </summary>
    internal Task TrackAfterRejectionAsync(LeaseResource resource, IEnumerable<string> leases, CancellationToken cancellationToken)
    {
        IEnumerable<string> untracked = leases.Where(lease => !expiryTable.IsTracked(lease));
        return TrackUnlessReadingAsync(resource, untracked.Take(MaxReadPerRejection), cancellationToken);
    }

    /// <summary>
    /// Tracks the expiry of the leases that block the waiter, in case the instance that tracks them dies. For each resource, only one of
    /// this instance's waiters does this. After a failure, the next periodic check tries again.
    /// </summary>
    /// <param name="mailbox">The request.</param>
    /// <param name="known">The document, or null to read it and repair what a dead instance has left behind.</param>
    internal void TrackHoldersInBackground(WaiterMailbox mailbox, LeaseDocument? known)
    {
        if (mailboxes.TryBecomeChecker(mailbox))
        {
            background.Start("tracking the leases that block a waiter", () => TrackHoldersAsync(mailbox, known));
        }
    }

    private async Task TrackHoldersAsync(WaiterMailbox mailbox, LeaseDocument? known)
    {
        LeaseDocument? document = known;
        if (document is null)
        {
            document = await ReadAndRecoverAsync(mailbox.Request);
        }

        IEnumerable<string> leases = mailbox.Request.Resource.HolderPaths(document);
        await znodes.StartTrackingAsync(leases.Take(LeaseDocument.MaxGrants), repairsMissing: known is null, CancellationToken.None);

        // Reading thousands of leases takes many round trips, so many of them end meanwhile. A repair for each would read the document again.
        await TrackUnlessReadingAsync(mailbox.Request.Resource, leases.Skip(LeaseDocument.MaxGrants), CancellationToken.None);
        foreach (string lease in leases)
        {
            expiryTable.Prioritize(lease);
        }
    }

    /// <summary>
    /// Tracks the leases, unless another request is doing that for the resource. Concurrent requests would all read the same leases. The
    /// next rejection or periodic check continues with those that are left.
    /// </summary>
    private async Task TrackUnlessReadingAsync(LeaseResource resource, IEnumerable<string> leases, CancellationToken cancellationToken)
    {
        if (!_reading.TryAdd(resource.Path, true))
        {
            return;
        }

        try
        {
            await znodes.StartTrackingAsync(leases, repairsMissing: false, cancellationToken);
        }
        finally
        {
            _reading.TryRemove(resource.Path, out _);
        }
    }

    /// <summary>Reads the document, and catches up on the notifications and grants that are missing.</summary>
    private async Task<LeaseDocument> ReadAndRecoverAsync(LeaseRequest request)
    {
        LeaseResource resource = request.Resource;
        LeaseDocument document = await leaseStore.ReadAsync(resource, CancellationToken.None);
        if (document.Pages is not null || (document.WaiterOf(request.Node) is null && document.HolderOf(request.Node) is null))
        {
            // No instance reports a document or a page that was deleted directly in ZooKeeper, and a write that drops thousands of waiters
            // notifies only some. So make the waiters that are missing read the document again.
            HashSet<string> listed = [.. document.Waiters.Select(waiter => waiter.Node)];
            mailboxes.Resynchronize(mailbox => mailbox.Request.Resource.Path == resource.Path && !listed.Contains(mailbox.Request.Node));
        }

        if (document.HasUnsavedRemovals || !ReferenceEquals(document.GrantToNextWaiters(), document))
        {
            // The document has a dead waiter, or one that could be granted its lease now. The instance that should have dealt with it has
            // probably died, so do that from here.
            await recovery.RecoverAsync(resource);
        }

        return document;
    }
}
