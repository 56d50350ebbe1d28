namespace LockService.Api.Http;

/// <summary>Counts the bytes of the large bodies that clients have not finished reading. Thread-safe.</summary>
/// <remarks>
/// A body that several responses share, such as a cached configuration value, counts once, for its earliest reader. The size of a body is
/// unknown when its request is admitted, so the total can exceed the limit. At twice the limit, the body that has not been read from for
/// the longest time is aborted, unless <see cref="Evictable"/> spares it.
/// </remarks>
internal sealed class UnreadBudget(long maxBytes)
{
    private readonly Lock _gate = new();

    /// <summary>The readers of each body, earliest first. The keys are compared by reference, not by content.</summary>
    private readonly Dictionary<ReadOnlyMemory<byte>, List<Reader>> _bodies = [];

    private long _bytes;
    private long _progress;

    internal long MaxBytes => maxBytes;

    internal long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Returns the unread bytes of each principal or address that has any.</summary>
    internal Dictionary<string, long> BytesByCaller()
    {
        lock (_gate)
        {
            return _bodies.AggregateBy(body => body.Value[0].Caller, 0L, (sum, body) => sum + body.Key.Length).ToDictionary();
        }
    }

    /// <summary>Counts a body until the result is disposed.</summary>
    /// <param name="caller">The client's principal or address.</param>
    /// <param name="abort">Is cancelled if the response must be aborted to free memory.</param>
    internal Reader Add(ReadOnlyMemory<byte> body, string caller, CancellationTokenSource abort)
    {
        var reader = new Reader(this, body, caller, abort);
        reader.RecordProgress();
        reader.Arrival = reader.LastProgress;
        List<Reader> evicted = [];
        lock (_gate)
        {
            if (_bodies.TryAdd(body, []))
            {
                _bytes += body.Length;
            }

            _bodies[body].Add(reader);
            while (_bytes > 2 * maxBytes && _bodies.Count > 1)
            {
                ReadOnlyMemory<byte> slowest = Evictable().MinBy(unread => _bodies[unread].Max(other => other.LastProgress));
                List<Reader> readers = _bodies[slowest];
                string loser = readers[0].Caller;

                // Other clients keep reading a shared body, which then counts for the earliest of them.
                evicted.AddRange(readers.Where(other => other.Caller == loser));
                readers.RemoveAll(other => other.Caller == loser);
                if (readers.Count == 0)
                {
                    Remove(slowest);
                }
            }
        }

        foreach (Reader other in evicted)
        {
            other.Abort();
        }

        return reader;
    }

    /// <summary>
    /// Returns the bodies that may be aborted. If one client exceeds the limit by itself, these are its bodies. Otherwise they are all but
    /// the earliest, up to the limit: on a slow link, clients that reconnect would abort each other before any of them had finished.
    /// </summary>
    private IEnumerable<ReadOnlyMemory<byte>> Evictable()
    {
        (string largest, long bytesOfLargest) = BytesByCaller().MaxBy(usage => usage.Value);
        long bytesSoFar = 0;
        foreach ((ReadOnlyMemory<byte> body, List<Reader> readers) in _bodies.OrderBy(unread => unread.Value[0].Arrival))
        {
            bytesSoFar += body.Length;
            bool isEvictable = bytesOfLargest > maxBytes ? readers[0].Caller == largest : bytesSoFar > maxBytes;
            if (isEvictable)
            {
                yield return body;
            }
        }
    }

    private void Remove(ReadOnlyMemory<byte> body)
    {
        _bodies.Remove(body);
        _bytes -= body.Length;
    }

    /// <summary>A response that the client has not finished reading.</summary>
    internal sealed class Reader(UnreadBudget budget, ReadOnlyMemory<byte> body, string caller, CancellationTokenSource abort) : IDisposable
    {
        internal string Caller => caller;

        /// <summary>A sequence number, which is higher for a response that was added later.</summary>
        internal long Arrival { get; set; }

        /// <summary>A sequence number, which is higher for a response that was read from more recently.</summary>
        internal long LastProgress { get; private set; }

        public void Dispose()
        {
            lock (budget._gate)
            {
                if (budget._bodies.TryGetValue(body, out List<Reader>? readers) && readers.Remove(this) && readers.Count == 0)
                {
                    budget.Remove(body);
                }
            }
        }

        internal void RecordProgress() => LastProgress = Interlocked.Increment(ref budget._progress);

        internal void Abort()
        {
            try
            {
                abort.Cancel();
            }
            catch (ObjectDisposedException)
            {
                // The response completed concurrently.
            }
        }
    }
}
