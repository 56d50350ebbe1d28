using LockService.Store;
using LockService.Store.Background;
using LockService.Store.Commit;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Tracking;

/// <summary>Periodically re-reads the tracked leases, to notice what other instances have done with them.</summary>
/// <remarks>
/// Without this, a lease that was released elsewhere would stay in memory for its whole TTL, and a lease that was renewed
/// elsewhere would be counted down only once its old TTL had elapsed. Each lease is read about once a minute, unless this
/// instance has seen it recently or no other instance has committed anything.
/// </remarks>
internal sealed class TrackedLeasePoller : IAsyncDisposable
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(15);

    /// <summary>
    /// A lease is read again once it has not been seen for this long. With a check every 15 s, no lease goes unread for more than a minute.
    /// </summary>
    private static readonly TimeSpan s_unseen = TimeSpan.FromSeconds(45);

    /// <summary>
    /// The number of znodes per read: enough to save round trips, but not so many that the reply delays other replies on the connection.
    /// </summary>
    private const int ReadAtOnce = 500;

    private readonly LeaseExpiryTable _table;
    private readonly LeaseExpiryMonitor _monitor;
    private readonly ZnodeStore _store;
    private readonly PeerCommitMonitor _peers;
    private readonly TimeProvider _clock;
    private readonly BackgroundWork _background;
    private readonly BackgroundLoop _loop = new();
    private PeerCommitState _state;
    private long _quietSince;

    /// <summary>The cutoff of the last refresh, which read every lease that had not been seen since this timestamp.</summary>
    private long _refreshedUntil;

    public TrackedLeasePoller(
        LeaseExpiryTable table,
        LeaseExpiryMonitor monitor,
        ZnodeStore store,
        PeerCommitMonitor peers,
        TimeProvider clock,
        BackgroundWork background
    )
    {
        _table = table;
        _monitor = monitor;
        _store = store;
        _peers = peers;
        _clock = clock;
        _background = background;
    }

    internal void Start() => _loop.RunEvery(_background, "re-reading the tracked leases", s_interval, stop => PollAsync(s_unseen, stop));

    public ValueTask DisposeAsync() => _loop.DisposeAsync();

    /// <summary>Reads the leases that this instance has not seen for the given time.</summary>
    internal async Task PollAsync(TimeSpan unseen, CancellationToken stop)
    {
        PeerCommitState state = await _peers.ReadAsync(stop);
        if (state != _state)
        {
            // Another instance has committed something, so every lease seen before now may be stale.
            (_state, _quietSince) = (state, _clock.GetTimestamp());
        }

        long until = Math.Min(_quietSince, _clock.GetTimestamp() - (long)(unseen.TotalSeconds * _clock.TimestampFrequency));
        if (until <= _refreshedUntil)
        {
            return;
        }

        foreach (TrackedLease[] leases in _table.LastSeenBefore(until).Chunk(ReadAtOnce))
        {
            var batch = new ReadBatch();
            foreach (TrackedLease lease in leases)
            {
                batch.GetData(lease.Path);
            }

            ReadBatchResult read = await _store.InSessionAsync(
                (session, token) => session.Direct.ReadAsync(batch, Freshness.Session, token),
                stop
            );
            for (int i = 0; i < leases.Length; i++)
            {
                // Other errors, such as a missing permission, are handled when the lease is due.
                if (read.Error(i) is ErrorCode.Ok or ErrorCode.NoNode)
                {
                    _monitor.Refresh(leases[i], read.Data(i));
                }
            }
        }

        _refreshedUntil = until;
    }
}
