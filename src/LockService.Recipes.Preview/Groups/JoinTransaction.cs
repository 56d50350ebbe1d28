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
/// the member znode instead of creating it, revokes the old lease, and starts a <see cref="PartitionDelay"/> if that lease
/// owns partitions.
/// </summary>
/// <remarks>
/// <see cref="TransactionRunner"/> runs the attempts and retries conflicts. Unlike the holders of a lock, the members are not listed in a
/// single znode, because every join would then read and rewrite the data of all members. A join reads only the stat of the group's znode
/// and the znodes of its own member, so joins with different names do not conflict. <see cref="JoinLimiter"/> keeps such concurrent
/// joins within the member limit. Each request has its own <see cref="JoinTransaction"/> object.
/// </remarks>
internal sealed class JoinTransaction(
    ZnodeStore store,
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
    internal string? OldLease => _snapshot.Old?.Path;

    /// <summary>The delay that the current attempt creates; null if there is none.</summary>
    internal (string Path, LeaseRecord Record)? Delay { get; private set; }

    /// <summary>Whether any attempt has reserved capacity for a new member.</summary>
    internal bool HasReserved { get; private set; }

    /// <summary>Throws unless the current attempt may be written. Reserves capacity if the member is new.</summary>
    internal void Admit(JoinLimiter joinLimiter)
    {
        if (_snapshot.MemberVersion is null && !HasReserved)
        {
            int members = ((_snapshot.Directory?.ChildCount ?? 0) - _snapshot.Delays) / GroupListing.ZnodesPerMember;
            HasReserved = joinLimiter.TryReserve(group.Path, members, _snapshot.Directory?.ChildrenZxid ?? 0);
            if (!HasReserved)
            {
                throw new GroupFullException(group.Name);
            }
        }

        if (_snapshot.Old is { } old && !options.MayReplace(old.Record.Principal))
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
        _snapshot = await store.InSessionAsync(ReadSnapshotAsync, deadline);
        _boundKeys = null;
        if (OldLease is { } oldLease)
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

        Delay = null;
        if (_snapshot.Old is { } old)
        {
            AddRevocation(write, old);
        }

        write.CreateReplaySafe(Lease.Path, leaseRecord.ToBytes());
        SentAt = clock.GetTimestamp();
    }

    /// <summary>Creates the parent of all groups or the directory for revocation notices, which are missing at first.</summary>
    internal override Task RecoverAsync(AtomicWrite write, CommitResult rejection, Deadline deadline)
    {
        if (rejection.Error == ErrorCode.NoNode && _snapshot.Directory is null)
        {
            return store.EnsureDirectoryAsync(group.Directory, deadline);
        }

        return RevocationNotice.CreateFolderIfMissingAsync(store, group.Root, write, rejection, deadline);
    }

    internal override void OnCommitted(CommitResult written) => tracker.OnCommitted(this, written);

    private void AddRevocation(AtomicWrite write, ReplacedLease old)
    {
        _boundKeys!.AddTo(write);

        // The delay copies the TTL, so a renewal that raises the TTL meanwhile must make this write conflict.
        LeaseEndNotice.AddDeletion(write, old.Path, old.OwnsPartitions ? old.Stat.Version : -1, LeaseEventType.Revoked);
        RevocationNotice.AddNotice(write, group.Root, old.Stat.CreatedZxid);
        if (!old.OwnsPartitions)
        {
            write.Check(group.Path, _snapshot.Directory!.Value.Version);
            return;
        }

        string path = group.ChildPath(PartitionDelay.NodeOf(LeaseResource.NameOf(old.Path)));
        LeaseRecord delay = leaseRecord with { TtlMs = old.Record.TtlMs, MemberNode = null };
        Delay = (path, delay);

        // A full quota must not keep a restarted member out.
        using AtomicWrite.ChargeScope charge = write.ChargeAs(QuotaClass.Exempt);
        write.CreateReplaySafe(path, delay.ToBytes());
    }

    private async Task<JoinSnapshot> ReadSnapshotAsync(StoreSession session, CancellationToken cancellationToken)
    {
        Task sync = session.Direct.CatchUpAsync(Freshness.Latest, cancellationToken);
        Task<Stat?> directoryRead = session.Direct.ExistsAsync(group.Path, Freshness.Session, cancellationToken);
        Task<NodeData?> memberRead = session.Direct.GetDataAsync(_memberPath, Freshness.Session, cancellationToken);
        await Task.WhenAll(sync, directoryRead, memberRead);
        Stat? directory = await directoryRead;
        if (await memberRead is not { } member)
        {
            return await CountDelaysIfFullAsync(session, directory, cancellationToken);
        }

        string oldLease = group.ChildPath(MemberRecord.ParseOrThrow(member.Data).Lease);
        Task<NodeData?> leaseRead = session.Direct.GetDataAsync(oldLease, Freshness.Session, cancellationToken);
        Task<NodeData?> assignmentRead = session.Direct.GetDataAsync(group.Path, Freshness.Session, cancellationToken);
        await Task.WhenAll(leaseRead, assignmentRead);
        if (await leaseRead is { } lease && await assignmentRead is { } assignment)
        {
            bool ownsPartitions = GroupListing.AssignmentOf(assignment).OwningLeases().Contains(LeaseResource.NameOf(oldLease));
            var old = new ReplacedLease(oldLease, LeaseRecord.ParseOrThrow(lease.Data), lease.Stat, ownsPartitions);
            return new JoinSnapshot(assignment.Stat, member.Stat.Version, old);
        }

        // The member znode names no existing lease. Read the member znode again to find out why. If it is unchanged, the lease was deleted
        // directly in ZooKeeper, and this join can update the member znode.
        // Otherwise the member left between the two reads, and another join may since have re-created the member znode with the same
        // version (the ABA problem). An update would then pass its version check and leave two live leases for one name. So this join
        // creates the znode instead, which conflicts if the znode exists.
        Stat? current = await session.ExistsAsync(_memberPath, Freshness.Session, cancellationToken);
        return new JoinSnapshot(directory, current?.ModifiedZxid == member.Stat.ModifiedZxid ? member.Stat.Version : null);
    }

    /// <summary>Delays are children of the group too. Listing the children is worth its cost only if the group appears to be full.</summary>
    private async Task<JoinSnapshot> CountDelaysIfFullAsync(StoreSession session, Stat? directory, CancellationToken cancellationToken)
    {
        if ((directory?.ChildCount ?? 0) < GroupRecipe.MaxMembers * GroupListing.ZnodesPerMember)
        {
            return new JoinSnapshot(directory);
        }

        GroupListing listing = await GroupListing.ReadAsync(session, group.Path, cancellationToken);
        return new JoinSnapshot(listing.Directory?.Stat, Delays: listing.Children.Count(PartitionDelay.IsNode));
    }

    /// <param name="Directory">The stat of the group's znode; null if it does not exist.</param>
    /// <param name="MemberVersion">The version of the member znode; null if the znode must be created.</param>
    /// <param name="Old">The lease that the join replaces; null if there is none.</param>
    /// <param name="Delays">The number of the group's children that are known to be delays.</param>
    private sealed record JoinSnapshot(Stat? Directory, int? MemberVersion = null, ReplacedLease? Old = null, int Delays = 0);

    private sealed record ReplacedLease(string Path, LeaseRecord Record, Stat Stat, bool OwnsPartitions);
}
