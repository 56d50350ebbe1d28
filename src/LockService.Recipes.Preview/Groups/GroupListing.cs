using LockService.Store;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Preview.Groups;

/// <summary>A group's znode and the names of its children, from one linearizable read.</summary>
/// <param name="Directory">The group's znode; null if it does not exist. It is deleted soon after the last member has left.</param>
/// <param name="Children">The names of the member znodes, the lease znodes and the delays.</param>
/// <param name="Zxid">
/// The zxid of the last change to the group's children. If the group does not exist, it is the zxid of the last creation or deletion of any
/// group, which is no earlier than this group's last change.
/// </param>
internal sealed record GroupListing(NodeData? Directory, IReadOnlySet<string> Children, long Zxid)
{
    /// <summary>Each member has a member znode and a lease znode.</summary>
    internal const int ZnodesPerMember = 2;

    /// <summary>The membership generation, which increases with every join, data update and departure.</summary>
    internal long Generation => GenerationOf(Zxid, Children.Any(node => !PartitionDelay.IsNode(node)));

    /// <summary>
    /// Computes a generation, the version number that clients use to wait for changes of a group: twice the zxid, plus one if the group has
    /// members.
    /// </summary>
    /// <remarks>
    /// A deleted group leaves no record of when it became empty, so comparing zxids cannot show whether a client has already seen it empty.
    /// The lowest bit shows that: if the client's last generation is even, the group was empty then. See <see cref="GroupCondition"/>.
    /// </remarks>
    internal static long GenerationOf(long zxid, bool hasMembers) => (2 * zxid) + (hasMembers ? 1 : 0);

    /// <summary>The membership generation of an existing group, given the stat of its znode.</summary>
    internal static long GenerationOf(Stat directory) => GenerationOf(directory.ChildrenZxid, directory.ChildCount > 0);

    internal static async Task<GroupListing> ReadAsync(StoreSession session, string path, CancellationToken cancellationToken)
    {
        string parent = path[..path.LastIndexOf('/')];
        Task sync = session.Direct.CatchUpAsync(Freshness.Latest, cancellationToken);

        // These reads are not a snapshot, so their order matters. The children are read after the data (the stored assignment). If the
        // assignment names a member that is not among the children, that member has therefore left; it cannot be a member that joined
        // between the reads. The parent is read last, so that if the group is missing, the parent's zxid includes the group's deletion.
        Task<ReadBatchResult> reading = session.Direct.ReadAsync(
            new ReadBatch().GetData(path).GetChildren(path).GetData(parent),
            Freshness.Session,
            cancellationToken
        );
        await Task.WhenAll(sync, reading);
        ReadBatchResult read = await reading;
        return read.Data(0) is { } directory && read.Children(1) is { } names
            ? new GroupListing(directory, names.ToHashSet(), directory.Stat.ChildrenZxid)
            : new GroupListing(null, new HashSet<string>(), read.Data(2)?.Stat.ChildrenZxid ?? 0);
    }

    /// <exception cref="UnreadableDataException">The znode is not a group.</exception>
    internal static PartitionAssignment AssignmentOf(NodeData directory) =>
        directory.Data.Span.StartsWith(Mark)
            ? PartitionAssignment.Parse(directory.Data.Span[Mark.Length..])
            : throw UnreadableDataException.UnreadableRecord("a group");

    /// <summary>The data of a group's znode starts with these bytes.</summary>
    internal static byte[] Mark { get; } = [.. "group"u8];
}
