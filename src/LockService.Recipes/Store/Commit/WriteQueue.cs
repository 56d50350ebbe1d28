namespace LockService.Recipes.Store.Commit;

/// <summary>The FIFO queue of writes that wait for a batch, bounded in count and bytes. Thread-safe.</summary>
internal sealed class WriteQueue(int maxWrites, long maxBytes)
{
    private readonly Lock _gate = new();
    private Queue<PendingWrite> _waiting = new();
    private long _bytes;
    private bool _closed;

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

    /// <summary>How close the queue is to its nearer limit, from 0 to 1.</summary>
    internal double Fullness
    {
        get
        {
            lock (_gate)
            {
                return Math.Max((double)_waiting.Count / maxWrites, (double)_bytes / maxBytes);
            }
        }
    }

    /// <summary>Dequeues the oldest writes up to the given limits. The first write is taken even if it exceeds them.</summary>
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
                if (!next.IsCompleted)
                {
                    taken.Add(next);
                }
            }
        }

        return taken;
    }

    /// <summary>Fails all waiting writes and rejects new ones.</summary>
    internal void Close()
    {
        lock (_gate)
        {
            _closed = true;
            ExpireAt(long.MaxValue);
        }
    }

    /// <summary>Fails and removes the writes whose deadline has passed.</summary>
    internal void ExpireAt(long now)
    {
        lock (_gate)
        {
            bool anyLeft = false;
            foreach (PendingWrite write in _waiting)
            {
                write.ExpireAt(now);
                anyLeft |= write.IsCompleted;
            }

            if (anyLeft)
            {
                _waiting = new Queue<PendingWrite>(_waiting.Where(write => !write.IsCompleted));
                _bytes = _waiting.Sum(write => (long)write.Write.Bytes);
            }
        }
    }
}
