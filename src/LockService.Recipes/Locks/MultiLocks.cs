using LockService.Recipes.Leases;

namespace LockService.Recipes;

/// <summary>
/// Leases on several locks at once: all of them or none, in any mixture of modes, and no deadlock whatever order callers name them in. Each lock is
/// the same as in <see cref="Locks"/>: its holders exclude those here and the other way round, and all wait in one queue.
/// </summary>
/// <remarks>
/// 1. One write puts the caller into the queues of all the locks: so any two callers stand in the same order wherever they meet, and there can be no deadlock. If all are
/// free it is granted the lease at once.
/// 2. When its turn has come at a lock, the caller is called. As soon as it is called everywhere, one write grants it the lease.
/// 3. The lease is in the node of the first lock by name, and has a node in each of the others. Its end deletes all of them in one transaction.
/// <para>Not promised: that free locks can be used. While a caller waits for one of its locks, later callers wait behind it for the others,
/// too.</para>
/// </remarks>
public sealed class MultiLocks
{
    /// <summary>
    /// The most locks of one lease. 32 of the longest names with the largest metadata are some 250 KiB in the transaction of their grant, half of
    /// what a batch carries and a quarter of what ZooKeeper takes, so that it can share its way with others.
    /// </summary>
    public const int MaxLocks = 32;

    private readonly HeldLeases _leases;

    internal MultiLocks(LeaseServices services) => _leases = new HeldLeases(services, LeaseKind.MultiLock);

    /// <summary>Acquires all of the locks, waiting in arrival order of each for at most <see cref="AcquireOptions.Wait"/>.</summary>
    /// <param name="locks">1 to <see cref="MaxLocks"/> different locks, in any order.</param>
    /// <param name="options">What is asked for; its mode is not, since each lock has its own, and no lease can be named.</param>
    /// <param name="cancellation">Leaves the queues; a grant that came at the same moment is given back.</param>
    /// <inheritdoc cref="Locks.AcquireAsync" path="/exception"/>
    public Task<AcquireResult> AcquireAsync(IReadOnlyCollection<LockMember> locks, AcquireOptions options, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(locks);
        ArgumentNullException.ThrowIfNull(options);
        options.ThrowIfInvalid();
        ArgumentOutOfRangeException.ThrowIfNotEqual(locks.Count, locks.DistinctBy(one => one.Name).Count());
        ArgumentOutOfRangeException.ThrowIfZero(locks.Count);
        ArgumentOutOfRangeException.ThrowIfNotEqual(options.Priority, 0);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(locks.Count, MaxLocks);
        if (options.LeaseId is not null)
        {
            throw new ArgumentException("A lease on several locks is given back by renewing it.", nameof(options));
        }

        foreach (LockMember one in locks)
        {
            ResourceName.ThrowIfInvalid(one.Name);
        }

        LockMember[] ordered = [.. locks.OrderBy(one => one.Name, StringComparer.Ordinal)];
        return _leases.AcquireAsync(
            [.. ordered.Select(one => _leases.Resource(one.Name))],
            [.. ordered.Select(one => one.Mode)],
            options,
            cancellation
        );
    }

    /// <summary>Renews a lease on all of its locks: it lasts its TTL from the moment this request was sent, at least.</summary>
    /// <param name="leaseId">The lease.</param>
    /// <param name="ttl">A new TTL, 500 ms to 24 h; null keeps the present one.</param>
    /// <param name="key">Under which key the request may be repeated; a repetition renews again, to what the first answer said.</param>
    /// <param name="cancellation">Gives up waiting for the answer.</param>
    /// <returns>The lease, or null if it has ended, was released, or never was.</returns>
    /// <inheritdoc cref="Locks.RenewAsync" path="/exception"/>
    public Task<LockGrant?> RenewAsync(string leaseId, TimeSpan? ttl, KeyedRequest? key, CancellationToken cancellation) =>
        _leases.RenewAsync(_leases.Find(leaseId), new RenewTerms(ttl, MayShorten: true), key, cancellation);

    /// <summary>Ends a lease on all of its locks at one moment. Goes on after the caller has left: it wanted the lease to end.</summary>
    /// <param name="leaseId">The lease.</param>
    /// <param name="key">Under which key the request may be repeated; a repetition is told that it is released, too.</param>
    /// <returns>False if it had ended before, or never was.</returns>
    /// <inheritdoc cref="Locks.RenewAsync" path="/exception"/>
    public Task<bool> ReleaseAsync(string leaseId, KeyedRequest? key) => _leases.ReleaseAsync(_leases.Find(leaseId), key);
}

/// <summary>One of several locks, and how it is shared.</summary>
/// <param name="Name">See <see cref="ResourceName"/>.</param>
/// <param name="Mode">Exclusive or shared.</param>
public sealed record LockMember(string Name, LockMode Mode);
