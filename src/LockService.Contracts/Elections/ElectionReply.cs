using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace LockService.Contracts;

/// <summary>Who leads and who stands. An election that nobody ever stood in looks like one without a leader.</summary>
/// <param name="Name">The election.</param>
/// <param name="Leader">Who leads; null if nobody does.</param>
/// <param name="Candidates">The first 100 of those who stand, in the order in which they will lead.</param>
public sealed record ElectionReply(
    [property: Required] string Name,
    [property: Required, JsonIgnore(Condition = JsonIgnoreCondition.Never)] LeaderReply? Leader,
    [property: Required] IReadOnlyList<string> Candidates
);

/// <summary>A leader as everybody sees it.</summary>
/// <param name="Candidate">Who leads.</param>
/// <param name="Value">What it wants others to see.</param>
/// <param name="Term">Rises with every leader; also its fencing token.</param>
/// <param name="ElectedAt">Since when; for people to read.</param>
/// <param name="RemainingMs">About how much is left of its lease; null for a leader that was elected past this service.</param>
public sealed record LeaderReply(
    [property: Required] string Candidate,
    [property: Required] JsonText Value,
    [property: Required] long Term,
    [property: Required] DateTimeOffset ElectedAt,
    [property: Required, JsonIgnore(Condition = JsonIgnoreCondition.Never)] long? RemainingMs
);

/// <summary>A page of elections that have a leader.</summary>
/// <param name="Items">The elections in the order of their names.</param>
/// <param name="Next">What to give as `after` to get the next page; null if this is the last one.</param>
/// <param name="Prefixes">With `delimiter`: how names begin that go on below this level, up to the slash. Left out without it.</param>
public sealed record ElectionListReply(
    [property: Required] IReadOnlyList<ElectionReply> Items,
    [property: Required, JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Next,
    IReadOnlyList<string>? Prefixes = null
);

/// <summary>The data of an event of an election, except `resync`, whose data is the election's state.</summary>
/// <param name="Name">The election.</param>
/// <param name="Candidate">Who leads, or led.</param>
/// <param name="Value">What it wants others to see: for `elected` and `proclaimed`.</param>
/// <param name="Term">Its term.</param>
public sealed record ElectionEventReply([property: Required] string Name, string? Candidate, JsonText? Value, long? Term);
