using LockService.Recipes.Leases;

namespace LockService.Recipes;

/// <summary>The holders of a lock and its waiters.</summary>
/// <param name="Name">The lock.</param>
/// <param name="Holders">The holders; more than one only in shared mode.</param>
/// <param name="Waiters">The first 100 waiters in the order in which they will be served.</param>
/// <param name="QueueLength">Number of all waiters.</param>
public sealed record LockState(string Name, IReadOnlyList<LockHolder> Holders, IReadOnlyList<LockWaiter> Waiters, int QueueLength)
{
    /// <summary>
    /// About how long the lock stays closed after a lease that its holder did not end, or ended before its minimum hold was over, as this instance sees it; null if it is not.
    /// </summary>
    public TimeSpan? Closed { get; init; }

    /// <summary>Who released it then; null if it is closed since somebody did not, or not at all.</summary>
    public string? LastOwner { get; init; }

    /// <summary>Of a semaphore, how many permits there are; null for all others, and if there is none.</summary>
    internal PermitLimit? Limit { get; init; }

    /// <summary>Of a semaphore, how many permits are out.</summary>
    internal int Held { get; init; }
}

/// <summary>A lease as its holder may look it up.</summary>
/// <param name="Name">What it is of; of several locks the first one by name.</param>
/// <param name="Holder">Its holder, with the time of the grant and what is left of the lease.</param>
/// <param name="Ttl">How long a renewal makes it last if it names no other time.</param>
public sealed record LeaseState(string Name, LockHolder Holder, TimeSpan Ttl)
{
    /// <summary>What is held: <c>lock</c>, <c>multilock</c> for several at once, <c>election</c> or <c>semaphore</c>.</summary>
    public required string Kind { get; init; }

    /// <summary>The locks of a lease that was granted on several, in the order of their names; null for any other.</summary>
    public IReadOnlyList<LockMember>? Locks { get; init; }

    /// <summary>Of a semaphore, how many permits it is for; null for all others.</summary>
    public int? Permits => Holder.Permits > 0 ? Holder.Permits : null;

    /// <summary>Of a pool, which members it is for; null for all others.</summary>
    public IReadOnlyList<string>? PoolMembers => Holder.PoolMembers;

    /// <summary>The names of all its locks.</summary>
    public IEnumerable<string> Names => Locks is null ? [Name] : Locks.Select(one => one.Name);
}

/// <summary>A lease that was found by what its holder shows.</summary>
/// <param name="LeaseId">The secret that renews and releases it. It is the holder's, and not for whoever may see them.</param>
/// <param name="Holder">Its holder.</param>
/// <param name="Principal">Who has taken it; null if nobody had to say who they are.</param>
public sealed record FoundLease(string LeaseId, LockHolder Holder, string? Principal);

/// <summary>A holder of a lock.</summary>
/// <param name="Owner">The holder's name, for people to read.</param>
/// <param name="Mode">Exclusive or shared.</param>
/// <param name="FencingToken">Its token.</param>
/// <param name="AcquiredAt">Since when.</param>
/// <param name="Remaining">About how much is left of its lease, as this instance sees it; null for a holder that is not ours.</param>
/// <param name="Metadata">What the owner wanted others to see.</param>
public sealed record LockHolder(
    string Owner,
    LockMode Mode,
    long FencingToken,
    DateTimeOffset AcquiredAt,
    TimeSpan? Remaining,
    IReadOnlyDictionary<string, string> Metadata
)
{
    /// <summary>Its value as JSON; null if it has none.</summary>
    internal string? Value { get; init; }

    /// <summary>Of a semaphore, how many permits it has; 0 for all others.</summary>
    internal int Permits { get; init; }

    /// <summary>Of a pool, which members it has; null for all others.</summary>
    internal IReadOnlyList<string>? PoolMembers { get; init; }
}

/// <summary>A waiter for a lock.</summary>
/// <param name="Position">Place in the queue, from 1.</param>
/// <param name="Owner">The waiter's name, for people to read.</param>
/// <param name="Mode">Exclusive or shared.</param>
/// <param name="Waiting">About how long it has been waiting.</param>
public sealed record LockWaiter(int Position, string Owner, LockMode Mode, TimeSpan Waiting)
{
    /// <summary>Of a semaphore, how many permits it wants; 0 for all others.</summary>
    internal int Permits { get; init; }
}
