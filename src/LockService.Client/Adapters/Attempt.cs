using Medallion.Threading;

namespace LockService.Client.Adapters;

/// <summary>The four ways in which <c>DistributedLock</c> acquires, made of one.</summary>
/// <param name="acquire">Waits for so long and returns null if it was in vain.</param>
internal readonly struct Attempt(Func<TimeSpan, CancellationToken, Task<LeaseHandle?>> acquire)
{
    internal IDistributedSynchronizationHandle Acquire(TimeSpan? timeout, CancellationToken cancellation) =>
        Blocking(AcquireAsync(timeout, cancellation));

    internal IDistributedSynchronizationHandle? TryAcquire(TimeSpan timeout, CancellationToken cancellation) =>
        Blocking(TryAcquireAsync(timeout, cancellation));

    /// <exception cref="TimeoutException">It was not free in time.</exception>
    internal ValueTask<IDistributedSynchronizationHandle> AcquireAsync(TimeSpan? timeout, CancellationToken cancellation)
    {
        ValueTask<IDistributedSynchronizationHandle?> attempt = TryAcquireAsync(timeout ?? Timeout.InfiniteTimeSpan, cancellation);
        return RequireAsync(attempt, timeout);
    }

    /// <summary>The timeout is checked before there is a task, as callers of the library know it.</summary>
    internal ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        if (timeout != Timeout.InfiniteTimeSpan)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(timeout, TimeSpan.Zero);
            ArgumentOutOfRangeException.ThrowIfGreaterThan(timeout.TotalMilliseconds, int.MaxValue, nameof(timeout));
        }

        return WrapAsync(acquire, timeout, cancellation);
    }

    private static async ValueTask<IDistributedSynchronizationHandle?> WrapAsync(
        Func<TimeSpan, CancellationToken, Task<LeaseHandle?>> acquire,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        cancellation.ThrowIfCancellationRequested();
        return await acquire(timeout, cancellation).ConfigureAwait(false) is { } handle ? new ServiceHandle(handle) : null;
    }

    private static async ValueTask<IDistributedSynchronizationHandle> RequireAsync(
        ValueTask<IDistributedSynchronizationHandle?> attempt,
        TimeSpan? timeout
    ) => await attempt.ConfigureAwait(false) ?? throw new TimeoutException($"It was not free within {timeout}.");

    /// <summary>For callers that cannot await. Nothing that is awaited needs the caller's thread.</summary>
    private static T Blocking<T>(ValueTask<T> task) => task.AsTask().GetAwaiter().GetResult();
}
