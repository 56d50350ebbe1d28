using System.Runtime.CompilerServices;
using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Reading;
using LockService.Recipes.Leases.Tracking;
using LockService.Store;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Preview.Groups;

/// <summary>
/// Reads groups and their members. It reports the leases that it reads to <see cref="LeaseExpiryTable"/>, which tracks their expiry.
/// </summary>
internal sealed class GroupReader(LeaseReader leaseReader, LeaseExpiryTable expiryTable, ZnodeStore store, CoordinationOptions options)
{
    /// <summary>Keeps each ZooKeeper response below 1 MiB, even if every member has data of the maximum size.</summary>
    private const int MembersPerRead = 200;

    /// <summary>Reads a group. The read is linearizable.</summary>
    /// <param name="maxMembers">The maximum number of members to return, in name order.</param>
    internal async Task<GroupState> ReadAsync(
        StoreSession session,
        LeaseResource group,
        int maxMembers,
        CancellationToken cancellationToken
    )
    {
        GroupListing listing = await GroupListing.ReadAsync(session, group.Path, cancellationToken);
        var members = new List<GroupMember>();
        IEnumerable<string> names = listing
            .Children.Select(MemberRecord.MemberOf)
            .OfType<string>()
            .Order(ResourceName.Order)
            .Take(maxMembers);
        foreach (string[] batch in names.Chunk(MembersPerRead))
        {
            await foreach (GroupMember member in ReadMembersAsync(session, group, batch, cancellationToken))
            {
                members.Add(member);
            }
        }

        string[] delays = [.. listing.Children.Where(PartitionDelay.IsNode).Order(StringComparer.Ordinal).Select(group.ChildPath)];
        NodeData?[] delayNodes = await session.GetDataAsync(delays, Freshness.Session, cancellationToken);
        return new GroupState(group.Name, listing.Generation, members)
        {
            Delays = [.. delays.Zip(delayNodes).Where(pair => pair.Second is not null).Select(pair => DelayOf(pair.First, pair.Second!))],
            IsDeleted = listing.Directory is null,
            LeasePaths = [.. listing.Children.Where(node => LeaseId.IsNodeName(node)).Select(group.ChildPath)],
        };
    }

    /// <summary>Reads the member that holds a lease; null if the lease has ended. The read is linearizable.</summary>
    internal async Task<(string Name, MemberRecord Record)?> FindMemberAsync(LeaseId leaseId, CancellationToken cancellationToken)
    {
        if (await leaseReader.FindAsync(leaseId, cancellationToken) is not var (holder, _))
        {
            return null;
        }

        string path = leaseId.Resource.ChildPath(MemberRecord.NodeOf(holder.Owner));
        NodeData?[] nodes = await store.GetDataAsync([path], Freshness.Latest, cancellationToken);
        return nodes[0] is { } node && MemberRecord.ParseOrThrow(node.Data) is { } record && record.Lease == leaseId.Node
            ? (holder.Owner, record)
            : null;
    }

    /// <summary>Finds the member's delay if one of the tokens names it, and otherwise its lease. The read is linearizable.</summary>
    /// <returns>Null if there is no such member, or if <paramref name="tokens"/> are given and its lease has none of them.</returns>
    internal async Task<LeaseId?> FindLeaseAsync(LeaseResource group, string member, IReadOnlyList<long>? tokens, Deadline deadline)
    {
        if (tokens is not null && await FindDelayAsync(group, member, tokens, deadline) is { } delay)
        {
            return delay;
        }

        string path = group.ChildPath(MemberRecord.NodeOf(member));
        NodeData?[] nodes = await store.GetDataAsync([path], Freshness.Latest, deadline);
        LeaseId? leaseId = nodes[0] is { } node ? new LeaseId(group, MemberRecord.ParseOrThrow(node.Data).Lease) : null;
        if (leaseId is null || tokens is null)
        {
            return leaseId;
        }

        VersionedLease?[] found = await leaseReader.FindAsync([leaseId], deadline);
        return found[0] is { } lease && tokens.Contains(lease.Content.Token) ? leaseId : null;
    }

    /// <summary>Reads the membership generation for the response to a renewal.</summary>
    internal async Task<long> ReadGenerationAsync(LeaseGrant grant)
    {
        string path = new LeaseResource(options.Root, LeaseKind.Group, grant.Name).Path;
        try
        {
            Stat? stat = await store.ExistsAsync(path, Freshness.Latest);
            return stat is { } current
                ? GroupListing.GenerationOf(current)
                : GroupListing.GenerationOf(grant.FencingToken, hasMembers: true);
        }
        catch (StoreUnavailableException e)
        {
            // StoreUnavailableException promises that nothing was changed, but the renewal has already been committed.
            throw new OutcomeUnknownException("The lease was renewed, but the group could not be read.", e);
        }
    }

    /// <summary>Combines a member's two znodes, and tracks the expiry of its lease.</summary>
    /// <exception cref="UnreadableDataException">The lease is unreadable.</exception>
    internal GroupMember MemberOf(LeaseResource group, string name, MemberRecord record, NodeData node)
    {
        LeaseRecord lease = LeaseRecord.ParseOrThrow(node.Data);
        string path = group.ChildPath(record.Lease);
        expiryTable.Track(path, node, lease);
        return new GroupMember(
            name,
            GroupState.ToUtf8(record.Data),
            record.Weight,
            record.Since,
            expiryTable.RemainingForDisplay(path) ?? lease.Duration
        )
        {
            FencingToken = node.Stat.CreatedZxid,
        };
    }

    /// <summary>Describes a delay's znode, and tracks its expiry.</summary>
    /// <exception cref="UnreadableDataException">The delay is unreadable.</exception>
    internal GroupDelay DelayOf(string path, NodeData node)
    {
        LeaseRecord delay = LeaseRecord.ParseOrThrow(node.Data);
        expiryTable.Track(path, node, delay);
        long token = PartitionDelay.TokenOf(LeaseResource.NameOf(path));
        return new GroupDelay(delay.Owner, token, expiryTable.RemainingForDisplay(path) ?? delay.Duration);
    }

    private async Task<LeaseId?> FindDelayAsync(LeaseResource group, string member, IReadOnlyList<long> tokens, Deadline deadline)
    {
        GroupListing listing = await store.InSessionAsync((session, token) => GroupListing.ReadAsync(session, group.Path, token), deadline);
        LeaseId[] named =
        [
            .. listing
                .Children.Where(node => PartitionDelay.IsNode(node) && tokens.Contains(PartitionDelay.TokenOf(node)))
                .Select(node => new LeaseId(group, node)),
        ];
        VersionedLease?[] delays = await leaseReader.FindAsync(named, deadline);
        return Array.Find(delays, delay => delay?.Content.Record.Owner == member)?.Id;
    }

    /// <summary>Reads the member znodes and then their lease znodes. Skips members whose lease has ended since the listing.</summary>
    private async IAsyncEnumerable<GroupMember> ReadMembersAsync(
        StoreSession session,
        LeaseResource group,
        string[] names,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        NodeData?[] nodes = await session.GetDataAsync(
            [.. names.Select(name => group.ChildPath(MemberRecord.NodeOf(name)))],
            Freshness.Session,
            cancellationToken
        );
        (string Name, MemberRecord Record)[] members =
        [
            .. from pair in names.Zip(nodes)
            let record = pair.Second is { } node ? MemberRecord.ParseOrThrow(node.Data) : null
            where record is not null
            select (pair.First, record),
        ];
        NodeData?[] leases = await session.GetDataAsync(
            [.. members.Select(member => group.ChildPath(member.Record.Lease))],
            Freshness.Session,
            cancellationToken
        );
        for (int i = 0; i < members.Length; i++)
        {
            if (leases[i] is { } node)
            {
                yield return MemberOf(group, members[i].Name, members[i].Record, node);
            }
        }
    }
}
