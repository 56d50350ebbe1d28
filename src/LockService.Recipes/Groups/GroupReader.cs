using System.Runtime.CompilerServices;
using LockService.Recipes.Leases;
using LockService.ZooKeeper;

namespace LockService.Recipes;

/// <summary>Reads groups and their members. What it sees of their leases it also gives to the lease observer.</summary>
internal sealed class GroupReader(LeaseServices services)
{
    /// <summary>Members read with one request: their answers stay below 1 MiB, even if each has all the data that it may have.</summary>
    private const int MembersAtOnce = 200;

    /// <summary>Reads a group. Reflects every change acknowledged before the call.</summary>
    /// <param name="client">Where to read.</param>
    /// <param name="group">The group.</param>
    /// <param name="most">How many members to describe: the first ones by name.</param>
    /// <param name="cancellation">Gives up.</param>
    internal async Task<GroupState> ReadAsync(ZooKeeperClient client, LeaseResource group, int most, CancellationToken cancellation)
    {
        Roster roster = await Roster.ReadAsync(client, group.Path, cancellation).ConfigureAwait(false);
        var members = new List<GroupMember>();
        IEnumerable<string> names = roster.Nodes.Select(MemberRecord.MemberOf).OfType<string>().Order(StringComparer.Ordinal).Take(most);
        foreach (string[] some in names.Chunk(MembersAtOnce))
        {
            await foreach (GroupMember member in DescribeAsync(client, group, some, cancellation).ConfigureAwait(false))
            {
                members.Add(member);
            }
        }

        return new GroupState(group.Name, roster.Generation, members) { IsForgotten = roster.Directory is null };
    }

    /// <summary>Reads the member that has a lease; null if that has ended. Reflects every change acknowledged before the call.</summary>
    internal async Task<(string Name, MemberRecord Record)?> FindAsync(Lease lease, CancellationToken cancellation)
    {
        if (await new LeaseReader(services).FindAsync(lease, cancellation).ConfigureAwait(false) is not var (holder, _))
        {
            return null;
        }

        string path = lease.Resource.Child(MemberRecord.NodeOf(holder.Owner));
        NodeData?[] nodes = await services
            .Store.ReadAsync((client, token) => services.Reads.GetDataAsync(client, [path], latest: true, token), cancellation)
            .ConfigureAwait(false);
        return nodes[0] is { } node && MemberRecord.Parse(node.Data) is { } record && record.Lease == lease.Node
            ? (holder.Owner, record)
            : null;
    }

    /// <summary>Reads members, and then their leases. Those that have left since they were listed are left out.</summary>
    private async IAsyncEnumerable<GroupMember> DescribeAsync(
        ZooKeeperClient client,
        LeaseResource group,
        string[] names,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        NodeData?[] nodes = await services
            .Reads.GetDataAsync(client, [.. names.Select(name => group.Child(MemberRecord.NodeOf(name)))], latest: false, cancellation)
            .ConfigureAwait(false);
        (string Name, MemberRecord Record)[] present =
        [
            .. from one in names.Zip(nodes)
            let record = one.Second is { } node ? MemberRecord.Parse(node.Data) : null
            where record is not null
            select (one.First, record),
        ];
        NodeData?[] leases = await services
            .Reads.GetDataAsync(client, [.. present.Select(one => group.Child(one.Record.Lease))], latest: false, cancellation)
            .ConfigureAwait(false);
        for (int i = 0; i < present.Length; i++)
        {
            if (leases[i] is { } node && LeaseRecord.Parse(node.Data) is { } held)
            {
                (string name, MemberRecord record) = present[i];
                string path = group.Child(record.Lease);
                services.Leases.Observe(path, node.Stat.Version, held.Lease, services.Expiry, age: held.Age);
                yield return new GroupMember(
                    name,
                    GroupState.ToUtf8(record.Data),
                    record.Weight,
                    record.Since,
                    services.Leases.Remaining(path) ?? held.Lease
                );
            }
        }
    }
}
