using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace LockService.Contracts.Preview.Groups;

/// <summary>The members of a group. A group that was never used is reported as empty.</summary>
/// <param name="Name">The group's name.</param>
/// <param name="Generation">A number that increases with every membership change, not always by one. It never decreases.</param>
/// <param name="Members">The members, sorted by name.</param>
public sealed record GroupReply(
    [property: Required] string Name,
    [property: Required] long Generation,
    [property: Required] IReadOnlyList<GroupMemberReply> Members
)
{
    /// <summary>The delays that keep the partitions of replaced processes unassigned; omitted if there are none.</summary>
    public IReadOnlyList<PartitionDelayReply>? Delays { get; init; }
}

/// <summary>
/// A time in which partitions stay unassigned, because a new process has joined under their owner's name, and the old process may still be
/// working on them.
/// </summary>
/// <param name="Member">The name of the member whose process was replaced.</param>
/// <param name="FencingToken">
/// The token that identifies the delay. If you send it in a request to remove the member, the delay ends, and the current member stays.
/// </param>
/// <param name="RemainingMs">The approximate time until the partitions are reassigned, in milliseconds.</param>
public sealed record PartitionDelayReply(
    [property: Required] string Member,
    [property: Required] long FencingToken,
    [property: Required] long RemainingMs
);

/// <summary>The publicly visible information about a group member.</summary>
/// <param name="Member">The member's name.</param>
/// <param name="Data">The data that the member publishes.</param>
/// <param name="Weight">The member's share of the partitions, relative to the weights of the other members.</param>
/// <param name="JoinedAt">When the member joined (wall-clock time, for display).</param>
/// <param name="RemainingMs">The approximate time left on the member's lease, in milliseconds.</param>
public sealed record GroupMemberReply(
    [property: Required] string Member,
    [property: Required] JsonText Data,
    [property: Required] int Weight,
    [property: Required] DateTimeOffset JoinedAt,
    [property: Required] long RemainingMs
)
{
    /// <summary>
    /// The fencing token of the member's lease. Send it when you remove the member, so that you do not remove a newer process with the same
    /// name.
    /// </summary>
    public long? FencingToken { get; init; }
}

/// <summary>A page of groups that have members.</summary>
/// <param name="Items">The groups, sorted by name, each with its first 100 members.</param>
/// <param name="Next">The cursor to pass as `after` to get the next page, or null on the last page.</param>
/// <param name="Prefixes">
/// The common prefixes of the names below this level, each ending in a slash, like subdirectories. Present only if `delimiter` was given.
/// </param>
/// <param name="Unreadable">The resources in this range whose stored data cannot be read. Omitted if there are none.</param>
public sealed record GroupListReply(
    [property: Required] IReadOnlyList<GroupReply> Items,
    [property: Required, JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Next,
    IReadOnlyList<string>? Prefixes = null,
    IReadOnlyList<UnreadableReply>? Unreadable = null
);

/// <summary>The data of a group event. The `resync` event carries the group's state instead.</summary>
/// <param name="Name">The group's name.</param>
/// <param name="Member">The name of the member that joined, was updated, left or expired.</param>
/// <param name="Data">The data that the member publishes.</param>
/// <param name="Weight">The member's share of the partitions, relative to the weights of the other members.</param>
public sealed record GroupEventReply(
    [property: Required] string Name,
    [property: Required] string Member,
    [property: Required] JsonText Data,
    [property: Required] int Weight
);
