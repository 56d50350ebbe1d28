namespace LockService.Store.Turns;

/// <summary>
/// This instance's copy of the turns that writers have requested, for each resource in the order of their requests. The first turn in a
/// queue is running. It ends with a notice, or when its length has passed on this instance's clock. Thread-safe.
/// </summary>
internal sealed class TurnQueues(TimeProvider clock)
{
    /// <summary>The number of queues at which those whose turns have all timed out are removed.</summary>
    private const int PruneAt = 1_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, TurnQueue> _queues = [];

    /// <summary>Appends a requested turn, or removes an ended one. Applying a notice twice has no further effect.</summary>
    internal void Apply(TurnNotice notice)
    {
        lock (_gate)
        {
            TurnQueue? queue = PruneAndFind(notice.Resource);
            int index = queue?.Turns.FindIndex(turn => turn.Ticket == notice.Ticket) ?? -1;
            if (notice.Length > TimeSpan.Zero && index < 0)
            {
                queue ??= Create(notice.Resource);
                queue.Turns.Add(notice);
            }
            else if (notice.Length == TimeSpan.Zero && index >= 0)
            {
                Remove(notice.Resource, queue!, index, clock.GetTimestamp());
            }
        }
    }

    /// <summary>Whether any turn for the resource is running or requested.</summary>
    internal bool HasTurns(string resource)
    {
        lock (_gate)
        {
            return PruneAndFind(resource) is not null;
        }
    }

    /// <summary>Whether the turn is running or requested. False once it has ended or timed out.</summary>
    internal bool Contains(string resource, string ticket)
    {
        lock (_gate)
        {
            return PruneAndFind(resource)?.Turns.Exists(turn => turn.Ticket == ticket) == true;
        }
    }

    /// <summary>Waits until no other turn is ahead of the given one.</summary>
    internal async Task WaitUntilFirstAsync(string resource, string ticket)
    {
        while (true)
        {
            Task advanced;
            TimeSpan remaining;
            lock (_gate)
            {
                if (PruneAndFind(resource) is not { } queue || queue.Turns.FindIndex(turn => turn.Ticket == ticket) <= 0)
                {
                    return;
                }

                advanced = queue.Advanced.Task;
                remaining = queue.Turns[0].Length - clock.GetElapsedTime(queue.FirstStartedAt);
            }

            // Timers round down to whole milliseconds, which would make this a busy loop during the last millisecond.
            TimeSpan timeout = TimeSpan.FromMilliseconds(Math.Max(1, Math.Ceiling(remaining.TotalMilliseconds)));
            await advanced.WaitAsync(timeout, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Removes the turns that have timed out, and returns the resource's queue; null if it is empty.</summary>
    private TurnQueue? PruneAndFind(string resource)
    {
        if (!_queues.TryGetValue(resource, out TurnQueue? queue))
        {
            return null;
        }

        while (queue.Turns.Count > 0 && clock.GetElapsedTime(queue.FirstStartedAt) >= queue.Turns[0].Length)
        {
            long timedOutAt = queue.FirstStartedAt + (long)(queue.Turns[0].Length.TotalSeconds * clock.TimestampFrequency);
            Remove(resource, queue, 0, timedOutAt);
        }

        return queue.Turns.Count > 0 ? queue : null;
    }

    private TurnQueue Create(string resource)
    {
        if (_queues.Count >= PruneAt)
        {
            foreach (string other in _queues.Keys.ToArray())
            {
                PruneAndFind(other);
            }
        }

        var queue = new TurnQueue { FirstStartedAt = clock.GetTimestamp() };
        _queues.Add(resource, queue);
        return queue;
    }

    private void Remove(string resource, TurnQueue queue, int index, long endedAt)
    {
        queue.Turns.RemoveAt(index);
        if (index == 0)
        {
            queue.FirstStartedAt = endedAt;
            queue.Advanced.SetResult();
            queue.Advanced = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        if (queue.Turns.Count == 0)
        {
            _queues.Remove(resource);
        }
    }

    private sealed class TurnQueue
    {
        internal List<TurnNotice> Turns { get; } = [];

        /// <summary>When the first turn began, as a monotonic timestamp.</summary>
        internal long FirstStartedAt { get; set; }

        /// <summary>Completes when the first turn is removed.</summary>
        internal TaskCompletionSource Advanced { get; set; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
