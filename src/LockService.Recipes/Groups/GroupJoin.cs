using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Idempotency;
using LockService.Recipes.Store.Instances;
using LockService.Recipes.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Groups;

/// <summary>
/// Executes one join. One transaction creates the member znode and the lease znode. If the member exists, the transaction updates its
/// member znode and revokes its old lease instead.
/// </summary>
internal sealed class GroupJoin(
    LeaseObserver observer,
    IExpiryHandler expiry,
    BoundKeysReader boundKeys,
    LeaseMetrics metrics,
    StoreReader store,
    CommitPipelines pipelines,
    InstanceLifetime lifetime,
    TimeProvider clock,
    LeaseResource group,
    JoinOptions options,
    IdempotencyRecord? record
)
{
    private readonly long _arrived = clock.GetTimestamp();
    private readonly string _memberPath = group.Child(MemberRecord.NodeOf(options.Member));
    private readonly Lease _lease = new(group, Lease.NewNode(LeaseKind.Group));
    private readonly LeaseRecord _leaseRecord = new()
    {
        Owner = options.Member,
        Principal = options.Principal,
        Account = StoreAccount.CurrentId,
        TtlMs = (long)options.Ttl.TotalMilliseconds,
        MemberNode = MemberRecord.NodeOf(options.Member),
        Since = clock.GetUtcNow(),
        Instance = lifetime.Id,
    };

    /// <returns>Null if the idempotency record could not be created.</returns>
    /// <exception cref="GroupFullException">The group has reached its limit of members.</exception>
    /// <exception cref="NameTakenException">The name belongs to a member that the caller may not replace.</exception>
    internal async Task<LockGrant?> RunAsync(Deadline deadline, CancellationToken cancellationToken)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            JoinSnapshot snapshot = await store.ReadAsync(ReadSnapshotAsync, deadline);
            if (
                snapshot.Member is null
                && snapshot.Directory is { } directory
                && directory.ChildCount >= GroupListing.ZnodesPerMember * GroupRecipe.MaxMembers
            )
            {
                throw new GroupFullException(group.Name);
            }

            if (snapshot.Lease is not null && !options.MayReplace(snapshot.Principal))
            {
                throw new NameTakenException(options.Member, group.Name);
            }

            BoundKeys? bound = snapshot.Lease is null ? null : await boundKeys.ReadAsync([snapshot.Lease], deadline);
            long sentAt = clock.GetTimestamp();
            CommitResult result = await pipelines.CommitAsync(BuildWrite(snapshot, bound, sentAt), deadline, cancellationToken);
            if (result.Committed)
            {
                // The client counts the TTL from its request, so a slow response could confirm a lease that has nearly expired.
                TimeSpan age = clock.GetElapsedTime(sentAt);
                return age > options.Ttl / 2
                    ? throw new EffectUnknownException("The member joined, but the request took more than half of its TTL.")
                    : _lease.ToGrant(
                        _leaseRecord,
                        result.Zxid,
                        options.Ttl,
                        clock.GetElapsedTime(_arrived, sentAt),
                        clock.GetUtcNow() + options.Ttl - age
                    );
            }

            if (result.Part is not null)
            {
                return null;
            }

            if (result.Error == ErrorCode.NoNode && snapshot.Directory is null)
            {
                await store.ReadAsync(group.EnsureParentAsync, deadline);
            }
            else if (result.Error is not (ErrorCode.NoNode or ErrorCode.NodeExists or ErrorCode.BadVersion or ErrorCode.NotEmpty))
            {
                throw new StoreUnavailableException($"ZooKeeper rejected the join: {result.Error}.");
            }
        }
    }

    private async Task<JoinSnapshot> ReadSnapshotAsync(ZooKeeperClient client, CancellationToken token)
    {
        Task sync = client.SyncAsync(group.Path, token);
        Task<Stat?> directory = client.ExistsAsync(group.Path, token);
        Task<NodeData?> member = client.GetDataAsync(_memberPath, token);
        await Task.WhenAll(sync, directory, member);
        NodeData? existing = await member;

        // A member znode has no lease if the lease znode was deleted directly in ZooKeeper.
        string? oldLease = existing is not null && MemberRecord.Parse(existing.Data) is { } stored ? group.Child(stored.Lease) : null;
        NodeData? lease = oldLease is null ? null : await client.GetDataAsync(oldLease, token);
        return new JoinSnapshot(
            await directory,
            existing,
            lease is null ? null : oldLease,
            lease is null ? null : LeaseRecord.Parse(lease.Data)?.Principal
        );
    }

    private AtomicWrite BuildWrite(JoinSnapshot snapshot, BoundKeys? bound, long sentAt)
    {
        var write = new AtomicWrite(group.Path) { OnCommit = result => OnCommitted(snapshot, sentAt, result.Zxid) };
        // A member that restarts replaces its own lease, and should be able to do so in a full store.
        using AtomicWrite.ChargeScope charge = write.ChargeAs(snapshot.Lease is null ? QuotaClass.Lease : QuotaClass.Existing);
        byte[] memberData = new MemberRecord
        {
            Lease = _lease.Node,
            Weight = options.Weight,
            Data = GroupState.ToText(options.Data),
            Since = _leaseRecord.Since,
        }.ToBytes();
        if (snapshot.Directory is null)
        {
            write.Create(group.Path, LeaseKind.Group.Mark, CreateMode.Container);
        }

        if (snapshot.Member is { } existing)
        {
            write.SetData(_memberPath, memberData, existing.Stat.Version);
        }
        else
        {
            write.CreateListed(_memberPath, memberData);
        }

        if (snapshot.Lease is { } oldLease)
        {
            bound!.AddTo(write);
            EndingNotice.AddDeletion(write, oldLease, -1, LockEventType.Revoked);
        }

        write.CreateListed(_lease.Path, _leaseRecord.ToBytes());
        record?.AddTo(write, LeaseOutcome.Of(_lease.Id, _leaseRecord.TtlMs));
        return write;
    }

    /// <summary>Starts tracking the new lease. Also runs if the request was cancelled, so that the unused lease expires.</summary>
    private void OnCommitted(JoinSnapshot snapshot, long sentAt, long zxid)
    {
        if (snapshot.Lease is { } oldLease)
        {
            metrics.Ended(group.Path, new Ending("", LockEventType.Revoked), observer.Forget(oldLease));
        }

        observer.Observe(_lease.Path, 0, _leaseRecord.Lease, expiry, new HeldLease(_leaseRecord, zxid), clock.GetElapsedTime(sentAt));
        metrics.Granted(group.Path, clock.GetElapsedTime(_arrived));
    }

    /// <param name="Directory">The stat of the group's znode; null if it does not exist.</param>
    /// <param name="Member">The member znode; null if it does not exist.</param>
    /// <param name="Lease">The path of the existing member's lease znode; null if there is none.</param>
    /// <param name="Principal">The principal that holds that lease; null if authentication is off.</param>
    private sealed record JoinSnapshot(Stat? Directory, NodeData? Member, string? Lease, string? Principal);
}

/// <summary>Creates the <see cref="GroupJoin"/> for each join request.</summary>
internal sealed class GroupJoinFactory(
    LeaseObserver observer,
    IExpiryHandler expiry,
    BoundKeysReader boundKeys,
    LeaseMetrics metrics,
    StoreReader store,
    CommitPipelines pipelines,
    InstanceLifetime lifetime,
    TimeProvider clock
)
{
    internal GroupJoin Create(LeaseResource group, JoinOptions options, IdempotencyRecord? record) =>
        new(observer, expiry, boundKeys, metrics, store, pipelines, lifetime, clock, group, options, record);
}
