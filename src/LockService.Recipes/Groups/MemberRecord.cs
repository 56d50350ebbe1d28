using System.Text.Json;
using System.Text.Json.Serialization;
using LockService.Recipes.Leases;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes;

/// <summary>
/// The data of the node that bears a member's name: what others see of the member, and which lease it has. The node comes, changes and goes in the
/// transactions that begin, replace and end that lease. So a name is one member's at a time, and a member that restarts is seen to change, not to leave.
/// </summary>
internal sealed record MemberRecord
{
    /// <summary>Behind a member's name in the name of its node. No member's name has it, and no contender's ends with it.</summary>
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
    /// Adds writing it to the member's unit. The node that comes and goes with it makes this a change of the directory, of which the group's generation is
    /// made.
    /// </summary>
    internal void AddChange(AtomicWrite unit, LeaseResource group, string member)
    {
        string node = group.Child(NodeOf(member));
        unit.Touch(node, ToBytes()).Create($"{node}changed", default, CreateMode.Persistent).Delete($"{node}changed", -1);
    }

    internal byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, MemberRecordJson.Default.MemberRecord);

    /// <summary>Parses a node's data; null if a client wrote something else there, past the service.</summary>
    internal static MemberRecord? Parse(ReadOnlyMemory<byte> data) => StoredJson.Parse(data, MemberRecordJson.Default.MemberRecord);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(MemberRecord))]
internal sealed partial class MemberRecordJson : JsonSerializerContext;
