using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace LockService.Contracts;

/// <summary>How many permits a semaphore has, who holds them and who waits.</summary>
/// <param name="Name">The semaphore.</param>
/// <param name="Limit">How many permits there are.</param>
/// <param name="Available">How many of them nobody holds.</param>
/// <param name="Members">The members of a pool; left out otherwise.</param>
/// <param name="Holders">The first 100 holders.</param>
/// <param name="Waiters">The first 100 waiters in the order in which they will be served.</param>
/// <param name="QueueLength">The number of all waiters.</param>
public sealed record SemaphoreReply(
    [property: Required] string Name,
    [property: Required] int Limit,
    [property: Required] int Available,
    IReadOnlyList<string>? Members,
    [property: Required] IReadOnlyList<PermitHolderReply> Holders,
    [property: Required] IReadOnlyList<PermitWaiterReply> Waiters,
    [property: Required] int QueueLength
);

/// <summary>A holder of permits.</summary>
/// <param name="Owner">Who holds them, as that caller named itself.</param>
/// <param name="Permits">How many.</param>
/// <param name="Members">Of a pool: which members. Left out otherwise.</param>
/// <param name="FencingToken">Its token.</param>
/// <param name="AcquiredAt">Since when; for people to read.</param>
/// <param name="RemainingMs">About how much is left of its lease.</param>
/// <param name="Metadata">What it wanted others to see.</param>
public sealed record PermitHolderReply(
    [property: Required] string Owner,
    [property: Required] int Permits,
    IReadOnlyList<string>? Members,
    [property: Required] long FencingToken,
    [property: Required] DateTimeOffset AcquiredAt,
    [property: Required] long RemainingMs,
    [property: Required] IReadOnlyDictionary<string, string> Metadata
);

/// <summary>A waiter for permits.</summary>
/// <param name="Position">Its place in the queue, from 1.</param>
/// <param name="Owner">Who waits, as that caller named itself.</param>
/// <param name="Permits">How many it wants.</param>
/// <param name="WaitingMs">About how long it has been waiting.</param>
public sealed record PermitWaiterReply(
    [property: Required] int Position,
    [property: Required] string Owner,
    [property: Required] int Permits,
    [property: Required] long WaitingMs
);

/// <summary>A page of semaphores.</summary>
/// <param name="Items">The semaphores in the order of their names.</param>
/// <param name="Next">What to give as `after` to get the next page; null if this is the last one.</param>
/// <param name="Prefixes">With `delimiter`: how names begin that go on below this level, up to the slash. Left out without it.</param>
public sealed record SemaphoreListReply(
    [property: Required] IReadOnlyList<SemaphoreReply> Items,
    [property: Required, JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Next,
    IReadOnlyList<string>? Prefixes = null
);

/// <summary>The data of an event of a semaphore, except `resync`, whose data is the semaphore's state.</summary>
/// <param name="Name">The semaphore.</param>
/// <param name="Owner">Who holds, held or waits.</param>
/// <param name="Permits">How many permits it is about.</param>
/// <param name="Members">Of a pool: which members the holder has or had.</param>
/// <param name="FencingToken">The holder's token.</param>
/// <param name="RemainingMs">About how much is left of the lease: for `acquired`, `renewed` and `expiring-soon`.</param>
public sealed record SemaphoreEventReply(
    [property: Required] string Name,
    string? Owner,
    [property: Required] int Permits,
    IReadOnlyList<string>? Members,
    long? FencingToken,
    long? RemainingMs
);
