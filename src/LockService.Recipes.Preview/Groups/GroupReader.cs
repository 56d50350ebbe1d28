using System.Runtime.CompilerServices;
using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Reading;
using LockService.Recipes.Leases.Tracking;
using LockService.Store;
using LockService.Store.Reads;
using LockService.Store.Requests;
using LockService.ZooKeeper;

namespace LockService.Recipes.Preview.Groups;

/// <summary>
/// Reads groups and their members. It reports the leases that it reads to <see cref="LeaseExpiryTable"/>, which tracks their expiry.
/// </summary>
internal sealed class GroupReader(
    LeaseReader leaseReader,
    LeaseExpiryTable expiryTable,
    StoreClient store,
    BatchedReads reads,
    DirectoryIndexes indexes,
    UnreadableDataLogger unreadable,
    CoordinationOptions options
)
{
    /// <summary>Keeps each ZooKeeper response below 1 MiB, even if every member has data of the maximum size.</summary>
    private const int MembersPerRead = 200;

    /// <summary>The maximum number of members per group in the result of <see cref="ListAsync"/>.</summary>
    private const int MaxListedMembers = 100;

    /// <summary>The number of groups that <see cref="ListAsync"/> reads concurrently.</summary>
    private const int GroupsPerBatch = 32;

    /// <summary>Reads a group. The read is linearizable.</summary>
    /// <param name="client">The ZooKeeper session.</param>
    /// <param name="group">The group.</param>
    /// <param name="maxMembers">The maximum number of members to return, in name order.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    internal async Task<GroupState> ReadAsync(
        ZooKeeperClient client,
        LeaseResource group,
        int maxMembers,
        CancellationToken cancellationToken
    )
    {
        GroupListing listing = await GroupListing.ReadAsync(client, group.Path, cancellationToken);
        var members = new List<GroupMember>();
        IEnumerable<string> names = listing
            .Children.Select(MemberRecord.MemberOf)
            .OfType<string>()
            .Order(ResourceName.Order)
            .Take(maxMembers);
        foreach (string[] batch in names.Chunk(MembersPerRead))
        {
            await foreach (GroupMember member in ReadMembersAsync(client, group, batch, cancellationToken))
            {
                members.Add(member);
            }
        }

        return new GroupState(group.Name, listing.Generation, members)
        {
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
        NodeData?[] nodes = await store.RunWithRetriesAsync(
            (client, token) => reads.GetDataAsync(client, [path], latest: true, token),
            cancellationToken
        );
        return nodes[0] is { } node && MemberRecord.ParseOrThrow(node.Data) is { } record && record.Lease == leaseId.Node
            ? (holder.Owner, record)
            : null;
    }

    /// <summary>Reads the lease that a member znode names; null if there is no such member. The read is linearizable.</summary>
    internal async Task<LeaseId?> FindLeaseAsync(LeaseResource group, string member, Deadline deadline)
    {
        string path = group.ChildPath(MemberRecord.NodeOf(member));
        NodeData?[] nodes = await store.RunWithRetriesAsync(
            (client, token) => reads.GetDataAsync(client, [path], latest: true, token),
            deadline
        );
        return nodes[0] is { } node ? new LeaseId(group, MemberRecord.ParseOrThrow(node.Data).Lease) : null;
    }

    /// <summary>Lists the groups that have members, sorted by name, each with its first 100 members.</summary>
    /// <param name="prefix">The prefix that names must have; empty for all.</param>
    /// <param name="after">The name after which the page starts; empty for the first page.</param>
    /// <param name="limit">The page size, 1 to <see cref="PageRequest.MaxLimit"/>.</param>
    /// <param name="cancellationToken">Stops waiting for the result.</param>
    /// <exception cref="StoreUnavailableException">ZooKeeper did not respond in time.</exception>
    internal Task<Page<GroupState>> ListAsync(string prefix, string after, int limit, CancellationToken cancellationToken)
    {
        var page = new PageRequest(prefix, after, limit);
        return store.RunWithRetriesAsync(
            (client, token) =>
                page.ReadAsync(
                    indexes,
                    client,
                    LeaseResource.DirectoryOf(options.Root, LeaseKind.Group),
                    names => ReadNonEmptyAsync(client, names, page, token),
                    group => group.Name,
                    token
                ),
            cancellationToken
        );
    }

    /// <summary>Reads the membership generation for the response to a renewal.</summary>
    internal async Task<long> ReadGenerationAsync(LeaseGrant grant)
    {
        string path = new LeaseResource(options.Root, LeaseKind.Group, grant.Name).Path;
        try
        {
            Stat? stat = await store.RunWithRetriesAsync(
                (client, token) => StoreClient.GetLatestStatAsync(client, path, token),
                CancellationToken.None
            );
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

    private async IAsyncEnumerable<GroupState> ReadNonEmptyAsync(
        ZooKeeperClient client,
        IEnumerable<string> names,
        PageRequest page,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        foreach (string[] batch in names.Chunk(GroupsPerBatch))
        {
            GroupState?[] groups = await Task.WhenAll(batch.Select(ReadOrReportAsync));
            foreach (GroupState group in groups.OfType<GroupState>().Where(group => group.Members.Count > 0))
            {
                yield return group;
            }
        }

        async Task<GroupState?> ReadOrReportAsync(string name)
        {
            var group = new LeaseResource(options.Root, LeaseKind.Group, name);
            try
            {
                return await ReadAsync(client, group, MaxListedMembers, cancellationToken);
            }
            catch (UnreadableDataException e)
            {
                unreadable.Report(group.Path, e.Message);
                page.AddUnreadable(name, e.Message);
                return null;
            }
        }
    }

    /// <summary>Reads the member znodes and then their lease znodes. Skips members whose lease has ended since the listing.</summary>
    private async IAsyncEnumerable<GroupMember> ReadMembersAsync(
        ZooKeeperClient client,
        LeaseResource group,
        string[] names,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        NodeData?[] nodes = await reads.GetDataAsync(
            client,
            [.. names.Select(name => group.ChildPath(MemberRecord.NodeOf(name)))],
            latest: false,
            cancellationToken
        );
        (string Name, MemberRecord Record)[] members =
        [
            .. from pair in names.Zip(nodes)
            let record = pair.Second is { } node ? MemberRecord.ParseOrThrow(node.Data) : null
            where record is not null
            select (pair.First, record),
        ];
        NodeData?[] leases = await reads.GetDataAsync(
            client,
            [.. members.Select(member => group.ChildPath(member.Record.Lease))],
            latest: false,
            cancellationToken
        );
        for (int i = 0; i < members.Length; i++)
        {
            if (leases[i] is { } node)
            {
                LeaseRecord lease = LeaseRecord.ParseOrThrow(node.Data);
                (string name, MemberRecord record) = members[i];
                string path = group.ChildPath(record.Lease);
                expiryTable.Track(path, node, lease);
                yield return new GroupMember(
                    name,
                    GroupState.ToUtf8(record.Data),
                    record.Weight,
                    record.Since,
                    expiryTable.Remaining(path) ?? lease.Duration
                );
            }
        }
    }
}
