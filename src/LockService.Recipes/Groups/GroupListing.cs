using LockService.ZooKeeper;

namespace LockService.Recipes.Groups;

/// <summary>A group's znode and the names of its children, from one linearizable read.</summary>
/// <param name="Directory">The group's znode; null if it does not exist. It is deleted soon after the last member has left.</param>
/// <param name="Children">The names of the member znodes and the lease znodes.</param>
/// <param name="Zxid">
/// The zxid of the last change to the group's children. For a group that does not exist, the zxid of the last creation or deletion of any
/// group, which is later than every change to this one.
/// </param>
internal sealed record GroupListing(NodeData? Directory, IReadOnlySet<string> Children, long Zxid)
{
    /// <summary>Each member has a member znode and a lease znode.</summary>
    internal const int ZnodesPerMember = 2;

    /// <summary>The membership generation, which increases with every join, data update and departure.</summary>
    internal long Generation => GenerationOf(Zxid, Children.Count > 0);

    /// <summary>Encodes a zxid as a generation, which is odd if the group has members and even if it is empty.</summary>
    /// <remarks>
    /// A deleted group leaves no record of when it became empty. The lowest bit lets <see cref="GroupCondition"/> see from a client's last
    /// generation alone whether that client already knows that the group is empty.
    /// </remarks>
    internal static long GenerationOf(long zxid, bool hasMembers) => (2 * zxid) + (hasMembers ? 1 : 0);

    /// <summary>The membership generation of an existing group, given the stat of its znode.</summary>
    internal static long GenerationOf(Stat directory) => GenerationOf(directory.ChildrenZxid, directory.ChildCount > 0);

    internal static async Task<GroupListing> ReadAsync(ZooKeeperClient client, string path, CancellationToken cancellationToken)
    {
        string parent = path[..path.LastIndexOf('/')];
        Task sync = client.SyncAsync(path, cancellationToken);

        // The order of the reads matters. The children come after the data, so a member that the stored assignment names but the children
        // lack has really left. The parent comes last, so if the group is missing, the parent's zxid includes the group's deletion.
        Task<ReadBatchResult> reading = client.ReadAsync(
            new ReadBatch().GetData(path).GetChildren(path).GetData(parent),
            cancellationToken
        );
        await Task.WhenAll(sync, reading);
        ReadBatchResult read = await reading;
        return read.Data(0) is { } directory && read.Children(1) is { } names
            ? new GroupListing(directory, names.ToHashSet(), directory.Stat.ChildrenZxid)
            : new GroupListing(null, new HashSet<string>(), read.Data(2)?.Stat.ChildrenZxid ?? 0);
    }
}
