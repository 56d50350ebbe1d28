using System.Text.Json.Serialization;
using LockService.Recipes.Leases.Model;
using LockService.Store;
using LockService.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Preview.Groups;

/// <summary>
/// The content of a member znode. The znode is named after the member, and is created, updated and deleted in the same transactions that
/// grant, replace and end the member's lease. So each name has one lease at a time, and a rejoin appears as an update.
/// </summary>
internal sealed record MemberRecord : StoredRecord
{
    /// <summary>Appended to a member's name to form its znode name. No other child of a group's znode ends with it.</summary>
    private const char Suffix = '=';

    /// <summary>The name of the member's lease znode, which is a sibling of the member znode.</summary>
    public required string Lease { get; init; }

    /// <summary>The member's weight in the partition assignment.</summary>
    public required int Weight { get; init; }

    /// <summary>The JSON data that the member has published.</summary>
    public required string Data { get; init; }

    /// <summary>The time of the join, on the wall clock of the instance that served it. For display only.</summary>
    public required DateTimeOffset Since { get; init; }

    /// <summary>Returns the name of a member's znode.</summary>
    internal static string NodeOf(string member) => ResourceName.ToNode(member) + Suffix;

    /// <summary>The inverse of <see cref="NodeOf"/>; null if the znode is not a member znode.</summary>
    internal static string? MemberOf(string node) => node.EndsWith(Suffix) ? ResourceName.OfNode(node[..^1]) : null;

    /// <summary>
    /// Adds an update of the member's data to a write. The update must raise the group's generation, which is derived from the zxid of the
    /// last creation or deletion of a child of the group's znode. Changing a child's data does not affect that zxid, so the write also
    /// creates and deletes a dummy child.
    /// </summary>
    internal void AddDataUpdate(AtomicWrite write, LeaseResource group, string member, string data)
    {
        string node = group.ChildPath(NodeOf(member));
        using AtomicWrite.ChargeScope charge = write.ChargeAs(QuotaClass.Lease);
        write.Touch(node, (this with { Data = data }).ToBytes(), previousBytes: ToBytes().Length);
        write.Create($"{node}changed", default, CreateMode.Persistent).Delete($"{node}changed", -1);
    }

    internal byte[] ToBytes() => StoredJson.Serialize(this, MemberRecordJson.Default.MemberRecord);

    /// <returns>Null if the data is not a member record, for example because it was written directly in ZooKeeper.</returns>
    internal static MemberRecord? Parse(ReadOnlyMemory<byte> data) => StoredJson.Parse(data, MemberRecordJson.Default.MemberRecord);

    /// <exception cref="UnreadableDataException">The data is not a member record.</exception>
    internal static MemberRecord ParseOrThrow(ReadOnlyMemory<byte> data) =>
        Parse(data) ?? throw UnreadableDataException.UnreadableRecord("a group member");
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(MemberRecord))]
internal sealed partial class MemberRecordJson : JsonSerializerContext;
