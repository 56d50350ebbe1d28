using LockService.ZooKeeper;

namespace LockService.Store.Commit;

/// <summary>Bounds the memory that this instance's transactions occupy in ZooKeeper's commit log cache. Thread-safe.</summary>
/// <remarks>
/// Every server keeps its last 500 transactions in memory, in several copies, to catch up lagging followers. Large writes can therefore
/// exhaust the heap even if their data is deleted at once. Before the allowance is exceeded, this class pushes the large transactions out
/// of the cache by sending 500 tiny transactions. A workload of small writes never triggers that.
/// </remarks>
/// <param name="allowance">Returns the number of bytes that the cached transactions may occupy.</param>
internal sealed class CommitLogCacheLimiter(Func<long> allowance)
{
    /// <summary>The default and minimum of <c>zookeeper.commitLogCount</c>.</summary>
    private const int CommitLogCount = 500;

    private readonly Lock _gate = new();
    private readonly Queue<(long Zxid, long Bytes)> _committed = new();

    /// <summary>
    /// The bytes that each pipeline has sent since its last known commit, by sequence znode. ZooKeeper caches failed transactions too, but
    /// we do not learn their zxids. So <see cref="RecordCommit"/> records all these bytes under the zxid of that pipeline's next commit.
    /// Another pipeline's commit would not do, because it may precede them.
    /// </summary>
    private readonly Dictionary<string, long> _bytesSinceCommit = [];
    private long _bytes;
    private Task _eviction = Task.CompletedTask;

    /// <summary>
    /// Counts a transaction that is about to be sent. If it would exceed the allowance, this may first push the earlier transactions out of
    /// the servers' caches by sending 500 tiny ones.
    /// </summary>
    /// <param name="path">The pipeline's sequence znode, which the evicting transactions check.</param>
    /// <param name="bytes">The size of the transaction.</param>
    /// <exception cref="ZooKeeperException">ZooKeeper did not respond.</exception>
    internal async Task ReserveAsync(ZooKeeperClient client, string path, int bytes, CancellationToken cancellationToken)
    {
        while (true)
        {
            long limit = allowance();
            Task eviction;
            lock (_gate)
            {
                if (_eviction.IsCompleted && (_bytes + bytes <= limit || _bytes <= limit / 4))
                {
                    _bytesSinceCommit[path] = _bytesSinceCommit.GetValueOrDefault(path) + bytes;
                    _bytes += bytes;
                    return;
                }

                if (_eviction.IsCompleted)
                {
                    _eviction = EvictAsync(client, path, cancellationToken);
                }

                eviction = _eviction;
            }

            await eviction;
        }
    }

    /// <summary>Records a pipeline's commit, and stops counting the transactions that have left the cache.</summary>
    internal void RecordCommit(string path, long zxid)
    {
        lock (_gate)
        {
            _bytesSinceCommit.Remove(path, out long bytes);
            _committed.Enqueue((zxid, bytes));
            while (IsEvicted(_committed.Peek().Zxid, zxid))
            {
                long evictedBytes = _committed.Dequeue().Bytes;
                _bytes -= evictedBytes;
            }
        }
    }

    private async Task EvictAsync(ZooKeeperClient client, string path, CancellationToken cancellationToken)
    {
        Transaction small = new Transaction().Check(path, -1);
        await Task.WhenAll(Enumerable.Range(0, CommitLogCount).Select(_ => client.CommitAsync(small, cancellationToken)));
        lock (_gate)
        {
            _committed.Clear();
            _bytesSinceCommit.Clear();
            _bytes = 0;
        }
    }

    /// <summary>
    /// Whether at least 500 transactions have followed <paramref name="zxid"/>, so that it has left the cache. A zxid's high 32 bits are
    /// the leader's epoch, and its low 32 bits count the transactions in that epoch. If the epoch has changed, only the transactions of the
    /// new epoch can be counted. Pipelines report their commits in any order, so <paramref name="last"/> can be the older one.
    /// </summary>
    private static bool IsEvicted(long zxid, long last) =>
        last > zxid && (zxid >> 32 == last >> 32 ? last - zxid : last & uint.MaxValue) >= CommitLogCount;
}
