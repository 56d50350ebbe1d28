using System.Collections.ObjectModel;
using System.Text;
using LockService.Recipes.Leases.Reading;

namespace LockService.Recipes;

/// <summary>Whether a lock is held exclusively or shared.</summary>
public enum LockMode
{
    /// <summary>One holder at a time.</summary>
    Exclusive,

    /// <summary>Any number of shared holders, and no exclusive one.</summary>
    Shared,
}

/// <summary>The parameters of an acquire request.</summary>
public sealed record AcquireOptions
{
    /// <summary>Exclusive or shared. Default exclusive.</summary>
    public LockMode Mode { get; init; }

    /// <summary>
    /// The lease duration. Default 30 s, range 500 ms to 24 h. With a short TTL a paused holder loses the lock; with a long TTL a crashed
    /// holder blocks it for longer.
    /// </summary>
    public TimeSpan Ttl { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The limit on the lease's total lifetime, counted from the grant and including renewals. Default unlimited, range 500 ms to 24 h. A
    /// longer <see cref="Ttl"/> is capped to it. The limit can be exceeded by up to one TTL if a renewal goes through an instance that has
    /// not tracked the lease before.
    /// </summary>
    public TimeSpan? MaxHold { get; init; }

    /// <summary>
    /// The id of a lease that the caller already holds on this lock. That lease is renewed for <see cref="Ttl"/> (never shortened) and
    /// returned; there is no hold count, so one release ends it. If this is set, all other options except the mode, the TTL and the
    /// idempotency key are ignored. Default none.
    /// </summary>
    public string? LeaseId { get; init; }

    /// <summary>How long to wait in the queue. Default zero, range 0 to 10 min.</summary>
    public TimeSpan Wait { get; init; }

    /// <summary>
    /// Waiters with a higher priority are served first. Default 0, range 0 to 9. To prevent starvation, the oldest waiter is served after
    /// it has been overtaken nine times. Multi-lock requests have no priority.
    /// </summary>
    public int Priority { get; init; }

    /// <summary>
    /// How long the lock stays unavailable if the lease expires or is revoked. Default zero, range 0 to 10 min. It protects resources that
    /// cannot check fencing tokens, by giving the old holder's in-flight requests time to finish.
    /// </summary>
    public TimeSpan LockDelay { get; init; }

    /// <summary>
    /// The minimum time between this grant and the next, even if the holder releases earlier. Default zero, range 0 to 31 days. It keeps a
    /// job from running twice when its runners start at slightly different times. It does not apply if the lease expires or is revoked,
    /// because the job may not have been done.
    /// </summary>
    public TimeSpan MinHold { get; init; }

    /// <summary>A display name for the holder, 1 to 200 characters.</summary>
    public required string Owner { get; init; }

    /// <summary>The caller's authenticated identity, stored with the lease. Null, the default, if authentication is off.</summary>
    public string? Principal { get; init; }

    /// <summary>Key-value pairs that are shown with the holder. Default empty, at most 4 KiB of names and values.</summary>
    public IReadOnlyDictionary<string, string> Metadata { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>
    /// The idempotency key. Default none. A retry receives the same lease with its TTL restarted. If the caller disconnects, a grant is
    /// kept for its retry.
    /// </summary>
    public KeyedRequest? Key { get; init; }

    /// <summary>
    /// Reports whether the waiting client still responds. Default none: the client is assumed to respond until the request is cancelled.
    /// </summary>
    public CallerLiveness? Liveness { get; init; }

    /// <summary>
    /// Returns whether the caller may read a lock, given its name. A deadlock is reported only if the caller may read all locks in it. By
    /// default all are readable.
    /// </summary>
    public Func<string, bool> MayRead { get; init; } = _ => true;

    /// <summary>The lease to convert to another mode; null to acquire a new lease.</summary>
    internal SeenLease? Converts { get; init; }

    /// <summary>A JSON value that is published with the holder, such as a leader's address.</summary>
    internal string? Value { get; init; }

    /// <summary>The number of permits to acquire from a semaphore; 0 for other resources.</summary>
    internal int Permits { get; init; }

    /// <summary>
    /// The total number of permits with which to create the semaphore if it does not exist; null to require an existing one.
    /// </summary>
    internal int? Limit { get; init; }

    /// <summary>
    /// Called when the request is cancelled. Returns true if the client received a response without the lease and so will not retry with
    /// the same idempotency key. If the callback is null, a retry is always considered possible.
    /// </summary>
    internal Func<bool>? IsAnswered { get; init; }

    internal static void ThrowIfInvalidTtl(TimeSpan ttl)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(ttl, TimeSpan.FromMilliseconds(500));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(ttl, TimeSpan.FromHours(24));
    }

    internal void ThrowIfInvalid()
    {
        ThrowIfInvalidTtl(Ttl);
        ThrowIfInvalidTtl(MaxHold ?? Ttl);
        ArgumentOutOfRangeException.ThrowIfLessThan(Wait, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Wait, TimeSpan.FromMinutes(10));
        ArgumentOutOfRangeException.ThrowIfNegative(Priority);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Priority, 9);
        ArgumentOutOfRangeException.ThrowIfLessThan(LockDelay, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(LockDelay, TimeSpan.FromMinutes(10));
        ArgumentOutOfRangeException.ThrowIfLessThan(MinHold, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(MinHold, TimeSpan.FromDays(31));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Owner.EnumerateRunes().Count(), 200);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(
            Metadata.Sum(m => Encoding.UTF8.GetByteCount(m.Key) + Encoding.UTF8.GetByteCount(m.Value)),
            4096
        );
    }
}

/// <summary>The result of an acquire or a conversion. The nested records are the possible cases.</summary>
public abstract record AcquireResult
{
    private AcquireResult() { }

    /// <summary>The caller holds the lock, or all locks of a multi-lock.</summary>
    /// <param name="Grant">The lease.</param>
    public sealed record Granted(LockGrant Grant) : AcquireResult;

    /// <summary>At least one lock did not become free in time. The caller holds none of them and has left their queues.</summary>
    /// <param name="States">The state of each lock that was unavailable; never empty.</param>
    /// <param name="RetryAfter">
    /// When to retry. For each lock this is the shortest remaining TTL of its holders (at most 5 s), or the rest of its lock delay or
    /// minimum hold time. The result is the maximum over all locks.
    /// </param>
    public sealed record Held(IReadOnlyList<LockState> States, TimeSpan RetryAfter) : AcquireResult
    {
        /// <summary>
        /// The cycle of owners that wait for each other, starting and ending with the caller. Null if there is no deadlock, the caller did
        /// not wait, or it may not read all locks in the cycle. A very recent deadlock may be missed.
        /// </summary>
        public IReadOnlyList<string>? Deadlock { get; init; }
    }

    /// <summary>The request refers to an earlier lease, through its idempotency key or its lease id, and that lease has ended.</summary>
    public sealed record Ended : AcquireResult;

    /// <summary>The semaphore does not exist, or its limit does not fit the request. Nothing was changed.</summary>
    /// <param name="Limit">The semaphore's total number of permits; null if it does not exist.</param>
    /// <param name="HasWaited">
    /// True if the request was within the limit when it arrived, and the semaphore was changed or removed while the request waited.
    /// </param>
    internal sealed record LimitConflict(int? Limit, bool HasWaited) : AcquireResult;

    /// <summary>
    /// Another shared holder is already waiting to upgrade, so waiting too would deadlock. The caller keeps its shared lease.
    /// </summary>
    public sealed record ConversionConflict : AcquireResult;

    /// <summary>
    /// The lock is shared with Curator or kazoo clients, whose recipes cannot change a holder's mode. Nothing was changed.
    /// </summary>
    public sealed record ConversionUnsupported : AcquireResult;

    /// <summary>The lease that the request names has a different mode than the request. Nothing was changed.</summary>
    /// <param name="Mode">The mode of the existing lease.</param>
    public sealed record OtherMode(LockMode Mode) : AcquireResult;
}

/// <summary>A lease on a lock, or on several.</summary>
/// <param name="Name">The name of the lock; for a multi-lock, the first in name order.</param>
/// <param name="LeaseId">The secret that renews and releases it.</param>
/// <param name="FencingToken">Higher than the token of every earlier exclusive grant of these locks.</param>
/// <param name="Mode">The mode in which the named lock is held.</param>
/// <param name="Owner">The owner from the request.</param>
/// <param name="Ttl">The lease lasts this long from the moment the request was sent, plus <paramref name="Waited"/>.</param>
/// <param name="Waited">Time from the call to the sending of the grant to ZooKeeper; zero for a renewal.</param>
/// <param name="AcquiredAt">The time of the grant on the granting instance's wall clock. Informational only.</param>
/// <param name="ExpiresAt">The time of expiry on this instance's wall clock. Informational only.</param>
public sealed record LockGrant(
    string Name,
    string LeaseId,
    long FencingToken,
    LockMode Mode,
    string Owner,
    TimeSpan Ttl,
    TimeSpan Waited,
    DateTimeOffset AcquiredAt,
    DateTimeOffset ExpiresAt
)
{
    /// <summary>The locks of a multi-lock in name order; null for other leases.</summary>
    public IReadOnlyList<LockMember>? Locks { get; init; }

    /// <summary>The number of semaphore permits held; 0 for other leases.</summary>
    internal int Permits { get; init; }

    /// <summary>The pool members assigned to the lease; null unless the semaphore is a pool.</summary>
    internal IReadOnlyList<string>? PoolMembers { get; init; }
}
