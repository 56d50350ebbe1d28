using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Reading;
using LockService.Recipes.Leases.Termination;
using LockService.Recipes.Leases.Tracking;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Idempotency;
using LockService.Store.Reads;
using LockService.Store.Transactions;
using LockService.ZooKeeper;

namespace LockService.Recipes.Preview.Groups;

/// <summary>
/// Ends a group member's lease by deleting the lease's znode, the znode that reserves the member's name, and any configuration keys that
/// are bound to the lease (<see cref="LeaseBindings"/>).
/// </summary>
internal sealed class MemberLeases(
    LeaseTable leaseTable,
    LeaseBindingsReader bindings,
    LeaseReader leaseReader,
    LeaseMetrics metrics,
    StoreReader store,
    TransactionRunner transactions,
    EmptyGroupCleanup emptyGroups,
    CoordinationOptions options
) : ILeaseTerminator
{
    public async Task<bool> EndAsync(Lease lease, LeaseEnd end, Deadline deadline, IdempotencyRecord? record = null)
    {
        // The lease's znode names the znode that reserves the member's name.
        var held = leaseTable.Known(lease.Path)?.Content as HeldLease;
        if (held is null)
        {
            held = (await leaseReader.FindAsync([lease], deadline))[0]?.Held;
        }

        if (held is null)
        {
            return false;
        }

        var deletion = new MemberDeletion(leaseTable, bindings, store, options.Root, lease, held.Record, end);
        if (await transactions.RunAsync([deletion], () => deletion.IsPossible, write => record?.AddTo(write, "true"u8), deadline) is null)
        {
            return false;
        }

        OnEnded(lease, end);
        return true;
    }

    /// <summary>Creates the participant through which a transaction can release a member's lease.</summary>
    internal LeaseParticipant Enlist(Lease lease) => new MemberParticipant(this, bindings, lease);

    /// <summary>Records that a member's lease has ended, and schedules the deletion of the group in case it is now empty.</summary>
    private void OnEnded(Lease lease, LeaseEnd end)
    {
        metrics.Ended(lease.Resource.Path, end, leaseTable.Forget(lease.Path));
        emptyGroups.Schedule(lease.Resource.Path);
    }

    private sealed class MemberParticipant(MemberLeases members, LeaseBindingsReader bindings, Lease lease)
        : LeaseParticipant(bindings, lease)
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
                members.OnEnded(Lease, new LeaseEnd(Lease.Node));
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
        LeaseTable leaseTable,
        LeaseBindingsReader bindings,
        StoreReader store,
        string root,
        Lease lease,
        LeaseRecord record,
        LeaseEnd end
    ) : TransactionParticipant(lease.Resource.Path)
    {
        private bool _hasNameZnode = record.MemberNode is not null;
        private LeaseBindings? _bound;
        private long _token;

        /// <summary>False if the lease has ended, or no longer has the expected version.</summary>
        internal bool IsPossible { get; private set; } = true;

        /// <summary>The lease's znode, followed by the znode that reserves the member's name.</summary>
        internal override IReadOnlyList<string> Nodes { get; } = record.NodesOf(lease.Path);

        /// <summary>A revocation reads the lease first, because its notice names the fencing token.</summary>
        internal override bool TryLoadCached() => end.Reason != LeaseEventType.Revoked;

        internal override Task RecoverAsync(AtomicWrite write, CommitResult rejection, Deadline deadline) =>
            RevocationNotice.CreateFolderIfMissingAsync(store, root, write, rejection, deadline);

        internal override async Task LoadAsync(IReadOnlyList<NodeData?> nodes, Deadline deadline)
        {
            if (nodes[0] is not { Stat: var stat })
            {
                leaseTable.Forget(lease.Path);
                IsPossible = false;
                return;
            }

            _token = stat.CreatedZxid;
            IsPossible = end.Version < 0 || end.Version == stat.Version;

            // The name znode is missing only if it was deleted directly in ZooKeeper. The lease must still be able to end.
            _hasNameZnode = nodes is [_, not null];
            _bound = null;
            if (IsPossible && stat.ChildCount > 0)
            {
                _bound = await bindings.ReadAsync(lease.Path, deadline);
            }
        }

        internal override void AddTo(AtomicWrite write)
        {
            _bound?.AddTo(write);
            LeaseEndNotice.AddDeletion(write, lease.Path, end.Version, end.Reason);
            if (end.Reason == LeaseEventType.Revoked)
            {
                RevocationNotice.AddNotice(write, root, _token);
            }

            if (_hasNameZnode)
            {
                LeaseEndNotice.AddDeletion(write, Nodes[1], -1, end.Reason);
            }
        }
    }
}
