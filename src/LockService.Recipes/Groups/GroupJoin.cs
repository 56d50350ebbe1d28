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
/// Makes a member: one transaction creates the node that bears its name, and its lease. If there is a member of that name already, it is the same one
/// from before its restart: the transaction changes the node, and ends the former lease.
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
    private readonly string _node = group.Child(MemberRecord.NodeOf(options.Member));
    private readonly Lease _lease = new(group, Lease.NewNode(LeaseKind.Group));
    private readonly LeaseRecord _record = new()
    {
        Owner = options.Member,
        Principal = options.Principal,
        Account = StoreAccount.CurrentId,
        TtlMs = (long)options.Ttl.TotalMilliseconds,
        MemberNode = MemberRecord.NodeOf(options.Member),
        Since = clock.GetUtcNow(),
        Instance = lifetime.Id,
    };

    /// <returns>Null if the record was refused.</returns>
    /// <exception cref="GroupFullException">There are as many members as there may be.</exception>
    /// <exception cref="NameTakenException">The caller may not take the place of the member of its name.</exception>
    internal async Task<LockGrant?> RunAsync(Deadline deadline, CancellationToken cancellationToken)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Found found = await store.ReadAsync(FindAsync, deadline);
            if (
                found.Member is null
                && found.Directory is { } directory
                && directory.ChildCount >= Roster.NodesOfMember * GroupRecipe.MaxMembers
            )
            {
                throw new GroupFullException(group.Name);
            }

            if (found.Lease is not null && !options.MayReplace(found.Principal))
            {
                throw new NameTakenException(options.Member, group.Name);
            }

            BoundKeys? bound = found.Lease is null ? null : await boundKeys.ReadAsync([found.Lease], deadline);
            long sentAt = clock.GetTimestamp();
            CommitResult result = await pipelines.CommitAsync(NewUnit(found, bound, sentAt), deadline, cancellationToken);
            if (result.Committed)
            {
                // The caller counts from its sending, and would hold an answer that is nearly over, or over.
                TimeSpan age = clock.GetElapsedTime(sentAt);
                return age > options.Ttl / 2
                    ? throw new EffectUnknownException("The member joined, but the request took more than half of its TTL.")
                    : _lease.ToGrant(
                        _record,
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

            if (result.Error == ErrorCode.NoNode && found.Directory is null)
            {
                await store.ReadAsync(group.EnsureParentAsync, deadline);
            }
            else if (result.Error is not (ErrorCode.NoNode or ErrorCode.NodeExists or ErrorCode.BadVersion or ErrorCode.NotEmpty))
            {
                throw new StoreUnavailableException($"ZooKeeper rejected the join: {result.Error}.");
            }
        }
    }

    private async Task<Found> FindAsync(ZooKeeperClient client, CancellationToken token)
    {
        Task sync = client.SyncAsync(group.Path, token);
        Task<Stat?> directory = client.ExistsAsync(group.Path, token);
        Task<NodeData?> member = client.GetDataAsync(_node, token);
        await Task.WhenAll(sync, directory, member);
        NodeData? present = await member;

        // Without a lease it was removed past the service, which did not know of the other node.
        string? former = present is not null && MemberRecord.Parse(present.Data) is { } known ? group.Child(known.Lease) : null;
        NodeData? lease = former is null ? null : await client.GetDataAsync(former, token);
        return new Found(
            await directory,
            present,
            lease is null ? null : former,
            lease is null ? null : LeaseRecord.Parse(lease.Data)?.Principal
        );
    }

    private AtomicWrite NewUnit(Found found, BoundKeys? bound, long sentAt)
    {
        var unit = new AtomicWrite(group.Path) { OnCommit = done => Conclude(found, sentAt, done.Zxid) };
        // A member that restarts replaces its own lease, and should be able to do so in a full store.
        using AtomicWrite.ChargeScope charge = unit.ChargeAs(found.Lease is null ? QuotaClass.Lease : QuotaClass.Existing);
        byte[] seen = new MemberRecord
        {
            Lease = _lease.Node,
            Weight = options.Weight,
            Data = GroupState.ToText(options.Data),
            Since = _record.Since,
        }.ToBytes();
        if (found.Directory is null)
        {
            unit.Create(group.Path, LeaseKind.Group.Mark, CreateMode.Container);
        }

        if (found.Member is { } present)
        {
            unit.SetData(_node, seen, present.Stat.Version);
        }
        else
        {
            unit.CreateListed(_node, seen);
        }

        if (found.Lease is { } former)
        {
            bound!.AddTo(unit);
            EndingNotice.AddDeletion(unit, former, -1, LockEventType.Revoked);
        }

        unit.CreateListed(_lease.Path, _record.ToBytes());
        record?.AddTo(unit, LeaseOutcome.Of(_lease.Id, _record.TtlMs));
        return unit;
    }

    /// <summary>Runs also if the caller has left: the member stays until its lease ends, or until the caller joins again.</summary>
    private void Conclude(Found found, long sentAt, long zxid)
    {
        if (found.Lease is { } former)
        {
            metrics.Ended(group.Path, new Ending("", LockEventType.Revoked), observer.Forget(former));
        }

        observer.Observe(_lease.Path, 0, _record.Lease, expiry, new HeldLease(_record, zxid), clock.GetElapsedTime(sentAt));
        metrics.Granted(group.Path, clock.GetElapsedTime(_arrived));
    }

    /// <param name="Directory">The group's; null if there is none.</param>
    /// <param name="Member">The node of the member's name; null if it is no member.</param>
    /// <param name="Lease">The path of the lease that it has; null if it has none.</param>
    /// <param name="Principal">Who has taken that; null if nobody had to say who they are.</param>
    private sealed record Found(Stat? Directory, NodeData? Member, string? Lease, string? Principal);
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
