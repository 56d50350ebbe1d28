using System.Runtime.CompilerServices;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Reading;
using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Groups;

/// <summary>Reads groups and their members. What it sees of their leases it also gives to the lease observer.</summary>
internal sealed class GroupReader(
    LeaseReader leaseReader,
    LeaseObserver observer,
    IExpiryHandler expiry,
    StoreReader store,
    BatchedReads reads
)
{
    /// <summary>Members read with one request: their answers stay below 1 MiB, even if each has all the data that it may have.</summary>
    private const int MembersAtOnce = 200;

    /// <summary>Reads a group. Reflects every change acknowledged before the call.</summary>
    /// <param name="client">Where to read.</param>
    /// <param name="group">The group.</param>
    /// <param name="most">How many members to describe: the first ones by name.</param>
    /// <param name="cancellationToken">Gives up.</param>
    internal async Task<GroupState> ReadAsync(ZooKeeperClient client, LeaseResource group, int most, CancellationToken cancellationToken)
    {
        Roster roster = await Roster.ReadAsync(client, group.Path, cancellationToken);
        var members = new List<GroupMember>();
        IEnumerable<string> names = roster.Nodes.Select(MemberRecord.MemberOf).OfType<string>().Order(ResourceName.Order).Take(most);
        foreach (string[] some in names.Chunk(MembersAtOnce))
        {
            await foreach (GroupMember member in DescribeAsync(client, group, some, cancellationToken))
            {
                members.Add(member);
            }
        }

        return new GroupState(group.Name, roster.Generation, members)
        {
            IsForgotten = roster.Directory is null,
            LeasePaths = [.. roster.Nodes.Where(node => Lease.IsNode(node)).Select(group.Child)],
        };
    }

    /// <summary>Reads the member that has a lease; null if that has ended. Reflects every change acknowledged before the call.</summary>
    internal async Task<(string Name, MemberRecord Record)?> FindAsync(Lease lease, CancellationToken cancellationToken)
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

    /// <summary>Reads members, and then their leases. Those that have left since they were listed are left out.</summary>
    private async IAsyncEnumerable<GroupMember> DescribeAsync(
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
        (string Name, MemberRecord Record)[] present =
        [
            .. from one in names.Zip(nodes)
            let record = one.Second is { } node ? MemberRecord.Parse(node.Data) : null
            where record is not null
            select (one.First, record),
        ];
        NodeData?[] leases = await reads.GetDataAsync(
            client,
            [.. present.Select(one => group.Child(one.Record.Lease))],
            latest: false,
            cancellationToken
        );
        for (int i = 0; i < present.Length; i++)
        {
            if (leases[i] is { } node && LeaseRecord.Parse(node.Data) is { } held)
            {
                (string name, MemberRecord record) = present[i];
                string path = group.Child(record.Lease);
                observer.Observe(path, node.Stat.Version, held.Lease, expiry, age: held.Age, writtenAtMs: node.Stat.ModifiedAt);
                yield return new GroupMember(
                    name,
                    GroupState.ToUtf8(record.Data),
                    record.Weight,
                    record.Since,
                    observer.Remaining(path) ?? held.Lease
                );
            }
        }
    }
}
