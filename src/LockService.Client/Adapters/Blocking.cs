using Microsoft.Extensions.Logging;

namespace LockService.Client.Adapters;

/// <summary>Blocks the caller of one of the DistributedLock library's synchronous methods. Thread-safe.</summary>
/// <remarks>
/// The thread pool adds only a few threads a second. Hundreds of blocked callers would starve it, so that the holder's renewals stop and
/// its lease expires while it works. So the pool's minimum is raised by one for each of its threads that blocks here.
/// </remarks>
internal static partial class Blocking
{
    private static readonly Lock s_gate = new();
    private static bool s_hasWarned;

    /// <summary>Waits for a task. That cannot deadlock, because no continuation needs the caller's synchronization context.</summary>
    internal static void Wait(Task task, ILogger logger)
    {
        bool blocksPool = Thread.CurrentThread.IsThreadPoolThread && !task.IsCompleted;
        bool isRaised = blocksPool && TryChangeMinThreads(1);
        if (blocksPool && !isRaised && !Interlocked.Exchange(ref s_hasWarned, true))
        {
            LogFixedMinimum(logger);
        }

        try
        {
            task.GetAwaiter().GetResult();
        }
        finally
        {
            if (isRaised)
            {
                TryChangeMinThreads(-1);
            }
        }
    }

    private static bool TryChangeMinThreads(int change)
    {
        lock (s_gate)
        {
            ThreadPool.GetMinThreads(out int workers, out int completionPorts);
            return ThreadPool.SetMinThreads(workers + change, completionPorts);
        }
    }

    [LoggerMessage(
        1,
        LogLevel.Warning,
        "The runtime's settings do not allow more threads in the pool. Blocking calls of the DistributedLock adapter can then starve the "
            + "pool, so that leases expire. Use the asynchronous methods."
    )]
    private static partial void LogFixedMinimum(ILogger logger);
}
