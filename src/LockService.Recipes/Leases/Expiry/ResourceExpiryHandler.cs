using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Termination;
using LockService.Recipes.Leases.Tracking;
using LockService.Store;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Expiry;

/// <summary>
/// Ends a lease or lock delay once the <see cref="LeaseExpiryMonitor"/> has seen its TTL elapse. The expired znode can also be the
/// <see cref="PlaceholderZnode"/> of a document that has waiters but no holder. In that case, removes the document's dead waiters and
/// grants the next lease.
/// </summary>
internal sealed class ResourceExpiryHandler(Func<LeaseKind, ILeaseTerminator> terminatorOf, WaiterRecovery recovery, ZnodeStore store)
    : IExpiryHandler
{
    public ExpiryCategory Category => ExpiryCategory.Resource;

    public TimeSpan? ReadTtl(NodeData node) => LeaseRecord.Parse(node.Data) is { TtlMs: > 0 } record ? record.Duration : null;

    /// <summary>
    /// Ends the expired lease. The deletion is conditional on the version that expired, so it does nothing if a renewal or release commits
    /// first.
    /// </summary>
    public Task ExpireAsync(StoreSession session, string path, NodeData node, CancellationToken cancellationToken) =>
        EndAsync(path, node, keptDelayMs: 0);

    /// <summary>Ends the delay that covers the rest of a lease, as if that lease had just expired: its lock delay begins.</summary>
    internal Task EndCoveredLeaseAsync(string path, NodeData node) => EndAsync(path, node, LeaseRecord.ParseOrThrow(node.Data).DelayMs);

    private async Task EndAsync(string path, NodeData node, long keptDelayMs)
    {
        var leaseId = new LeaseId(LeaseResource.At(LeaseResource.ParentOf(path)), LeaseResource.NameOf(path));
        if (PlaceholderZnode.IsTimed(leaseId.Node))
        {
            await recovery.RecoverAsync(leaseId.Resource);
            return;
        }

        var removal = new HolderRemoval(leaseId.Node, LeaseEventType.Expired, node.Stat.Version)
        {
            IsAtMaxHold = LeaseRecord.Parse(node.Data) is { EndsAtMaxHold: true },
            HasChildren = node.Stat.ChildCount > 0,
            KeptDelayMs = keptDelayMs,
        };
        await terminatorOf(leaseId.Resource.Kind).EndAsync(leaseId, removal, store.NewDeadline());
    }
}
