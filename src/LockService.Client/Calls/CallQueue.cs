using System.Threading.RateLimiting;
using LockService.Contracts;

namespace LockService.Client.Calls;

/// <summary>
/// Limits the calls that run at once, and queues the others in order. Each running call needs a connection, so an unlimited burst would use
/// up the process's file descriptors, and renewals would fail too. Thread-safe.
/// </summary>
/// <remarks>
/// Three kinds of calls have separate limits, so that none queues behind another: ordinary calls, calls that serve a lease, and calls that
/// may wait. A call of the last kind gives up its turn at its first heartbeat, so any number of calls can be waiting at the service.
/// </remarks>
internal sealed class CallQueue(TimeProvider clock)
{
    private const int MaxCalls = 64;

    /// <summary>Higher than <see cref="MaxCalls"/>, because the first heartbeat takes 3 s.</summary>
    private const int MaxStartingWaits = 256;

    /// <summary>A call may have no deadline, but a timer must have one.</summary>
    private static readonly TimeSpan s_maxTimer = TimeSpan.FromHours(1);

    private readonly ConcurrencyLimiter _ordinary = CreateLimiter(MaxCalls);
    private readonly ConcurrencyLimiter _forLeases = CreateLimiter(MaxCalls);
    private readonly ConcurrencyLimiter _waits = CreateLimiter(MaxStartingWaits);
    private long _respondedAt = long.MinValue;
    private volatile Problem? _lastFailure;

    /// <summary>The error of a call that did not get its turn.</summary>
    internal Problem Unavailable =>
        new()
        {
            Code = LockServiceException.Unreachable,
            Detail = $"{_lastFailure?.Detail ?? "The service does not respond."} This call was queued in the client, and nothing was sent.",
        };

    /// <summary>Records that the service is responding, which restarts the timeout of the queued calls.</summary>
    internal void RecordResponse()
    {
        Volatile.Write(ref _respondedAt, clock.GetTimestamp());
        _lastFailure = null;
    }

    internal void RecordFailure(Problem problem) => _lastFailure = problem;

    /// <summary>Waits for a call's turn.</summary>
    /// <returns>Null if the service has not responded for the retry timeout, and the call's wait has elapsed.</returns>
    /// <exception cref="CancelledInQueueException">The token was cancelled.</exception>
    internal async Task<Turn?> EnterAsync(Call call, TimeSpan retryTimeout, CancellationToken cancellationToken)
    {
        ConcurrencyLimiter limiter = call switch
        {
            { ServesLease: true } => _forLeases,
            { Wait.Ticks: > 0 } => _waits,
            _ => _ordinary,
        };
        if (limiter.AttemptAcquire() is { IsAcquired: true } free)
        {
            return new Turn(free, call.Wait, retryTimeout);
        }

        long queuedAt = clock.GetTimestamp();
        using var leave = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task<RateLimitLease> permit = limiter.AcquireAsync(1, leave.Token).AsTask();
        while (!permit.IsCompleted && Durations.Max(RemainingWait(), RemainingRetryTime()) is { Ticks: > 0 } remaining)
        {
            Task timed = permit.WaitAsync(Durations.Min(remaining, s_maxTimer), clock, CancellationToken.None);
            await timed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // The permit can be granted just as the call leaves the queue, so its task decides.
        leave.Cancel();
        await ((Task)permit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (permit.IsCompletedSuccessfully)
        {
            return new Turn(await permit.ConfigureAwait(false), RemainingWait(), RemainingRetryTime());
        }

        return cancellationToken.IsCancellationRequested ? throw new CancelledInQueueException(cancellationToken) : null;

        TimeSpan RemainingWait() => Durations.Max(call.Wait - clock.GetElapsedTime(queuedAt), TimeSpan.Zero);
        TimeSpan RemainingRetryTime() => retryTimeout - clock.GetElapsedTime(Math.Max(queuedAt, Volatile.Read(ref _respondedAt)));
    }

    private static ConcurrencyLimiter CreateLimiter(int limit) => new(new() { PermitLimit = limit, QueueLimit = int.MaxValue });
}

/// <summary>A call's permission to run. Disposing it, which may be done more than once, lets the next call run.</summary>
/// <param name="Permit">The limiter's permit.</param>
/// <param name="Wait">The call's wait, less its time in the queue.</param>
/// <param name="RetryTimeout">The retry timeout, less the time for which the call was queued in the current outage.</param>
internal sealed record Turn(RateLimitLease Permit, TimeSpan Wait, TimeSpan RetryTimeout) : IDisposable
{
    public void Dispose() => Permit.Dispose();
}

/// <summary>A call was cancelled before it was sent, so there is nothing to withdraw.</summary>
internal sealed class CancelledInQueueException(CancellationToken cancellationToken)
    : TaskCanceledException("The call was cancelled while it was queued in the client. Nothing was sent.", null, cancellationToken);
