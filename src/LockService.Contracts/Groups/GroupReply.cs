using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace LockService.Contracts;

/// <summary>Who is there. A group that nobody ever joined looks like one that everybody has left.</summary>
/// <param name="Name">The group.</param>
/// <param name="Generation">Rises with every change of the members, not always by one, and never falls.</param>
/// <param name="Members">The members in the order of their names.</param>
public sealed record GroupReply(
    [property: Required] string Name,
    [property: Required] long Generation,
    [property: Required] IReadOnlyList<GroupMemberReply> Members
);

/// <summary>A member as everybody sees it.</summary>
/// <param name="Member">Its name.</param>
/// <param name="Data">What it wants others to see.</param>
/// <param name="Weight">How much of the group's work it gets, compared with others.</param>
/// <param name="JoinedAt">Since when; for people to read.</param>
/// <param name="RemainingMs">About how much is left of its lease.</param>
public sealed record GroupMemberReply(
    [property: Required] string Member,
    [property: Required] JsonText Data,
    [property: Required] int Weight,
    [property: Required] DateTimeOffset JoinedAt,
    [property: Required] long RemainingMs
);

/// <summary>A page of groups that have members.</summary>
/// <param name="Items">The groups in the order of their names, each with its first 100 members.</param>
/// <param name="Next">What to give as `after` to get the next page; null if this is the last one.</param>
/// <param name="Prefixes">With `delimiter`: how names begin that go on below this level, up to the slash. Left out without it.</param>
public sealed record GroupListReply(
    [property: Required] IReadOnlyList<GroupReply> Items,
    [property: Required, JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Next,
    IReadOnlyList<string>? Prefixes = null
);

/// <summary>The data of an event of a group, except `resync`, whose data is the group's state.</summary>
/// <param name="Name">The group.</param>
/// <param name="Member">Who joined, changed or left.</param>
/// <param name="Data">What it wants others to see.</param>
/// <param name="Weight">How much of the group's work it gets, compared with others.</param>
public sealed record GroupEventReply(
    [property: Required] string Name,
    [property: Required] string Member,
    [property: Required] JsonText Data,
    [property: Required] int Weight
);
