using System.Text;

namespace LockService.Recipes.Preview.Groups;

/// <summary>A group and its members.</summary>
/// <param name="Generation">Increases with every join, data update and departure, even if the group is deleted and re-created.</param>
/// <param name="Members">The members, sorted by name.</param>
public sealed record GroupState(string Name, long Generation, IReadOnlyList<GroupMember> Members)
{
    /// <summary>The delays that keep the partitions of replaced processes unassigned.</summary>
    public IReadOnlyList<GroupDelay> Delays { get; init; } = [];

    /// <summary>Whether the group has no znode, because it has been empty for a while or never existed.</summary>
    internal bool IsDeleted { get; init; }

    /// <summary>The paths of the members' lease znodes.</summary>
    internal IReadOnlyList<string> LeasePaths { get; init; } = [];

    internal static ReadOnlyMemory<byte> ToUtf8(string json) => Encoding.UTF8.GetBytes(json);

    internal static string ToText(ReadOnlyMemory<byte> json) => Encoding.UTF8.GetString(json.Span);
}

/// <summary>The public information about a member.</summary>
/// <param name="Data">The JSON data that the member has published.</param>
/// <param name="Weight">The member's weight in the partition assignment.</param>
/// <param name="JoinedAt">The wall clock time of the member's latest join. For display only.</param>
/// <param name="Remaining">An estimate of the time until the member's lease expires.</param>
public sealed record GroupMember(string Member, ReadOnlyMemory<byte> Data, int Weight, DateTimeOffset JoinedAt, TimeSpan Remaining)
{
    /// <summary>The token of the member's lease. Null only in a resync event, for a member that joined while the event was prepared.</summary>
    public long? FencingToken { get; init; }
}

/// <summary>The public information about a <see cref="PartitionDelay"/>.</summary>
/// <param name="Member">The name of the member whose process was replaced.</param>
/// <param name="Token">The token with which a removal ends the delay.</param>
/// <param name="Remaining">An estimate of the time until the delay ends.</param>
public sealed record GroupDelay(string Member, long Token, TimeSpan Remaining);

/// <summary>The types of <see cref="GroupEvent"/>.</summary>
public enum GroupEventType
{
    /// <summary>
    /// A snapshot of the current state, which replaces events that may have been missed. Every new stream starts with one.
    /// </summary>
    Resync,

    /// <summary>A new member joined.</summary>
    Joined,

    /// <summary>A member updated its data, or rejoined with a new lease.</summary>
    Updated,

    /// <summary>A member left or was removed.</summary>
    Left,

    /// <summary>A member's lease expired.</summary>
    Expired,

    /// <summary>The partition assignment changed. This only wakes assignment long polls, and never appears in an event stream.</summary>
    AssignmentChanged,
}
