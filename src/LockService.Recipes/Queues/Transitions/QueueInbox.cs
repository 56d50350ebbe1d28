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
    private const int MaxEnqueued = 16_000;

    private readonly Lock _gate = new();
    private readonly List<QueueUpdate> _updates = [];
    private TaskCompletionSource? _signal;
    private int _enqueued;
    private volatile bool _isCollecting;
    private bool _hasOverflowed;

    /// <summary>
    /// Whether updates are kept, which is only useful while the queue has consumers at this instance. Dropping an update is safe: the cache
    /// then detects that change as it does one by another instance.
    /// </summary>
    internal bool IsCollecting
    {
        get => _isCollecting;
        set => _isCollecting = value;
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
                _enqueued += enqueued.Ready.Count;
            }

            if (_hasOverflowed || _updates.Count > MaxUpdates || _enqueued > MaxEnqueued)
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
            _enqueued = 0;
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
