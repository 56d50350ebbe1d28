using LockService.Recipes.Leases.Model;

namespace LockService.Recipes.Leases;

/// <summary>The holders and waiters of a lock, semaphore or election.</summary>
/// <param name="Name">The resource's name.</param>
/// <param name="Holders">The first 100 holders; more than one only for a shared lock or a semaphore.</param>
/// <param name="Waiters">The first 100 waiters in the order in which they will be served.</param>
/// <param name="QueueLength">Number of all waiters.</param>
public sealed record LeaseResourceState(
    string Name,
    IReadOnlyList<HolderSummary> Holders,
    IReadOnlyList<WaiterSummary> Waiters,
    int QueueLength
)
{
    /// <summary>The number of all holders, including those that <see cref="Holders"/> omits.</summary>
    public int HolderCount => Holders.Count + UnlistedHolders;

    /// <summary>The number of holders beyond the first 100.</summary>
    internal int UnlistedHolders { get; init; }

    /// <summary>The approximate remaining lock delay, during which the lock is not granted; null if there is none.</summary>
    public TimeSpan? RemainingDelay { get; init; }

    /// <summary>The total number of permits of a semaphore; null for other resources, or if the semaphore does not exist.</summary>
    internal PermitLimit? Limit { get; init; }

    /// <summary>The number of semaphore permits that are currently held.</summary>
    internal int Held { get; init; }
}

/// <summary>The state of a lease, as returned to its holder.</summary>
/// <param name="Name">The name of the resource.</param>
/// <param name="Holder">The holder, with the time of the grant and the remaining TTL.</param>
/// <param name="Ttl">The TTL that a renewal uses by default.</param>
public sealed record LeaseState(string Name, HolderSummary Holder, TimeSpan Ttl)
{
    /// <summary>What is held: <c>lock</c>, <c>election</c>, <c>semaphore</c>, <c>group</c> or <c>once</c>.</summary>
    public required string Kind { get; init; }

    /// <summary>The number of semaphore permits held; null for other leases.</summary>
    public int? Permits => Holder.Permits > 0 ? Holder.Permits : null;
}

/// <summary>The holder of a lease.</summary>
/// <param name="Owner">The holder's display name.</param>
/// <param name="Mode">Exclusive or shared.</param>
/// <param name="FencingToken">The fencing token of the lease.</param>
/// <param name="AcquiredAt">The time of the grant.</param>
/// <param name="Remaining">The approximate remaining TTL; null for a Curator or kazoo holder.</param>
/// <param name="Metadata">The key-value pairs from the acquire request.</param>
public sealed record HolderSummary(
    string Owner,
    LockMode Mode,
    long FencingToken,
    DateTimeOffset AcquiredAt,
    TimeSpan? Remaining,
    IReadOnlyDictionary<string, string> Metadata
)
{
    /// <summary>The holder's published JSON value; null for none.</summary>
    internal string? Value { get; init; }

    /// <summary>The number of semaphore permits held; 0 for other leases.</summary>
    internal int Permits { get; init; }
}

/// <summary>A client that waits for a lease.</summary>
/// <param name="Position">The position among the waiters, starting at 1.</param>
/// <param name="Owner">The waiter's display name.</param>
/// <param name="Mode">Exclusive or shared.</param>
/// <param name="Waiting">About how long it has been waiting.</param>
public sealed record WaiterSummary(int Position, string Owner, LockMode Mode, TimeSpan Waiting)
{
    /// <summary>The number of semaphore permits requested; 0 for other resources.</summary>
    internal int Permits { get; init; }
}
