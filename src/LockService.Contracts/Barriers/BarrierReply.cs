using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace LockService.Contracts;

/// <summary>Participants who go on together; each of them is told the same.</summary>
/// <param name="Name">The barrier.</param>
/// <param name="Generation">Rises with every generation, not always by one.</param>
/// <param name="Parties">How many they are.</param>
/// <param name="Participants">Who, in the order of their arrival.</param>
public sealed record GenerationReply(
    [property: Required] string Name,
    [property: Required] long Generation,
    [property: Required] long Parties,
    [property: Required] IReadOnlyList<ParticipantReply> Participants
);

/// <summary>A participant.</summary>
/// <param name="Participant">The name.</param>
/// <param name="Data">What it wants the others to see; null if it brought nothing.</param>
public sealed record ParticipantReply([property: Required] string Participant, [property: Required] JsonText Data);

/// <summary>Who is at a barrier. One that nobody ever came to looks like one where nobody is.</summary>
/// <param name="Name">The barrier.</param>
/// <param name="Generation">The last generation that went on; null if none did lately.</param>
/// <param name="Parties">How many the present participants wait for; null if none is there.</param>
/// <param name="Participants">Who is there, in the order of their arrival.</param>
public sealed record BarrierReply(
    [property: Required] string Name,
    [property: Required, JsonIgnore(Condition = JsonIgnoreCondition.Never)] long? Generation,
    [property: Required, JsonIgnore(Condition = JsonIgnoreCondition.Never)] long? Parties,
    [property: Required] IReadOnlyList<ParticipantReply> Participants
);

/// <summary>A page of barriers at which somebody waits.</summary>
/// <param name="Items">The barriers in the order of their names. A page may have fewer than `limit` although more follow.</param>
/// <param name="Next">What to give as `after` to get the next page; null if this is the last one.</param>
/// <param name="Prefixes">With `delimiter`: how names begin that go on below this level, up to the slash. Left out without it.</param>
public sealed record BarrierListReply(
    [property: Required] IReadOnlyList<WaitingBarrierReply> Items,
    [property: Required, JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Next,
    IReadOnlyList<string>? Prefixes = null
);

/// <summary>A barrier in a list.</summary>
/// <param name="Name">The barrier.</param>
/// <param name="Parties">How many the participants wait for.</param>
/// <param name="Arrived">The names of the first 100 who are there, in the order of their arrival.</param>
public sealed record WaitingBarrierReply(
    [property: Required] string Name,
    [property: Required] long Parties,
    [property: Required] IReadOnlyList<string> Arrived
);

/// <summary>The data of an event of a barrier, except `resync`, whose data is the barrier's state, and `opened`, whose data is the generation.</summary>
/// <param name="Name">The barrier.</param>
/// <param name="Participant">Who has come or left; not for `broken`.</param>
public sealed record BarrierEventReply([property: Required] string Name, string? Participant);
