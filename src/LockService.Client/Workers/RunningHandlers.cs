using Microsoft.Extensions.Logging;

namespace LockService.Client.Workers;

/// <summary>Tracks which of a consumer's handlers keep running after they ran out of time (<c>maxHoldMs</c>). Thread-safe.</summary>
/// <remarks>
/// A handler that ignores its cancellation keeps its slot. If each redelivery started another, one message would take all slots. So the
/// consumer asks <see cref="FindOutOfTime"/> first. A handler that still runs 60 s after it ran out of time is <i>stuck</i>.
/// <para>
/// The response of the extension is reported here directly. Waiting for the lease's token would not do: a handler that blocks inside
/// its own cancellation callback keeps the token's other callbacks from running.
/// </para>
/// </remarks>
/// <param name="queue">The queue, as the log names it.</param>
/// <param name="slots">The consumer's concurrency.</param>
/// <param name="clock">The clock.</param>
/// <param name="logger">Receives one warning for each stuck handler.</param>
internal sealed partial class RunningHandlers(string? queue, int slots, TimeProvider clock, ILogger logger)
{
    private static readonly TimeSpan s_stuckAfter = TimeSpan.FromSeconds(60);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, string> _messageIdsByLease = [];

    /// <summary>The handlers that ran out of time, by message id.</summary>
    private readonly Dictionary<string, OutOfTime> _outOfTime = [];
    private readonly TaskCompletionSource _allStuck = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when stuck handlers hold all slots.</summary>
    internal Task AllStuck => _allStuck.Task;

    internal void Add(string leaseId, string messageId)
    {
        lock (_gate)
        {
            _messageIdsByLease[leaseId] = messageId;
        }
    }

    /// <summary>Records that a handler has ended.</summary>
    internal void Remove(string leaseId)
    {
        lock (_gate)
        {
            _messageIdsByLease.Remove(leaseId, out string? messageId);
            if (messageId is not null && _outOfTime.TryGetValue(messageId, out OutOfTime? handler) && handler.LeaseId == leaseId)
            {
                _outOfTime.Remove(messageId);
                handler.Ended.SetResult();
            }
        }
    }

    /// <summary>Records that a delivery ran out of time. Does nothing unless its handler is running.</summary>
    internal void MarkOutOfTime(string leaseId)
    {
        var handler = new OutOfTime(leaseId);
        string? messageId;
        lock (_gate)
        {
            if (!_messageIdsByLease.TryGetValue(leaseId, out messageId) || !_outOfTime.TryAdd(messageId, handler))
            {
                return;
            }
        }

        _ = WatchAsync(messageId, handler);
    }

    /// <summary>Returns the end of this message's handler that ran out of time, or null if no such handler is running.</summary>
    internal Task? FindOutOfTime(string messageId)
    {
        lock (_gate)
        {
            return _outOfTime.GetValueOrDefault(messageId)?.Ended.Task;
        }
    }

    private async Task WatchAsync(string messageId, OutOfTime handler)
    {
        await handler.Ended.Task.WaitAsync(s_stuckAfter, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (handler.Ended.Task.IsCompleted)
        {
            return;
        }

        Log.Stuck(logger, messageId, queue, s_stuckAfter.TotalSeconds);
        lock (_gate)
        {
            handler.IsStuck = true;
            if (_outOfTime.Values.Count(other => other.IsStuck) == slots)
            {
                _allStuck.TrySetResult();
            }
        }
    }

    private sealed class OutOfTime(string leaseId)
    {
        internal string LeaseId => leaseId;

        internal TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal bool IsStuck { get; set; }
    }

    private static partial class Log
    {
        [LoggerMessage(
            1,
            LogLevel.Warning,
            "The handler of message {Id} of {Resource} is still running {Seconds} s after it was cancelled. It keeps its slot until it "
                + "ends. Make the handler react to its cancellation."
        )]
        internal static partial void Stuck(ILogger logger, string id, string? resource, double seconds);
    }
}
