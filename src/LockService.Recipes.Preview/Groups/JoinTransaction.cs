using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Reads;
using LockService.Store.Transactions;
using LockService.ZooKeeper;

namespace LockService.Recipes.Preview.Groups;

/// <summary>
/// The transaction of one join, which creates the member znode and the lease znode. If the member already exists, the transaction updates
/// the member znode instead of creating it, and also revokes the old lease.
/// </summary>
/// <remarks>
/// <see cref="TransactionRunner"/> runs the attempts and retries conflicts. Unlike the holders of a lock, the members are not listed in a
/// single znode, because every join would then read and rewrite the data of all members. A join reads only the stat of the group's znode
/// and the znodes of its own member, so joins with different names do not conflict. <see cref="JoinLimiter"/> keeps such concurrent
/// joins within the member limit. Each request has its own <see cref="JoinTransaction"/> object.
/// </remarks>
internal sealed class JoinTransaction(
    StoreClient store,
    LeaseBindingsReader boundKeys,
    JoinTracker tracker,
    TimeProvider clock,
    LeaseResource group,
    JoinOptions options,
    LeaseRecord leaseRecord
) : TransactionParticipant(group.Path)
{
    private readonly string _memberPath = group.ChildPath(MemberRecord.NodeOf(options.Member));

    /// <summary>What the current attempt has read.</summary>
    private JoinSnapshot _snapshot = new(Directory: null);

    /// <summary>
    /// The configuration keys that are bound to the old lease, which means that they must be deleted when it ends; null if there is no old
    /// lease.
    /// </summary>
    private LeaseBindings? _boundKeys;

    /// <summary>A timestamp from just before the current attempt's write was sent. The lease starts no earlier.</summary>
    internal long SentAt { get; private set; }

    internal long ArrivedAt { get; } = clock.GetTimestamp();

    internal LeaseId Lease { get; } = new(group, LeaseId.NewNodeName(LeaseKind.Group));

    internal LeaseRecord Record => leaseRecord;

    /// <summary>The path of the lease znode that the current attempt replaces; null if there is none.</summary>
    internal string? OldLease => _snapshot.OldLease;

    /// <summary>Whether any attempt has reserved capacity for a new member.</summary>
    internal bool HasReserved { get; private set; }

    /// <summary>Throws unless the current attempt may be written. Reserves capacity if the member is new.</summary>
    internal void Admit(JoinLimiter joinLimiter)
    {
        if (_snapshot.MemberVersion is null && !HasReserved)
        {
            int members = (_snapshot.Directory?.ChildCount ?? 0) / GroupListing.ZnodesPerMember;
            HasReserved = joinLimiter.TryReserve(group.Path, members, _snapshot.Directory?.ChildrenZxid ?? 0);
            if (!HasReserved)
            {
                throw new GroupFullException(group.Name);
            }
        }

        if (_snapshot.OldLease is not null && !options.MayReplace(_snapshot.Principal))
        {
            throw new NameTakenException(options.Member, group.Name);
        }
    }

    /// <summary>
    /// Reads the group, the member znode, and any old lease with the configuration keys that are bound to it. The
    /// <see cref="TransactionRunner"/> cannot read all of these up front, because the path of the old lease is known only after the member
    /// znode has been read.
    /// </summary>
    internal override async Task LoadAsync(IReadOnlyList<NodeData?> nodes, Deadline deadline)
    {
        _snapshot = await store.RunWithRetriesAsync(ReadSnapshotAsync, deadline);
        _boundKeys = null;
        if (_snapshot.OldLease is { } oldLease)
        {
            _boundKeys = await boundKeys.ReadAsync(oldLease, deadline);
        }
    }

    internal override void AddTo(AtomicWrite write)
    {
        using AtomicWrite.ChargeScope charge = write.ChargeAs(QuotaClass.Lease);
        byte[] memberData = new MemberRecord
        {
            Lease = Lease.Node,
            Weight = options.Weight,
            Data = GroupState.ToText(options.Data),
            Since = leaseRecord.Since,
        }.ToBytes();
        if (_snapshot.Directory is null)
        {
            write.Create(group.Path, GroupListing.Mark, CreateMode.Container);
        }

        if (_snapshot.MemberVersion is { } version)
        {
            write.SetData(_memberPath, memberData, version);
        }
        else
        {
            write.CreateReplaySafe(_memberPath, memberData);
        }

        if (_snapshot.OldLease is { } oldLease)
        {
            _boundKeys!.AddTo(write);
            LeaseEndNotice.AddDeletion(write, oldLease, -1, LeaseEventType.Revoked);
            RevocationNotice.AddNotice(write, group.Root, _snapshot.OldToken);
        }

        write.CreateReplaySafe(Lease.Path, leaseRecord.ToBytes());
        SentAt = clock.GetTimestamp();
    }

    /// <summary>Creates the parent of all groups or the directory for revocation notices, which are missing at first.</summary>
    internal override Task RecoverAsync(AtomicWrite write, CommitResult rejection, Deadline deadline)
    {
        if (rejection.Error == ErrorCode.NoNode && _snapshot.Directory is null)
        {
            return store.RunWithRetriesAsync(group.EnsureDirectoryAsync, deadline);
        }

        return RevocationNotice.CreateFolderIfMissingAsync(store, group.Root, write, rejection, deadline);
    }

    internal override void OnCommitted(CommitResult written) => tracker.OnCommitted(this, written);

    private async Task<JoinSnapshot> ReadSnapshotAsync(ZooKeeperClient client, CancellationToken cancellationToken)
    {
        Task sync = client.CatchUpAsync(cancellationToken);
        Task<Stat?> directoryRead = client.ExistsAsync(group.Path, cancellationToken);
        Task<NodeData?> memberRead = client.GetDataAsync(_memberPath, cancellationToken);
        await Task.WhenAll(sync, directoryRead, memberRead);
        Stat? directory = await directoryRead;
        if (await memberRead is not { } member)
        {
            return new JoinSnapshot(directory);
        }

        string oldLease = group.ChildPath(MemberRecord.ParseOrThrow(member.Data).Lease);
        if (await client.GetDataAsync(oldLease, cancellationToken) is { } lease)
        {
            return new JoinSnapshot(
                directory,
                member.Stat.Version,
                oldLease,
                LeaseRecord.ParseOrThrow(lease.Data).Principal,
                lease.Stat.CreatedZxid
            );
        }

        // The member znode names no existing lease. Read the member znode again to find out why. If it is unchanged, the lease was deleted
        // directly in ZooKeeper, and this join can update the member znode.
        // Otherwise the member left between the two reads, and another join may since have re-created the member znode with the same
        // version (the ABA problem). An update would then pass its version check and leave two live leases for one name. So this join
        // creates the znode instead, which conflicts if the znode exists.
        Stat? current = await client.ExistsAsync(_memberPath, cancellationToken);
        return new JoinSnapshot(directory, current?.ModifiedZxid == member.Stat.ModifiedZxid ? member.Stat.Version : null);
    }

    /// <param name="Directory">The stat of the group's znode; null if it does not exist.</param>
    /// <param name="MemberVersion">The version of the member znode; null if the znode must be created.</param>
    /// <param name="OldLease">The path of the lease znode that the join replaces; null if there is none.</param>
    /// <param name="Principal">The principal that holds the old lease; null if authentication is off.</param>
    /// <param name="OldToken">The fencing token of the old lease.</param>
    private sealed record JoinSnapshot(
        Stat? Directory,
        int? MemberVersion = null,
        string? OldLease = null,
        string? Principal = null,
        long OldToken = 0
    );
}
