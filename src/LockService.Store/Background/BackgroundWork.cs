using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Store.Background;

/// <summary>Starts all work that no request awaits, and logs how it fails. Thread-safe.</summary>
/// <remarks>
/// <para>
/// Background work often outlives the request that started it, and serves other requests too. So it inherits no
/// <see cref="AsyncLocal{T}"/> value, such as that request's quota account, read consistency, trace or logging scope.
/// </para>
/// <para>
/// Cancellation is not logged. A failure of the store is expected, and is logged as information. Any other exception is a bug, and is
/// logged as an error, on which scenarios, the simulation and the fault suite fail. A loop can fail many times a second, so each kind of
/// work logs each type of exception at most once a minute.
/// </para>
/// </remarks>
/// <param name="logger">Receives the failures.</param>
public sealed partial class BackgroundWork(TimeProvider clock, ILogger<BackgroundWork> logger)
{
    private static readonly TimeSpan s_logInterval = TimeSpan.FromMinutes(1);
    private static readonly ExecutionContext s_emptyContext = CaptureEmptyContext();

    /// <summary>How often each failure has occurred, and until when it is not logged again. Also the lock for itself.</summary>
    private readonly Dictionary<(string Name, Type Exception), (long Count, Deadline QuietUntil)> _failures = [];

    internal TimeProvider Clock => clock;

    /// <summary>
    /// Returns whether the store is known to be unavailable. Its failures are not logged then, because every sweep, timer and watcher
    /// fails, and their lines would bury the one that names the cause.
    /// </summary>
    internal Func<bool> IsOutage { get; init; } = () => false;

    /// <summary>Runs work on the calling thread until its first wait, and from then on in the background. Never throws.</summary>
    /// <param name="name">What the work does, such as "expiring leases". One of a fixed set of texts, so never a resource's name.</param>
    public void Start(string name, Func<Task> work) => _ = RunAsync(name, work);

    /// <summary>Like <see cref="Start"/>, for a caller that needs to know when the work has ended. The task never fails.</summary>
    internal async Task RunAsync(string name, Func<Task> work)
    {
        // The caller keeps its own context, because an async method restores the context when it returns or first waits.
        ExecutionContext.Restore(s_emptyContext);
        try
        {
            await work();
        }
        catch (Exception e)
        {
            Report(name, e);
        }
    }

    /// <summary>Logs an exception that background work has caught in order to continue.</summary>
    /// <param name="name">What the work does; see <see cref="Start"/>.</param>
    /// <param name="delaysClients">Whether clients are waiting for the work, which makes a failure of the store a warning.</param>
    internal void Report(string name, Exception failure, bool delaysClients = false)
    {
        ReportIfBug(name, failure);
        if (!IsStoreFailure(failure) || IsOutage())
        {
            return;
        }

        bool isLogDue = CountFailure(name, failure, out long count);
        if (!isLogDue)
        {
            return;
        }

        // A rejection's message quotes the znode's path, which for a lease contains the secret part of its id.
        string reason = failure is RequestRejectedException rejection
            ? $"ZooKeeper rejected the request: {rejection.Code}."
            : failure.Message;
        if (delaysClients)
        {
            Log.Late(logger, name, count, reason);
        }
        else
        {
            Log.Interrupted(logger, name, count, reason);
        }
    }

    /// <summary>Like <see cref="Report"/>, for work that deals with expected failures itself, such as by passing them to requests.</summary>
    internal void ReportIfBug(string name, Exception failure)
    {
        if (!IsBug(failure))
        {
            return;
        }

        bool isLogDue = CountFailure(name, failure, out long count);
        if (isLogDue)
        {
            Log.Bug(logger, failure, name, count);
        }
    }

    /// <summary>Whether an exception is neither a cancellation nor a failure of the store.</summary>
    internal static bool IsBug(Exception failure) => failure is not OperationCanceledException && !IsStoreFailure(failure);

    private static bool IsStoreFailure(Exception failure) => failure is CoordinationException or ZooKeeperException;

    /// <summary>The runtime does not expose its empty context, but a thread that inherits no context starts with it.</summary>
    private static ExecutionContext CaptureEmptyContext()
    {
        ExecutionContext? empty = null;
        var thread = new Thread(() => empty = ExecutionContext.Capture());
        thread.UnsafeStart();
        thread.Join();
        return empty!;
    }

    /// <summary>Counts a failure, and returns false if it was already logged within the last minute.</summary>
    private bool CountFailure(string name, Exception failure, out long count)
    {
        (string, Type) key = (name, failure.GetType());
        lock (_failures)
        {
            bool isDue = !_failures.TryGetValue(key, out (long Count, Deadline QuietUntil) known) || known.QuietUntil.HasPassed(clock);
            count = known.Count + 1;
            _failures[key] = (count, isDue ? Deadline.After(s_logInterval, clock) : known.QuietUntil);
            return isDue;
        }
    }

    private static partial class Log
    {
        [LoggerMessage(20, LogLevel.Information, "Background work was interrupted while {Work} (occurrence {Count}): {Reason}")]
        internal static partial void Interrupted(ILogger logger, string work, long count, string reason);

        [LoggerMessage(21, LogLevel.Warning, "Background work is late in {Work} (occurrence {Count}): {Reason}")]
        internal static partial void Late(ILogger logger, string work, long count, string reason);

        [LoggerMessage(22, LogLevel.Error, "Background work hit a bug while {Work} (occurrence {Count}). Please report it")]
        internal static partial void Bug(ILogger logger, Exception exception, string work, long count);
    }
}
