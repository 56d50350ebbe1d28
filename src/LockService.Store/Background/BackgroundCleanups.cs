using Microsoft.Extensions.Logging;

namespace LockService.Store.Background;

/// <summary>
/// Retries cleanups in the background, independently of the request that caused them. For example, a cancelled waiter must leave its queue,
/// or it would be granted a lease that no client uses. Thread-safe.
/// </summary>
/// <remarks>
/// A cleanup is abandoned with a warning if it keeps failing for <see cref="RetryLimit"/> while ZooKeeper is connected. A failure during an
/// outage restarts that time. The session can survive an outage of the whole ensemble, and then the cancelled waiters are still in their
/// queues and must still be removed.
/// </remarks>
internal sealed partial class BackgroundCleanups(BackgroundWork background, TimeProvider clock, ILogger<BackgroundCleanups> logger)
    : IAsyncDisposable
{
    internal static readonly TimeSpan RetryLimit = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200);

    /// <summary>How long disposal waits for pending cleanups.</summary>
    private static readonly TimeSpan s_closingLimit = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_closingCheck = TimeSpan.FromMilliseconds(10);
    private volatile bool _closed;
    private int _pending;

    /// <summary>The number of cleanups that have not finished.</summary>
    internal int Pending => Volatile.Read(ref _pending);

    /// <summary>Starts a cleanup and retries it until it succeeds or is abandoned.</summary>
    /// <param name="cleanup">One attempt. It must be idempotent.</param>
    /// <param name="onAbandoned">Releases the local state that a successful cleanup would have released.</param>
    internal void Run(Func<Task> cleanup, Action? onAbandoned = null) =>
        background.Start("cleaning up after a request", () => RunAsync(cleanup, onAbandoned));

    /// <summary>Waits up to 3 s for pending cleanups. Anything that they leave behind expires with its lease or session.</summary>
    public async ValueTask DisposeAsync()
    {
        long started = clock.GetTimestamp();
        while (!_closed && Pending > 0 && clock.GetElapsedTime(started) < s_closingLimit)
        {
            await Task.Delay(s_closingCheck, clock);
        }

        _closed = true;
    }

    private async Task RunAsync(Func<Task> cleanup, Action? onAbandoned)
    {
        Interlocked.Increment(ref _pending);
        try
        {
            long failingSince = clock.GetTimestamp();
            while (!_closed)
            {
                try
                {
                    await cleanup();
                    return;
                }
                catch (UnreadableDataException)
                {
                    // The znode's data cannot be parsed, so it names no lease or waiter to clean up, and no retry can succeed.
                    onAbandoned?.Invoke();
                    return;
                }
                catch (CoordinationException e)
                {
                    if (background.IsOutage())
                    {
                        failingSince = clock.GetTimestamp();
                    }
                    else if (clock.GetElapsedTime(failingSince) >= RetryLimit)
                    {
                        Log.Abandoned(logger, RetryLimit.TotalMinutes, e.Message);
                        onAbandoned?.Invoke();
                        return;
                    }

                    await Task.Delay(s_pause, clock);
                }
                catch (Exception e) when (e is not OperationCanceledException)
                {
                    onAbandoned?.Invoke();
                    throw;
                }
            }
        }
        finally
        {
            Interlocked.Decrement(ref _pending);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(
            52,
            LogLevel.Warning,
            "A background cleanup was abandoned after failing for {Minutes} minutes. A lock may stay unavailable for one more TTL. Last error: {Reason}"
        )]
        internal static partial void Abandoned(ILogger logger, double minutes, string reason);
    }
}
