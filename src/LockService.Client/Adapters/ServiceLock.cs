using LockService.Contracts.Locks;
using LockService.Contracts.Semaphores;
using Medallion.Threading;

namespace LockService.Client.Adapters;

/// <summary>Adapts an exclusive lock to the DistributedLock library.</summary>
internal sealed class ServiceLock(LockClient locks, string name, TimeSpan ttl) : IDistributedLock
{
    public string Name { get; } = SafeName.Of(name);

    private Attempt Exclusive => Attempt.For(locks, Name, new LockOptions { Ttl = ttl });

    public IDistributedSynchronizationHandle Acquire(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        Exclusive.Acquire(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle> AcquireAsync(
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    ) => Exclusive.AcquireAsync(timeout, cancellationToken);

    public IDistributedSynchronizationHandle? TryAcquire(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        Exclusive.TryAcquire(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(
        TimeSpan timeout = default,
        CancellationToken cancellationToken = default
    ) => Exclusive.TryAcquireAsync(timeout, cancellationToken);
}

/// <summary>Adapts a lock with shared and exclusive modes to the DistributedLock library.</summary>
internal sealed class ServiceReaderWriterLock(LockClient locks, string name, TimeSpan ttl) : IDistributedReaderWriterLock
{
    public string Name { get; } = SafeName.Of(name);

    public IDistributedSynchronizationHandle AcquireReadLock(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        In(LockMode.Shared).Acquire(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle> AcquireReadLockAsync(
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    ) => In(LockMode.Shared).AcquireAsync(timeout, cancellationToken);

    public IDistributedSynchronizationHandle AcquireWriteLock(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        In(LockMode.Exclusive).Acquire(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle> AcquireWriteLockAsync(
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    ) => In(LockMode.Exclusive).AcquireAsync(timeout, cancellationToken);

    public IDistributedSynchronizationHandle? TryAcquireReadLock(
        TimeSpan timeout = default,
        CancellationToken cancellationToken = default
    ) => In(LockMode.Shared).TryAcquire(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireReadLockAsync(
        TimeSpan timeout = default,
        CancellationToken cancellationToken = default
    ) => In(LockMode.Shared).TryAcquireAsync(timeout, cancellationToken);

    public IDistributedSynchronizationHandle? TryAcquireWriteLock(
        TimeSpan timeout = default,
        CancellationToken cancellationToken = default
    ) => In(LockMode.Exclusive).TryAcquire(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireWriteLockAsync(
        TimeSpan timeout = default,
        CancellationToken cancellationToken = default
    ) => In(LockMode.Exclusive).TryAcquireAsync(timeout, cancellationToken);

    private Attempt In(LockMode mode) => Attempt.For(locks, Name, new LockOptions { Ttl = ttl, Mode = mode });
}

/// <summary>Adapts a semaphore to the DistributedLock library. All users of a semaphore must pass the same count.</summary>
internal sealed class ServiceSemaphore(SemaphoreClient semaphores, string name, int maxCount, TimeSpan ttl) : IDistributedSemaphore
{
    public string Name { get; } = SafeName.Of(name);

    public int MaxCount { get; } =
        maxCount > 0 ? maxCount : throw new ArgumentOutOfRangeException(nameof(maxCount), maxCount, "The count must be at least 1.");

    /// <summary>Callers pass <c>int.MaxValue</c> to mean "unlimited", so the count is capped at the service's maximum.</summary>
    private Attempt One =>
        Attempt.For(semaphores, Name, new PermitOptions { Ttl = ttl, Limit = (int)Math.Min(MaxCount, SetSemaphoreRequest.MaxLimit) });

    public IDistributedSynchronizationHandle Acquire(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        One.Acquire(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle> AcquireAsync(
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    ) => One.AcquireAsync(timeout, cancellationToken);

    public IDistributedSynchronizationHandle? TryAcquire(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        One.TryAcquire(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(
        TimeSpan timeout = default,
        CancellationToken cancellationToken = default
    ) => One.TryAcquireAsync(timeout, cancellationToken);
}
