using System.Collections.ObjectModel;
using System.Text;

namespace LockService.Recipes;

/// <summary>How a lock is shared.</summary>
public enum LockMode
{
    /// <summary>One holder at a time.</summary>
    Exclusive,

    /// <summary>Any number of shared holders, and no exclusive one.</summary>
    Shared,
}

/// <summary>What an acquisition asks for.</summary>
public sealed record AcquireOptions
{
    /// <summary>Exclusive or shared. Default exclusive.</summary>
    public LockMode Mode { get; init; }

    /// <summary>The lease. Default 30 s, range 500 ms to 24 h. Short: a pause of the holder loses the lock. Long: a crashed holder blocks it.</summary>
    public TimeSpan Ttl { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// How long the lease can be renewed to last, from its grant on. Default: for ever; range 500 ms to 24 h. A longer <see cref="Ttl"/> is
    /// shortened to it. Instances that never saw the lease may let it last one TTL longer.
    /// </summary>
    public TimeSpan? MaxHold { get; init; }

    /// <summary>
    /// The lease that the caller has on the lock already, and wants back: renewed for <see cref="Ttl"/>, but never to less than it has. The lock is
    /// not taken twice; one release ends it. Default: none. All other options but the mode and the key do not count then.
    /// </summary>
    public string? LeaseId { get; init; }

    /// <summary>How long to wait in the queue. Default zero, range 0 to 10 min.</summary>
    public TimeSpan Wait { get; init; }

    /// <summary>
    /// Who is served before others that wait: the highest first. Default 0, range 0 to 9. Whoever has waited longest is next after nine of a higher priority. Requests for
    /// several locks have none.
    /// </summary>
    public int Priority { get; init; }

    /// <summary>
    /// How long the lock stays closed if the lease ends otherwise than by its release. Default zero, range 0 to 10 min. For resources that know
    /// nothing of fencing tokens: what the holder has sent them arrives before the next one begins.
    /// </summary>
    public TimeSpan LockDelay { get; init; }

    /// <summary>
    /// How long after its grant nobody else gets the lock, although its holder has released it. Default zero, range 0 to 31 days. For work that is to be done once, by
    /// callers that do not come at the same moment. A lease that ends otherwise than by its release opens the lock: the work may not have been done.
    /// </summary>
    public TimeSpan MinHold { get; init; }

    /// <summary>The caller's name, for people to read. 1 to 200 characters.</summary>
    public required string Owner { get; init; }

    /// <summary>Who the caller has proved to be, which its lease keeps. Default null: nobody has to say who they are.</summary>
    public string? Principal { get; init; }

    /// <summary>Anything the owner wants others to see. Default empty, at most 4 KiB of names and values.</summary>
    public IReadOnlyDictionary<string, string> Metadata { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>
    /// Under which key the request may be repeated. Default none. A repetition is told of the same lease, which then lasts as long as if it had been
    /// granted again; if the caller leaves, a grant is kept for the repetition.
    /// </summary>
    public KeyedRequest? Key { get; init; }

    /// <summary>Whether the caller is still there while it waits. Default: it is until it cancels.</summary>
    public CallerLiveness? Liveness { get; init; }

    /// <summary>Tells by its name whether the caller may hear who waits for a lock, if a refusal could tell. Default all.</summary>
    public Func<string, bool> MayRead { get; init; } = _ => true;

    /// <summary>The caller's lease, whose lock is to get another mode; null for a new one.</summary>
    internal Leases.SeenLease? Converts { get; init; }

    /// <summary>The caller's value as JSON, which all can see once it is a holder.</summary>
    internal string? Value { get; init; }

    /// <summary>Of a semaphore, how many permits; 0 for all others.</summary>
    internal int Permits { get; init; }

    /// <summary>Of a semaphore, how many permits there shall be if nobody has said it yet; null if the caller does not say it.</summary>
    internal int? Limit { get; init; }

    /// <summary>Whether a caller that cancels was answered without the lease, so that it does not ask again under its key; null if it never is.</summary>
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

/// <summary>
/// The answer to an acquisition: <see cref="Granted"/>, <see cref="Held"/>, <see cref="Ended"/> or <see cref="OtherMode"/>; to a conversion also
/// <see cref="ConversionConflict"/>.
/// </summary>
public abstract record AcquireResult
{
    private AcquireResult() { }

    /// <summary>The caller holds the lock, or all of several.</summary>
    /// <param name="Grant">The lease.</param>
    public sealed record Granted(LockGrant Grant) : AcquireResult;

    /// <summary>The locks were not all free, and did not become free in time. The caller holds none, and has left the queues.</summary>
    /// <param name="States">Those that were not free, one at least: their holders, and how many callers wait.</param>
    /// <param name="RetryAfter">
    /// When trying again may make sense: for each lock the shortest time left of any holder, 5 s at most, or until a closed lock opens, and of those the longest.
    /// </param>
    public sealed record Held(IReadOnlyList<LockState> States, TimeSpan RetryAfter) : AcquireResult
    {
        /// <summary>
        /// Owners who waited for each other, the caller first and last; null if they were in no deadlock, did not wait, or may not read all of its locks. One that
        /// arose a moment ago may not be seen.
        /// </summary>
        public IReadOnlyList<string>? Deadlock { get; init; }
    }

    /// <summary>The lease was granted to an earlier request under the same key, or named by the caller as its own, and has ended.</summary>
    public sealed record Ended : AcquireResult;

    /// <summary>A semaphore does not serve the request, whoever holds it. Nothing was done.</summary>
    /// <param name="Limit">How many permits there are; null if there is no semaphore.</param>
    /// <param name="HasWaited">Whether there was one for the request when it came.</param>
    internal sealed record Misfit(int? Limit, bool HasWaited) : AcquireResult;

    /// <summary>Another holder waits for the caller to go, to have the lock alone. The caller keeps its shared lease.</summary>
    public sealed record ConversionConflict : AcquireResult;

    /// <summary>The lease that the caller named has another mode than the request. Nothing was done.</summary>
    /// <param name="Mode">The lease's.</param>
    public sealed record OtherMode(LockMode Mode) : AcquireResult;
}

/// <summary>A lease on a lock, or on several.</summary>
/// <param name="Name">The lock; of several the first one by name.</param>
/// <param name="LeaseId">The secret that renews and releases it.</param>
/// <param name="FencingToken">Rises with every exclusive grant of the lock, or of any of several.</param>
/// <param name="Mode">Exclusive or shared, as far as this lock goes.</param>
/// <param name="Owner">As given.</param>
/// <param name="Ttl">The lease lasts this long from the moment the request was sent, plus <paramref name="Waited"/>.</param>
/// <param name="Waited">Time from the call to the sending of the grant to ZooKeeper; zero for a renewal.</param>
/// <param name="AcquiredAt">Wall clock of the instance that granted it, for people to read.</param>
/// <param name="ExpiresAt">Wall clock of this instance, for people to read.</param>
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
    /// <summary>The locks of a lease that was granted on several, in the order of their names; null for any other.</summary>
    public IReadOnlyList<LockMember>? Locks { get; init; }

    /// <summary>Of a semaphore, how many permits it is for; 0 for all others.</summary>
    internal int Permits { get; init; }

    /// <summary>Of a pool, which members it is for; null for all others.</summary>
    internal IReadOnlyList<string>? PoolMembers { get; init; }
}
