using System.Text;

namespace LockService.Recipes.Groups;

/// <summary>A group and its members.</summary>
/// <param name="Name">The group.</param>
/// <param name="Generation">Rises with every change of the members, and never falls.</param>
/// <param name="Members">In the order of their names.</param>
public sealed record GroupState(string Name, long Generation, IReadOnlyList<GroupMember> Members)
{
    /// <summary>Whether nothing is kept of it, since nobody has been there for a while, or ever.</summary>
    internal bool IsForgotten { get; init; }

    /// <summary>The znodes of the members' leases.</summary>
    internal IReadOnlyList<string> LeasePaths { get; init; } = [];

    internal static ReadOnlyMemory<byte> ToUtf8(string json) => Encoding.UTF8.GetBytes(json);

    internal static string ToText(ReadOnlyMemory<byte> json) => Encoding.UTF8.GetString(json.Span);
}

/// <summary>A member as all can see it.</summary>
/// <param name="Member">Its name.</param>
/// <param name="Data">What it wants others to see, as JSON.</param>
/// <param name="Weight">Its weight when work is shared.</param>
/// <param name="JoinedAt">Since when; for people to read.</param>
/// <param name="Remaining">About how much is left of its lease.</param>
public sealed record GroupMember(string Member, ReadOnlyMemory<byte> Data, int Weight, DateTimeOffset JoinedAt, TimeSpan Remaining);

/// <summary>Something that happened in a group.</summary>
/// <param name="Type">What happened.</param>
/// <param name="Name">The group.</param>
public sealed record GroupEvent(GroupEventType Type, string Name) : CoordinationEvent
{
    /// <inheritdoc/>
    public override bool IsResync => Type == GroupEventType.Resync;

    /// <summary>The member's name; null for <see cref="GroupEventType.Resync"/>.</summary>
    public string? Member { get; init; }

    /// <summary>What it wants others to see, as JSON.</summary>
    public ReadOnlyMemory<byte> Data { get; init; }

    /// <summary>Its weight when work is shared.</summary>
    public int Weight { get; init; }

    /// <summary>The whole state; only for <see cref="GroupEventType.Resync"/>.</summary>
    public GroupState? State { get; init; }
}

/// <summary>What can happen in a group.</summary>
public enum GroupEventType
{
    /// <summary>What happened until now may have been missed: the state as it is now. The first event of every new stream.</summary>
    Resync,

    /// <summary>There is a new member.</summary>
    Joined,

    /// <summary>A member has new data, or is another process than before.</summary>
    Updated,

    /// <summary>A member left.</summary>
    Left,

    /// <summary>A member's lease ran out.</summary>
    Expired,

    /// <summary>The members' work is shared in another way. Never told to listeners.</summary>
    Shared,
}
