namespace LockService.Store.Commit;

/// <summary>The FIFO queue of writes that wait for a batch, bounded in count and bytes. Thread-safe.</summary>
internal sealed class WriteQueue(int maxWrites, long maxBytes)
{
    private readonly Lock _gate = new();
    private Queue<PendingWrite> _waiting = new();
    private long _bytes;
    private int _operations;
    private bool _closed;
    private bool _isBusy;

    /// <summary>Adds a write; false if the queue is full or closed.</summary>
    internal bool TryAdd(PendingWrite write)
    {
        lock (_gate)
        {
            if (_closed || _waiting.Count >= maxWrites || _bytes + write.Write.Bytes > maxBytes)
            {
                return false;
            }

            _waiting.Enqueue(write);
            _bytes += write.Write.Bytes;
            _operations += write.Write.Operations.Count;
            return true;
        }
    }

    /// <summary>The number of waiting writes.</summary>
    internal int Count
    {
        get
        {
            lock (_gate)
            {
                return _waiting.Count;
            }
        }
    }

    /// <summary>
    /// How close the queue is to its nearer limit, from 0 to 1, and whether the pipeline is still working on the last batch that it took.
    /// </summary>
    /// <remarks>
    /// Both values change under one lock. Otherwise a pipeline would look idle between taking a batch and sending it, and would be chosen
    /// for another write although an idle pipeline exists.
    /// </remarks>
    internal (double Fullness, bool IsBusy) Load
    {
        get
        {
            lock (_gate)
            {
                return (Math.Max((double)_waiting.Count / maxWrites, (double)_bytes / maxBytes), _isBusy);
            }
        }
    }

    /// <summary>How many batches with the given limits the waiting writes would fill.</summary>
    internal double CountBatches(int operations, int bytes)
    {
        lock (_gate)
        {
            return Math.Max((double)_operations / operations, (double)_bytes / bytes);
        }
    }

    /// <summary>
    /// Dequeues the oldest writes up to the given limits. The first write is taken even if it exceeds them. The queue then reports its
    /// pipeline as busy (<see cref="Load"/>) until a call returns no writes.
    /// </summary>
    internal List<PendingWrite> Take(int operations, int bytes)
    {
        var taken = new List<PendingWrite>();
        lock (_gate)
        {
            while (_waiting.TryPeek(out PendingWrite? next))
            {
                operations -= next.Write.Operations.Count;
                bytes -= next.Write.Bytes;
                if (taken.Count > 0 && (operations < 0 || bytes < 0))
                {
                    break;
                }

                _waiting.Dequeue();
                _bytes -= next.Write.Bytes;
                _operations -= next.Write.Operations.Count;
                if (!next.IsCompleted)
                {
                    taken.Add(next);
                }
            }

            _isBusy = taken.Count > 0;
        }

        return taken;
    }

    /// <summary>Fails all waiting writes and rejects new ones.</summary>
    internal void Close()
    {
        lock (_gate)
        {
            _closed = true;
            FailOverdue(long.MaxValue);
        }
    }

    /// <summary>Fails and removes the writes whose deadline has passed.</summary>
    internal void FailOverdue(long now)
    {
        lock (_gate)
        {
            bool anyLeft = false;
            foreach (PendingWrite write in _waiting)
            {
                write.FailIfOverdue(now);
                anyLeft |= write.IsCompleted;
            }

            if (anyLeft)
            {
                _waiting = new Queue<PendingWrite>(_waiting.Where(write => !write.IsCompleted));
                _bytes = _waiting.Sum(write => (long)write.Write.Bytes);
                _operations = _waiting.Sum(write => write.Write.Operations.Count);
            }
        }
    }
}
