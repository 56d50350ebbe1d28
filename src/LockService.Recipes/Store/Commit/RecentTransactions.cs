using LockService.ZooKeeper;

namespace LockService.Recipes.Store.Commit;

/// <summary>
/// Bounds what ZooKeeper's servers remember of the lanes that share this. They keep the last 500 transactions in memory, for servers that fall behind, each in several
/// copies, and do so even if all that was created is deleted again. So before there are too many bytes in them, as many small transactions take their
/// places. A busy lane of small ones never needs that.
/// </summary>
/// <param name="allowance">Tells how many bytes they may have together.</param>
internal sealed class RecentTransactions(Func<long> allowance)
{
    /// <summary>The least and the default of <c>zookeeper.commitLogCount</c>.</summary>
    private const int Kept = 500;

    private readonly Lock _gate = new();
    private readonly Queue<(long Zxid, long Bytes)> _committed = new();

    /// <summary>Sent since the last one that is known to be committed. A refused transaction is remembered, too.</summary>
    private long _open;
    private long _bytes;
    private Task _displacing = Task.CompletedTask;

    /// <summary>Is called before a transaction is sent.</summary>
    /// <param name="client">The session.</param>
    /// <param name="path">Any node.</param>
    /// <param name="bytes">Those of the transaction.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="ZooKeeperException">ZooKeeper did not answer.</exception>
    internal async Task MakeRoomAsync(ZooKeeperClient client, string path, int bytes, CancellationToken cancellation)
    {
        while (true)
        {
            long most = allowance();
            Task displacing;
            lock (_gate)
            {
                if (_displacing.IsCompleted && (_bytes + bytes <= most || _bytes <= most / 4))
                {
                    _open += bytes;
                    _bytes += bytes;
                    return;
                }

                displacing = _displacing = _displacing.IsCompleted ? DisplaceAsync(client, path, cancellation) : _displacing;
            }

            await displacing.ConfigureAwait(false);
        }
    }

    /// <summary>A transaction was committed.</summary>
    internal void Committed(long zxid)
    {
        lock (_gate)
        {
            _committed.Enqueue((zxid, _open));
            _open = 0;
            while (IsForgotten(_committed.Peek().Zxid, zxid))
            {
                _bytes -= _committed.Dequeue().Bytes;
            }
        }
    }

    private async Task DisplaceAsync(ZooKeeperClient client, string path, CancellationToken cancellation)
    {
        Transaction small = new Transaction().Check(path, -1);
        await Task.WhenAll(Enumerable.Range(0, Kept).Select(_ => client.CommitAsync(small, cancellation))).ConfigureAwait(false);
        lock (_gate)
        {
            _committed.Clear();
            _open = _bytes = 0;
        }
    }

    /// <summary>Zxids have no gaps, except where a new leader begins a new epoch.</summary>
    private static bool IsForgotten(long zxid, long last) => (zxid >> 32 == last >> 32 ? last - zxid : last & uint.MaxValue) >= Kept;
}
