using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts.Locks;

/// <summary>The wait-for graph of the locks, and the deadlocks in it.</summary>
/// <param name="Items">The edges of the graph, sorted by lock name and queue position. At most about 10,000 are returned.</param>
/// <param name="Deadlocks">The possible deadlocks. Each is a cycle of owners that starts and ends with the same owner.</param>
/// <param name="Truncated">Whether the graph was too large to return in full.</param>
/// <param name="Blocking">
/// The holders that have kept other clients out for more than 2 minutes, the longest first, and at most 100. A holder can take another
/// minute to appear. Leaders of elections are never listed.
/// </param>
public sealed record WaitsReply(
    [property: Required] IReadOnlyList<WaitReply> Items,
    [property: Required] IReadOnlyList<IReadOnlyList<string>> Deadlocks,
    [property: Required] bool Truncated,
    [property: Required] IReadOnlyList<BlockingHolderReply> Blocking
);

/// <summary>A holder that has kept other clients out. Requests that it caused to be rejected count as well as those that waited.</summary>
/// <param name="Kind">The kind of resource: `locks`, `semaphores` or `once`.</param>
/// <param name="Name">The resource's name.</param>
/// <param name="Owner">The holder. If there are several: the oldest holder of a shared lock, or the newest of a semaphore.</param>
/// <param name="BlockingMs">The milliseconds from the first request that waited for this holder or was rejected, to the latest.</param>
public sealed record BlockingHolderReply(
    [property: Required] string Kind,
    [property: Required] string Name,
    [property: Required] string Owner,
    [property: Required] long BlockingMs
);

/// <summary>An edge of the wait-for graph: one owner is waiting for another.</summary>
/// <param name="Lock">The name of the lock that the waiter wants.</param>
/// <param name="Waiter">The owner that is waiting.</param>
/// <param name="Blocker">The owner that blocks the waiter.</param>
/// <param name="Holds">True if the blocker holds the lock; false if it is ahead of the waiter in the queue.</param>
/// <param name="WaitingMs">The approximate time that the waiter has been waiting, in milliseconds.</param>
public sealed record WaitReply(
    [property: Required] string Lock,
    [property: Required] string Waiter,
    [property: Required] string Blocker,
    [property: Required] bool Holds,
    [property: Required] long WaitingMs
)
{
    /// <summary>The waiter's queue position, starting at 1. A waiter can have several edges, and several waiters can share an owner.</summary>
    public int? Position { get; init; }

    /// <summary>True if the blocker's lease has ended, and the waiter waits for its lock delay. Otherwise omitted.</summary>
    public bool? LockDelay { get; init; }
}
