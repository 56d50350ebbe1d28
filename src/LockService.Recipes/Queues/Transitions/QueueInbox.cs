namespace LockService.Recipes.Queues.Transitions;

/// <summary>
/// Carries <see cref="QueueUpdate"/>s from any thread to the dequeue loop of one queue, and wakes that loop. Thread-safe.
/// </summary>
/// <remarks>
/// The loop runs only while there are dequeue requests, so the inbox is bounded. When it overflows, it drops all updates, and the loop
/// reads the queue again.
/// </remarks>
internal sealed class QueueInbox
{
    private const int MaxUpdates = 1_000;
    private const int MaxBodyBytes = 4 * 1024 * 1024;

    private readonly Lock _gate = new();
    private readonly List<QueueUpdate> _updates = [];
    private TaskCompletionSource? _signal;
    private long _bodyBytes;
    private bool _isCollecting;
    private bool _hasOverflowed;

    /// <summary>Keeps the updates from now on. Until this call they are dropped, because there is no cache to apply them to.</summary>
    internal void StartCollecting()
    {
        lock (_gate)
        {
            _isCollecting = true;
        }
    }

    internal void Post(QueueUpdate update)
    {
        lock (_gate)
        {
            _signal?.TrySetResult();
            if (!_isCollecting)
            {
                return;
            }

            _updates.Add(update);
            if (update is QueueUpdate.Enqueued enqueued)
            {
                _bodyBytes += enqueued.Messages.Sum(message => message.Content.Body.Length);
            }

            if (_hasOverflowed || _updates.Count > MaxUpdates || _bodyBytes > MaxBodyBytes)
            {
                _hasOverflowed = true;
                _updates.Clear();
            }
        }
    }

    /// <summary>Removes and returns the updates; null if some were dropped.</summary>
    internal QueueUpdate[]? TakeAll()
    {
        lock (_gate)
        {
            QueueUpdate[]? updates = _hasOverflowed ? null : [.. _updates];
            _updates.Clear();
            _bodyBytes = 0;
            _hasOverflowed = false;
            return updates;
        }
    }

    /// <summary>Counts the waiting <see cref="QueueUpdate.Returned"/> updates in a range of zxids.</summary>
    internal int CountReturns(long after, long upTo)
    {
        lock (_gate)
        {
            return _updates.OfType<QueueUpdate.Returned>().Count(update => update.Zxid > after && update.Zxid <= upTo);
        }
    }

    /// <summary>Wakes the loop without an update.</summary>
    internal void Signal()
    {
        lock (_gate)
        {
            _signal?.TrySetResult();
        }
    }

    /// <summary>Completes at the next <see cref="Post"/> or <see cref="Signal"/>. Only the latest such task is completed.</summary>
    internal Task NextSignalAsync()
    {
        lock (_gate)
        {
            _signal = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _signal.Task;
        }
    }
}
