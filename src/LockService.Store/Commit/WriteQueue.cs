using System.Threading.Channels;
using LockService.Store.Batching;

namespace LockService.Store.Commit;

/// <summary>The writes that wait for a batch, and the rules by which pipelines take them. Thread-safe.</summary>
/// <remarks>
/// <para>
/// Writes leave by <see cref="WriteRank"/>, and in arrival order within a rank. A batch has only small writes or only large ones, and one
/// pipeline stays free of large writes, so a renewal never waits for a batch of messages.
/// </para>
/// <para>
/// Small batches cost ZooKeeper more CPU time for each write. So while one pipeline is sending small writes, another starts on them only
/// if the load is light or a full batch is waiting. A large write gains little by waiting for others, and starts any idle pipeline.
/// </para>
/// <para>
/// A strict order would starve the lower ranks. So a pipeline starts with the highest waiting rank that no other pipeline has started with,
/// and only if there is none with the highest waiting rank. With as many pipelines as ranks, each rank thus keeps a pipeline. A queue with
/// a single pipeline cannot do that, and ignores the ranks.
/// </para>
/// </remarks>
/// <param name="pipelines">The number of pipelines that take from the queue.</param>
/// <param name="maxWrites">The limit on the waiting writes of each rank, so that a backlog cannot use up the capacity of holders.</param>
/// <param name="maxBytes">The limit on their bytes.</param>
internal sealed class WriteQueue(int pipelines, int maxWrites, long maxBytes)
{
    /// <summary>The operations in a batch of small writes. One conflict makes the pipeline send all of them again.</summary>
    internal const int SmallBatchOperations = 400;

    /// <summary>The operations in a batch of large writes, and in a write that serves several requests.</summary>
    internal const int LargeBatchOperations = 1_600;

    /// <summary>The bytes of a batch, unless ZooKeeper's limit on a request is lowered.</summary>
    internal const int BatchBytes = 512 * 1024;

    private readonly Lock _gate = new();
    private readonly Line[] _lines = [.. Enum.GetValues<WriteRank>().Select(rank => new Line(rank >= WriteRank.LargeOfHolder))];
    private readonly Taker[] _takers = [.. Enumerable.Range(0, pipelines).Select(_ => new Taker())];
    private bool _closed;

    /// <summary>The number of outstanding small writes from which the load is no longer light.</summary>
    internal int HeavyLoad { get; set; } = BatchRouter.HeavyLoad;

    /// <summary>The number of waiting writes.</summary>
    internal int Count
    {
        get
        {
            lock (_gate)
            {
                return _lines.Sum(line => line.Count);
            }
        }
    }

    /// <summary>The size of the waiting writes.</summary>
    internal long Bytes
    {
        get
        {
            lock (_gate)
            {
                long bytes = 0;
                foreach (Line line in _lines)
                {
                    bytes += line.Bytes;
                }

                return bytes;
            }
        }
    }

    /// <summary>How close the fullest rank is to a limit, from 0 to 1, and whether a pipeline is working on a batch.</summary>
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
                double fullness = 0;
                foreach (Line line in _lines)
                {
                    fullness = Math.Max(fullness, Math.Max((double)line.Count / maxWrites, (double)line.Bytes / maxBytes));
                }

                return (fullness, Array.Exists(_takers, static taker => taker.IsBusy));
            }
        }
    }

    /// <summary>Adds a write, and wakes a pipeline if one may start. Returns false if the write's rank is full or the queue is closed.</summary>
    internal bool TryAdd(PendingWrite write)
    {
        Line line = _lines[pipelines == 1 ? 0 : (int)write.Write.Rank];
        lock (_gate)
        {
            if (_closed || line.Count >= maxWrites || line.Bytes + write.Write.Bytes > maxBytes)
            {
                return false;
            }

            line.Enqueue(write);
            WakeIfNeeded();
            return true;
        }
    }

    /// <summary>Waits until the pipeline should call <see cref="Take"/> again, after that has returned no writes.</summary>
    internal ValueTask<bool> WaitAsync(int pipeline, CancellationToken cancellationToken) =>
        _takers[pipeline].Wakeups.Reader.ReadAsync(cancellationToken);

    /// <summary>Ends the pipeline's previous batch, and takes its next. The first write is taken even if it exceeds the limits.</summary>
    /// <param name="pipeline">The pipeline's number, from 0.</param>
    /// <param name="bytes">The limit on the batch's bytes.</param>
    /// <returns>An empty list if the pipeline may not start.</returns>
    internal List<PendingWrite> Take(int pipeline, int bytes)
    {
        Taker taker = _takers[pipeline];
        List<PendingWrite> batch = [];
        lock (_gate)
        {
            taker.Begin(null, []);
            while (batch.Count == 0 && ChooseLine() is { } first)
            {
                (int Operations, int Bytes) capacity = (first.IsLarge ? LargeBatchOperations : SmallBatchOperations, bytes);
                first.MoveTo(batch, ref capacity);
                foreach (Line other in _lines)
                {
                    if (other != first && other.IsLarge == first.IsLarge)
                    {
                        other.MoveTo(batch, ref capacity);
                    }
                }

                taker.Begin(first, [.. batch]);
            }

            WakeIfNeeded();
        }

        return batch;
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
            foreach (Line line in _lines)
            {
                line.FailOverdue(now);
            }
        }
    }

    /// <summary>Returns the rank with which an idle pipeline would start its batch; null if none may start.</summary>
    private Line? ChooseLine()
    {
        Line? highest = null;
        foreach (Line line in _lines)
        {
            if (line.Count == 0 || !MayStart(line.IsLarge))
            {
                continue;
            }

            if (!HasPipeline(line))
            {
                return line;
            }

            highest ??= line;
        }

        return highest;
    }

    private bool HasPipeline(Line line)
    {
        foreach (Taker taker in _takers)
        {
            if (taker.First == line && taker.IsBusy)
            {
                return true;
            }
        }

        return false;
    }

    private bool MayStart(bool isLarge)
    {
        int batches = 0;
        int inFlight = 0;
        foreach (Taker taker in _takers)
        {
            if (taker.IsBusy && taker.First!.IsLarge == isLarge)
            {
                batches++;
                inFlight += taker.Writes.Length;
            }
        }

        if (isLarge)
        {
            return batches < pipelines - 1;
        }

        (Line holders, Line others) = (_lines[(int)WriteRank.SmallOfHolder], _lines[(int)WriteRank.Small]);
        bool isLight = inFlight + holders.Count + others.Count <= HeavyLoad;
        bool isFull = holders.Operations + others.Operations >= SmallBatchOperations || holders.Bytes + others.Bytes >= BatchBytes;
        return batches == 0 || isLight || isFull;
    }

    /// <summary>Prefers the first pipelines, because a pipeline's first write costs a round trip to create its sequence znode.</summary>
    private void WakeIfNeeded()
    {
        if (ChooseLine() is not null)
        {
            Array.Find(_takers, static taker => !taker.IsBusy)?.Wakeups.Writer.TryWrite(true);
        }
    }

    /// <summary>What the queue knows of one pipeline.</summary>
    private sealed class Taker
    {
        internal Channel<bool> Wakeups { get; } =
            Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

        /// <summary>The rank with which the pipeline has started its batch.</summary>
        internal Line? First { get; private set; }

        internal PendingWrite[] Writes { get; private set; } = [];

        /// <summary>
        /// A caller can submit its next write before the pipeline has returned for its next batch. That write must not start another
        /// pipeline, so a pipeline counts as idle as soon as all its writes have their results.
        /// </summary>
        internal bool IsBusy => Array.Exists(Writes, static write => !write.IsSettled);

        internal void Begin(Line? first, PendingWrite[] writes) => (First, Writes) = (first, writes);
    }

    /// <summary>The waiting writes of one rank, in arrival order.</summary>
    private sealed class Line(bool isLarge)
    {
        private readonly Queue<PendingWrite> _writes = new();

        internal bool IsLarge => isLarge;

        internal int Count => _writes.Count;

        internal int Operations { get; private set; }

        internal long Bytes { get; private set; }

        internal void Enqueue(PendingWrite write)
        {
            _writes.Enqueue(write);
            Operations += write.Write.Operations.Count;
            Bytes += write.Write.Bytes;
        }

        /// <summary>Moves the oldest writes into a batch as far as they fit, and drops those that were cancelled.</summary>
        internal void MoveTo(List<PendingWrite> batch, ref (int Operations, int Bytes) capacity)
        {
            while (_writes.TryPeek(out PendingWrite? next))
            {
                (int Operations, int Bytes) left = (capacity.Operations - next.Write.Operations.Count, capacity.Bytes - next.Write.Bytes);
                if (batch.Count > 0 && (left.Operations < 0 || left.Bytes < 0))
                {
                    return;
                }

                Dequeue();
                if (!next.IsCompleted)
                {
                    batch.Add(next);
                    capacity = left;
                }
            }
        }

        internal void FailOverdue(long now)
        {
            for (int left = Count; left > 0; left--)
            {
                PendingWrite write = Dequeue();
                write.FailIfOverdue(now);
                if (!write.IsCompleted)
                {
                    Enqueue(write);
                }
            }
        }

        private PendingWrite Dequeue()
        {
            PendingWrite write = _writes.Dequeue();
            Operations -= write.Write.Operations.Count;
            Bytes -= write.Write.Bytes;
            return write;
        }
    }
}
