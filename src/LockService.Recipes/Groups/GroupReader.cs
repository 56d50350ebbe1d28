using System.Runtime.CompilerServices;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Reading;
using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Groups;

/// <summary>
/// Reads groups and their members. It reports the leases that it reads to <see cref="LeaseObserver"/>, which tracks their expiry.
/// </summary>
internal sealed class GroupReader(
    LeaseReader leaseReader,
    LeaseObserver observer,
    IExpiryHandler expiry,
    StoreReader store,
    BatchedReads reads
)
{
    /// <summary>Keeps each ZooKeeper response below 1 MiB, even if every member has data of the maximum size.</summary>
    private const int MembersPerRead = 200;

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
            LeasePaths = [.. listing.Children.Where(node => Lease.IsNode(node)).Select(group.Child)],
        };
    }

    /// <summary>Reads the member that holds a lease; null if the lease has ended. The read is linearizable.</summary>
    internal async Task<(string Name, MemberRecord Record)?> FindMemberAsync(Lease lease, CancellationToken cancellationToken)
    {
        if (await leaseReader.FindAsync(lease, cancellationToken) is not var (holder, _))
        {
            return null;
        }

        string path = lease.Resource.Child(MemberRecord.NodeOf(holder.Owner));
        NodeData?[] nodes = await store.ReadAsync(
            (client, token) => reads.GetDataAsync(client, [path], latest: true, token),
            cancellationToken
        );
        return nodes[0] is { } node && MemberRecord.Parse(node.Data) is { } record && record.Lease == lease.Node
            ? (holder.Owner, record)
            : null;
    }

    /// <summary>Reads the lease that a member znode names; null if there is no such member. The read is linearizable.</summary>
    internal async Task<Lease?> FindLeaseAsync(LeaseResource group, string member, Deadline deadline)
    {
        string path = group.Child(MemberRecord.NodeOf(member));
        NodeData?[] nodes = await store.ReadAsync((client, token) => reads.GetDataAsync(client, [path], latest: true, token), deadline);
        return nodes[0] is { } node && MemberRecord.Parse(node.Data) is { } record ? new Lease(group, record.Lease) : null;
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
            [.. names.Select(name => group.Child(MemberRecord.NodeOf(name)))],
            latest: false,
            cancellationToken
        );
        (string Name, MemberRecord Record)[] members =
        [
            .. from pair in names.Zip(nodes)
            let record = pair.Second is { } node ? MemberRecord.Parse(node.Data) : null
            where record is not null
            select (pair.First, record),
        ];
        NodeData?[] leases = await reads.GetDataAsync(
            client,
            [.. members.Select(member => group.Child(member.Record.Lease))],
            latest: false,
            cancellationToken
        );
        for (int i = 0; i < members.Length; i++)
        {
            if (leases[i] is { } node && LeaseRecord.Parse(node.Data) is { } lease)
            {
                (string name, MemberRecord record) = members[i];
                string path = group.Child(record.Lease);
                observer.Observe(path, node.Stat.Version, lease.Lease, expiry, age: lease.Age, writtenAtMs: node.Stat.ModifiedAt);
                yield return new GroupMember(
                    name,
                    GroupState.ToUtf8(record.Data),
                    record.Weight,
                    record.Since,
                    observer.Remaining(path) ?? lease.Lease
                );
            }
        }
    }
}
