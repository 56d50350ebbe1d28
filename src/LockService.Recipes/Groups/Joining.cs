using LockService.Recipes.Leases;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Idempotency;
using LockService.ZooKeeper;

namespace LockService.Recipes;

/// <summary>
/// Makes a member: one transaction creates the node that bears its name, and its lease. If there is a member of that name already, it is the same one
/// from before its restart: the transaction changes the node, and ends the former lease.
/// </summary>
internal sealed class Joining(LeaseServices services, LeaseResource group, JoinOptions options, OutcomeRecord? record)
{
    private readonly long _arrived = services.Clock.GetTimestamp();
    private readonly string _node = group.Child(MemberRecord.NodeOf(options.Member));
    private readonly Lease _lease = new(group, Lease.NewNode(LeaseKind.Group));
    private readonly LeaseRecord _record = new()
    {
        Owner = options.Member,
        Principal = options.Principal,
        TtlMs = (long)options.Ttl.TotalMilliseconds,
        MemberNode = MemberRecord.NodeOf(options.Member),
        Since = services.Clock.GetUtcNow(),
        Instance = services.InstanceId,
    };

    /// <returns>Null if the record was refused.</returns>
    /// <exception cref="GroupFullException">There are as many members as there may be.</exception>
    /// <exception cref="NameTakenException">The caller may not take the place of the member of its name.</exception>
    internal async Task<LockGrant?> RunAsync(Deadline deadline, CancellationToken cancellation)
    {
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            Found found = await services.Store.ReadAsync(FindAsync, deadline).ConfigureAwait(false);
            if (
                found.Member is null
                && found.Directory is { } directory
                && directory.ChildCount >= Roster.NodesOfMember * Groups.MaxMembers
            )
            {
                throw new GroupFullException(group.Name);
            }

            if (found.Lease is not null && !options.MayReplace(found.Principal))
            {
                throw new NameTakenException(options.Member, group.Name);
            }

            long sentAt = services.Clock.GetTimestamp();
            CommitResult result = await services.Lanes.CommitAsync(NewUnit(found, sentAt), deadline, cancellation).ConfigureAwait(false);
            if (result.Committed)
            {
                // The caller counts from its sending, and would hold an answer that is nearly over, or over.
                TimeSpan age = services.Clock.GetElapsedTime(sentAt);
                return age > options.Ttl / 2
                    ? throw new EffectUnknownException("The member joined, but the answer took more than half of its lease.")
                    : _lease.ToGrant(
                        _record,
                        result.Zxid,
                        options.Ttl,
                        services.Clock.GetElapsedTime(_arrived, sentAt),
                        services.Clock.GetUtcNow() + options.Ttl - age
                    );
            }

            if (result.Part is not null)
            {
                return null;
            }

            if (result.Error == ErrorCode.NoNode && found.Directory is null)
            {
                await services.Store.ReadAsync(group.EnsureParentAsync, deadline).ConfigureAwait(false);
            }
            else if (result.Error is not (ErrorCode.NoNode or ErrorCode.NodeExists or ErrorCode.BadVersion))
            {
                throw new StoreUnavailableException($"ZooKeeper refuses the member: {result.Error}.");
            }
        }
    }

    private async Task<Found> FindAsync(ZooKeeperClient client, CancellationToken token)
    {
        Task sync = client.SyncAsync(group.Path, token);
        Task<Stat?> directory = client.ExistsAsync(group.Path, token);
        Task<NodeData?> member = client.GetDataAsync(_node, token);
        await Task.WhenAll(sync, directory, member).ConfigureAwait(false);
        NodeData? present = await member.ConfigureAwait(false);

        // Without a lease it was removed past the service, which did not know of the other node.
        string? former = present is not null && MemberRecord.Parse(present.Data) is { } known ? group.Child(known.Lease) : null;
        NodeData? lease = former is null ? null : await client.GetDataAsync(former, token).ConfigureAwait(false);
        return new Found(
            await directory.ConfigureAwait(false),
            present,
            lease is null ? null : former,
            lease is null ? null : LeaseRecord.Parse(lease.Data)?.Principal
        );
    }

    private AtomicWrite NewUnit(Found found, long sentAt)
    {
        var unit = new AtomicWrite(group.Path) { Committed = done => Conclude(found, sentAt, done.Zxid) };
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
            EndingNotice.AddDeletion(unit, former, -1, LockEventType.Broken);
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
            services.Metrics.Ended(group.Path, new Ending("", LockEventType.Broken), services.Leases.Forget(former));
        }

        services.Leases.Observe(
            _lease.Path,
            0,
            _record.Lease,
            services.Expiry,
            new HeldLease(_record, zxid),
            services.Clock.GetElapsedTime(sentAt)
        );
        services.Metrics.Granted(group.Path, services.Clock.GetElapsedTime(_arrived));
    }

    /// <param name="Directory">The group's; null if there is none.</param>
    /// <param name="Member">The node of the member's name; null if it is no member.</param>
    /// <param name="Lease">The path of the lease that it has; null if it has none.</param>
    /// <param name="Principal">Who has taken that; null if nobody had to say who they are.</param>
    private sealed record Found(Stat? Directory, NodeData? Member, string? Lease, string? Principal);
}
