using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Holding;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Reading;
using LockService.Recipes.Leases.Termination;
using LockService.Recipes.Leases.Tracking;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Idempotency;
using LockService.Store.Transactions;
using LockService.ZooKeeper;

namespace LockService.Recipes.Preview.Groups;

/// <summary>
/// Ends a group member's lease by deleting the lease's znode, the znode that reserves the member's name, and any configuration keys that
/// are bound to the lease (<see cref="LeaseBindings"/>). A <see cref="PartitionDelay"/> ends in the same way.
/// </summary>
internal sealed class MemberLeaseTerminator(
    LeaseExpiryTable expiryTable,
    LeaseCache cache,
    LeaseBindingsReader bindings,
    LeaseReader leaseReader,
    LeaseMetrics metrics,
    ZnodeStore store,
    TransactionRunner transactions,
    EmptyGroupCleanup emptyGroups,
    CoordinationOptions options,
    TimeProvider clock
) : ILeaseTerminator
{
    private readonly HolderRequestQueue<bool> _queue = new(options, clock);

    public Task<bool> EndAsync(LeaseId leaseId, HolderRemoval removal, Deadline deadline, IdempotencyRecord? record = null) =>
        _queue.RunAsync(
            [leaseId.Path],
            terms: null,
            until => DeleteAsync(leaseId, removal, until, record),
            deadline,
            CancellationToken.None
        );

    /// <summary>Creates the participant through which a transaction can release a member's lease.</summary>
    internal LeaseParticipant Enlist(LeaseId leaseId) => new MemberParticipant(this, bindings, leaseId);

    private async Task<bool> DeleteAsync(LeaseId leaseId, HolderRemoval removal, Deadline deadline, IdempotencyRecord? record)
    {
        // The lease's znode names the znode that reserves the member's name.
        var held = cache.Find(leaseId.Path)?.Content as RecordWithToken;
        if (held is null)
        {
            held = (await leaseReader.FindAsync([leaseId], deadline))[0]?.Content;
        }

        if (held is null)
        {
            return false;
        }

        var deletion = new MemberDeletion(expiryTable, bindings, store, options.Root, leaseId, held.Record, removal);
        if (await transactions.RunAsync([deletion], () => deletion.IsPossible, write => record?.AddTo(write, "true"u8), deadline) is null)
        {
            return false;
        }

        OnEnded(leaseId, removal);
        return true;
    }

    /// <summary>Records that a member's lease has ended, and schedules the deletion of the group in case it is now empty.</summary>
    private void OnEnded(LeaseId leaseId, HolderRemoval removal)
    {
        TimeSpan? held = expiryTable.Forget(leaseId.Path);
        if (!PartitionDelay.IsNode(leaseId.Node))
        {
            metrics.RecordEnd(leaseId.Resource.Path, removal, held);
        }

        emptyGroups.Schedule(leaseId.Resource.Path);
    }

    private sealed class MemberParticipant(MemberLeaseTerminator members, LeaseBindingsReader bindings, LeaseId leaseId)
        : LeaseParticipant(bindings, leaseId)
    {
        internal override void AddTo(AtomicWrite write)
        {
            base.AddTo(write);
            if (IsReleased)
            {
                Bound?.AddTo(write);
                foreach (string path in Record!.NodesOf(Lease.Path))
                {
                    write.Delete(path, -1);
                }
            }
        }

        internal override void OnCommitted(CommitResult written)
        {
            if (IsReleased)
            {
                members.OnEnded(Lease, new HolderRemoval(Lease.Node));
            }
        }

        protected override void Release()
        {
            // No document lists a member's lease.
        }
    }

    /// <summary>The deletion of a member's znodes, as the only participant of a transaction.</summary>
    /// <remarks>
    /// The first attempt reads nothing: it assumes that both znodes exist and that no key is bound to the lease. ZooKeeper rejects the
    /// write if either assumption is wrong, and the next attempt reads the znodes.
    /// </remarks>
    private sealed class MemberDeletion(
        LeaseExpiryTable expiryTable,
        LeaseBindingsReader bindings,
        ZnodeStore store,
        string root,
        LeaseId leaseId,
        LeaseRecord record,
        HolderRemoval removal
    ) : TransactionParticipant(leaseId.Resource.Path)
    {
        private bool _hasNameZnode = record.MemberNode is not null;
        private LeaseBindings? _bound;
        private long _token;

        /// <summary>False if the lease has ended, or no longer has the expected version.</summary>
        internal bool IsPossible { get; private set; } = true;

        /// <summary>The lease's znode, followed by the znode that reserves the member's name.</summary>
        internal override IReadOnlyList<string> Nodes { get; } = record.NodesOf(leaseId.Path);

        /// <summary>A revocation reads the lease first, because its notice names the fencing token.</summary>
        internal override bool TryLoadCached() => removal.Reason != LeaseEventType.Revoked;

        internal override Task RecoverAsync(AtomicWrite write, CommitResult rejection, Deadline deadline) =>
            RevocationNotice.CreateFolderIfMissingAsync(store, root, write, rejection, deadline);

        internal override async Task LoadAsync(IReadOnlyList<NodeData?> nodes, Deadline deadline)
        {
            if (nodes[0] is not { Stat: var stat })
            {
                expiryTable.Forget(leaseId.Path);
                IsPossible = false;
                return;
            }

            _token = stat.CreatedZxid;
            IsPossible = removal.Version < 0 || removal.Version == stat.Version;

            // The name znode is missing only if it was deleted directly in ZooKeeper. The lease must still be able to end.
            _hasNameZnode = nodes is [_, not null];
            _bound = null;
            if (IsPossible && stat.ChildCount > 0)
            {
                _bound = await bindings.ReadAsync(leaseId.Path, deadline);
            }
        }

        internal override void AddTo(AtomicWrite write)
        {
            _bound?.AddTo(write);
            LeaseEndNotice.AddDeletion(write, leaseId.Path, removal.Version, removal.Reason);

            // A delay has the zxid of the lease that replaced the old one, and that lease continues.
            if (removal.Reason == LeaseEventType.Revoked && !PartitionDelay.IsNode(leaseId.Node))
            {
                RevocationNotice.AddNotice(write, root, _token);
            }

            if (_hasNameZnode)
            {
                LeaseEndNotice.AddDeletion(write, Nodes[1], -1, removal.Reason);
            }
        }
    }
}
