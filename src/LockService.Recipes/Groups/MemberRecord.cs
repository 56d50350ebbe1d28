using System.Text.Json;
using System.Text.Json.Serialization;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Groups;

/// <summary>
/// The data of the node that bears a member's name: what others see of the member, and which lease it has. The node comes, changes and goes in the
/// transactions that begin, replace and end that lease. So a name is one member's at a time, and a member that restarts is seen to change, not to leave.
/// </summary>
internal sealed record MemberRecord
{
    /// <summary>Appended to a member's name to form its znode name. No other child of a group's znode ends with it.</summary>
    private const char Mark = '=';

    /// <summary>The node of its lease, in the same directory.</summary>
    public required string Lease { get; init; }

    /// <summary>Its weight when work is shared.</summary>
    public required int Weight { get; init; }

    /// <summary>What it wants others to see, as JSON.</summary>
    public required string Data { get; init; }

    /// <summary>The wall clock of the instance at which it joined, for people to read.</summary>
    public required DateTimeOffset Since { get; init; }

    /// <summary>The node of a member.</summary>
    internal static string NodeOf(string member) => ResourceName.ToNode(member) + Mark;

    /// <summary>The member whose node it is; null if it is something else.</summary>
    internal static string? MemberOf(string node) => node.EndsWith(Mark) ? ResourceName.OfNode(node[..^1]) : null;

    /// <summary>
    /// Adds an update of the member's data to a write. The write also creates and deletes a sibling znode, because the group's generation
    /// is derived from the last change to its children.
    /// </summary>
    internal void AddDataUpdate(AtomicWrite unit, LeaseResource group, string member, string data)
    {
        string node = group.Child(NodeOf(member));
        using AtomicWrite.ChargeScope charge = unit.ChargeAs(QuotaClass.Lease);
        unit.Touch(node, (this with { Data = data }).ToBytes(), previousBytes: ToBytes().Length);
        unit.Create($"{node}changed", default, CreateMode.Persistent).Delete($"{node}changed", -1);
    }

    internal byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, MemberRecordJson.Default.MemberRecord);

    /// <summary>Parses a node's data; null if a client wrote something else there, past the service.</summary>
    internal static MemberRecord? Parse(ReadOnlyMemory<byte> data) => StoredJson.Parse(data, MemberRecordJson.Default.MemberRecord);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(MemberRecord))]
internal sealed partial class MemberRecordJson : JsonSerializerContext;
