using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Reading;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Reads;
using LockService.Store.Transactions;
using LockService.ZooKeeper;

namespace LockService.Recipes.Locks;

/// <summary>
/// Reads a lock's state as part of a read-only transaction. It never adds to a write: a transaction that writes can be conditional on a
/// lease, but not on a lock.
/// </summary>
internal sealed class LockParticipant(LeaseStore leaseStore, LeaseReader leaseReader, ZnodeStore store, LeaseResource resource)
    : TransactionParticipant(resource.Path)
{
    internal override IReadOnlyList<string> Nodes => [Resource];

    internal override bool IsUsed => false;

    /// <summary>The lock's holders and waiters, as they were loaded.</summary>
    internal LeaseResourceState State { get; private set; } = null!;

    /// <summary>
    /// Whether <see cref="State"/> is consistent with the other resources that the transaction has read. The lock's leases are read later
    /// than that snapshot, so this is true only if the lock's own znode was still unchanged afterwards. A renewal does not change that
    /// znode.
    /// </summary>
    internal bool IsInSnapshot { get; private set; }

    internal override async Task LoadAsync(IReadOnlyList<NodeData?> nodes, Deadline deadline)
    {
        LeaseDocument document = await store.InSessionAsync(
            (session, token) => leaseStore.Of(resource.Kind).LoadAsync(session, resource.Name, nodes[0], token),
            deadline
        );
        State = await leaseReader.DescribeAsync(resource, document, withWaiters: true, CancellationToken.None);
        NodeData?[] after = await store.GetDataAsync(Nodes, Freshness.Latest, deadline);
        IsInSnapshot = nodes[0]?.Stat.ModifiedZxid == after[0]?.Stat.ModifiedZxid;
    }

    internal override void AddTo(AtomicWrite write) => throw new InvalidOperationException("A lock can only be read in a transaction.");
}
