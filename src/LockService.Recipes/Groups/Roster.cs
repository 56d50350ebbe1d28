using LockService.ZooKeeper;

namespace LockService.Recipes.Groups;

/// <summary>A group's directory as it was read, after everything that was acknowledged before.</summary>
/// <param name="Directory">
/// The node itself, as it was before the names were listed: what had come by then and is not among the names has gone. Null if there is none: the group is
/// forgotten soon after its last member has left.
/// </param>
/// <param name="Nodes">The names in it: for each member its own node and that of its lease.</param>
/// <param name="Zxid">
/// The transaction in which somebody last came, changed or went; of a group that is forgotten, one that came later.
/// </param>
internal sealed record Roster(NodeData? Directory, IReadOnlySet<string> Nodes, long Zxid)
{
    /// <summary>How many nodes each member has.</summary>
    internal const int NodesOfMember = 2;

    /// <summary>Rises with every change of the members.</summary>
    internal long Generation => GenerationOf(Zxid, Nodes.Count > 0);

    /// <summary>Whether there is a member of that name.</summary>
    internal bool HasMember(string member) => Nodes.Contains(MemberRecord.NodeOf(member));

    /// <summary>
    /// The number of a state: odd while there are members. So an even one that a caller comes with says that it saw nobody, although a forgotten group
    /// cannot tell any more when that was.
    /// </summary>
    internal static long GenerationOf(long zxid, bool hasMembers) => (2 * zxid) + (hasMembers ? 1 : 0);

    /// <summary>The same of a group's directory.</summary>
    internal static long GenerationOf(Stat directory) => GenerationOf(directory.ChildrenZxid, directory.ChildCount > 0);

    /// <summary>Reads the directory.</summary>
    internal static async Task<Roster> ReadAsync(ZooKeeperClient client, string path, CancellationToken cancellationToken)
    {
        string parent = path[..path.LastIndexOf('/')];
        Task sync = client.SyncAsync(path, cancellationToken);
        // In this order: the parent changes when a group is forgotten, and must show that if the group was missing.
        Task<ReadBatchResult> reading = client.ReadAsync(
            new ReadBatch().GetData(path).GetChildren(path).GetData(parent),
            cancellationToken
        );
        await Task.WhenAll(sync, reading);
        ReadBatchResult read = await reading;
        return read.Data(0) is { } directory && read.Children(1) is { } names
            ? new Roster(directory, names.ToHashSet(), directory.Stat.ChildrenZxid)
            : new Roster(null, new HashSet<string>(), read.Data(2)?.Stat.ChildrenZxid ?? 0);
    }
}
