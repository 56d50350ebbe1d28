using Medallion.Threading;
using Microsoft.Extensions.Logging;

namespace LockService.Client.Adapters;

/// <summary>Implements the four acquire methods of the DistributedLock library with one function.</summary>
/// <param name="acquire">Waits for the given time, and returns null if the resource is still taken. Without a time, it is a plain acquire.</param>
/// <param name="logger">The client's logger.</param>
internal readonly struct Attempt(Func<TimeSpan?, CancellationToken, Task<LeaseHandle?>> acquire, ILogger logger)
{
    internal static Attempt For(LockClient locks, string name, LockOptions options) =>
        new(
            async (wait, cancellationToken) =>
                wait is null
                    ? await locks.AcquireAsync(name, options, cancellationToken).ConfigureAwait(false)
                    : await locks.TryAcquireAsync(name, options with { Wait = wait }, cancellationToken).ConfigureAwait(false),
            locks.Logger
        );

    internal static Attempt For(SemaphoreClient semaphores, string name, PermitOptions options) =>
        new(
            async (wait, cancellationToken) =>
                wait is null
                    ? await semaphores.AcquireAsync(name, options, cancellationToken).ConfigureAwait(false)
                    : await semaphores.TryAcquireAsync(name, options with { Wait = wait }, cancellationToken).ConfigureAwait(false),
            semaphores.Logger
        );

    internal IDistributedSynchronizationHandle Acquire(TimeSpan? timeout, CancellationToken cancellationToken) =>
        Wait(AcquireAsync(timeout, cancellationToken));

    internal IDistributedSynchronizationHandle? TryAcquire(TimeSpan timeout, CancellationToken cancellationToken) =>
        Wait(TryAcquireAsync(timeout, cancellationToken));

    /// <exception cref="TimeoutException">The resource was still taken when the timeout elapsed.</exception>
    internal ValueTask<IDistributedSynchronizationHandle> AcquireAsync(TimeSpan? timeout, CancellationToken cancellationToken)
    {
        ValueTask<IDistributedSynchronizationHandle?> attempt = TryAcquireAsync(timeout, cancellationToken);
        return RequireAsync(attempt, timeout);
    }

    /// <summary>Validates the timeout synchronously, as the library's own implementations do.</summary>
    internal ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(TimeSpan? timeout, CancellationToken cancellationToken)
    {
        if (timeout is { } time && time != Timeout.InfiniteTimeSpan)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(time, TimeSpan.Zero, nameof(timeout));
            ArgumentOutOfRangeException.ThrowIfGreaterThan(time.TotalMilliseconds, int.MaxValue, nameof(timeout));
        }

        return WrapAsync(timeout, cancellationToken);
    }

    private async ValueTask<IDistributedSynchronizationHandle?> WrapAsync(TimeSpan? timeout, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        LeaseHandle? handle = await acquire(timeout, cancellationToken).ConfigureAwait(false);
        return handle is null ? null : new ServiceHandle(handle, logger);
    }

    private static async ValueTask<IDistributedSynchronizationHandle> RequireAsync(
        ValueTask<IDistributedSynchronizationHandle?> attempt,
        TimeSpan? timeout
    )
    {
        IDistributedSynchronizationHandle? handle = await attempt.ConfigureAwait(false);
        return handle ?? throw new TimeoutException($"Timed out after {timeout} while waiting to acquire the lock or permit.");
    }

    private T Wait<T>(ValueTask<T> attempt)
    {
        Task<T> task = attempt.AsTask();
        Blocking.Wait(task, logger);
        return task.GetAwaiter().GetResult();
    }
}
