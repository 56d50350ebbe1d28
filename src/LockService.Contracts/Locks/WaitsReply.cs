using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts;

/// <summary>Who waits for whom.</summary>
/// <param name="Items">Who waits for what, and on whom that depends; by the names of the locks, and in the order of their queues. At most some 10,000.</param>
/// <param name="Deadlocks">Owners who wait for each other, so that none of them goes on: each deadlock with its first owner at the end again.</param>
/// <param name="Truncated">Whether there was more than one answer has.</param>
public sealed record WaitsReply(
    [property: Required] IReadOnlyList<WaitReply> Items,
    [property: Required] IReadOnlyList<IReadOnlyList<string>> Deadlocks,
    [property: Required] bool Truncated
);

/// <summary>One owner waits for another one.</summary>
/// <param name="Lock">What they wait for.</param>
/// <param name="Waiter">Who waits, as that caller named itself.</param>
/// <param name="Blocker">Who must go first, as that caller named itself.</param>
/// <param name="Holds">Whether that one holds the lock; otherwise they stand before the waiter in the queue.</param>
/// <param name="WaitingMs">About how long the waiter has been waiting.</param>
public sealed record WaitReply(
    [property: Required] string Lock,
    [property: Required] string Waiter,
    [property: Required] string Blocker,
    [property: Required] bool Holds,
    [property: Required] long WaitingMs
);
