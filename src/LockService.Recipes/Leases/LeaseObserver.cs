using System.Collections.Concurrent;
using LockService.Recipes.Store;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes.Leases;

/// <summary>
/// Ends leases without synchronized clocks. When this instance has seen a node unchanged for the lease that is written in it, on its own monotonic
/// clock, it ends the lease on condition of that version. Any number of instances may observe one lease.
/// </summary>
/// <remarks>
/// 1. <see cref="TimedLeases.Observe"/> notes version, lease and the present moment, which is later than the write that made the version.
/// 2. When the lease has passed, the node is read again, together with others that are due. Another version: its holder renewed it elsewhere;
/// the time starts anew.
/// 3. The same version: <see cref="ILeaseKind.ExpireAsync"/> on that version, for so many leases in a second. A renewal that came first makes it fail.
/// <para>Lost connection: the examination is repeated. After an outage all times start anew (<see cref="SessionKeeper.OutageEndedAt"/>), since no
/// holder could renew; nothing is examined during the outage. An instance that was paused, or lags behind, only ends leases late.</para>
/// <para>It does not find leases by itself. It is told of them by whatever grants, renews, waits behind them or sweeps.</para>
/// </remarks>
internal sealed class LeaseObserver : TimedLeases, IAsyncDisposable
{
    /// <summary>The shortest time from one look at what is due to the next; adds this much to the overshoot of a lease.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(25);

    /// <summary>How long after a failed examination the next one comes.</summary>
    private static readonly TimeSpan s_retryPause = TimeSpan.FromMilliseconds(250);

    /// <summary>Nodes read at each look, with one request: 40,000 in a second, so that leases that are renewed elsewhere keep none from ending.</summary>
    private const int ReadAtOnce = 1_000;

    private readonly SessionKeeper _sessions;
    private readonly StoreCalls _store;
    private readonly TimeProvider _clock;
    private readonly ILogger _logger;
    private readonly int _endsAtOnce;
    private readonly ConcurrentQueue<(TimedLease Lease, NodeData Node)> _ended = new();
    private readonly Alarm _alarm;
    private int _endsLeft;

    internal LeaseObserver(
        SessionKeeper sessions,
        StoreCalls store,
        SharedClock time,
        CoordinationOptions options,
        TimeProvider clock,
        ILogger<LeaseObserver> logger
    )
        : base(sessions, time, clock)
    {
        _sessions = sessions;
        _store = store;
        _clock = clock;
        _logger = logger;
        _endsAtOnce = (int)Math.Ceiling(options.ExpiriesPerSecond * s_pause.TotalSeconds);
        _alarm = new Alarm(clock, s_pause, ExamineDue, Tell);
    }

    /// <summary>Takes in the node of a lease as it was read; null if it is gone.</summary>
    internal void TakeIn(TimedLease lease, NodeData? node)
    {
        if (node is not null && TtlOf(lease, node) is { } ttl)
        {
            Observe(lease.Path, node.Stat.Version, ttl, lease.Kind);
        }
        else
        {
            Forget(lease.Path);
        }
    }

    public ValueTask DisposeAsync() => _alarm.DisposeAsync();

    protected override void LookAt(long time) => _alarm.SetFor(time);

    /// <summary>Examines what is due, unless ZooKeeper is away, and ends the leases that had to wait for this look.</summary>
    /// <returns>When something is due next; null if nothing is being timed.</returns>
    private long? ExamineDue(long now)
    {
        if (_sessions.Current.Status.State == SessionState.Connected)
        {
            Volatile.Write(ref _endsLeft, _endsAtOnce);
            for (
                int waiting = _ended.Count;
                waiting > 0 && _endsLeft > 0 && _ended.TryDequeue(out (TimedLease Lease, NodeData Node) next);
                waiting--
            )
            {
                End(next.Lease, next.Node);
            }

            if (TakeDue(now, ReadAtOnce) is { Count: > 0 } due)
            {
                _ = ExamineAsync(due);
            }
        }

        return _ended.IsEmpty ? Due : now;
    }

    private async Task ExamineAsync(List<TimedLease> due)
    {
        ReadBatchResult read;
        try
        {
            var batch = new ReadBatch();
            due.ForEach(lease => batch.GetData(lease.Path));
            read = await _store.ReadAsync((client, token) => client.ReadAsync(batch, token), _alarm.Stopping).ConfigureAwait(false);
        }
        catch (Exception e) when (e is ZooKeeperException or CoordinationException or OperationCanceledException)
        {
            ExamineAgain(due, e.Message);
            return;
        }

        for (int i = 0; i < due.Count; i++)
        {
            if (read.Error(i) is var error and not (ErrorCode.Ok or ErrorCode.NoNode))
            {
                ExamineAgain([due[i]], $"ZooKeeper refuses the call: {error}.");
            }
            else if (read.Data(i) is not { } node || TtlOf(due[i], node) is not { } ttl)
            {
                Forget(due[i].Path);
            }
            else if (IsRenewed(due[i], node.Stat.Version, ttl))
            {
                PutBack(due[i], TimeSpan.Zero);
            }
            else
            {
                End(due[i], node);
            }
        }
    }

    /// <summary>The lease in the node, which is only read if it is not the known one; null if there is none any more.</summary>
    private static TimeSpan? TtlOf(TimedLease lease, NodeData node) =>
        node.Stat.Version == lease.Version ? lease.Ttl : lease.Kind.ReadTtl(node);

    /// <summary>
    /// Ends a lease, unless it was renewed since its node was read. If as many as allowed were ended since the last look, the lease waits for the
    /// next look.
    /// </summary>
    private void End(TimedLease lease, NodeData node)
    {
        if (!HasEnded(lease, node.Stat.Version))
        {
            PutBack(lease, TimeSpan.Zero);
        }
        else if (Interlocked.Decrement(ref _endsLeft) >= 0)
        {
            _ = ExpireAsync(lease, node);
        }
        else
        {
            _ended.Enqueue((lease, node));
            _alarm.SetFor(_clock.GetTimestamp());
        }
    }

    private async Task ExpireAsync(TimedLease lease, NodeData node)
    {
        try
        {
            await lease.Kind.ExpireAsync(_sessions.Current, lease.Path, node, _alarm.Stopping).ConfigureAwait(false);
            // The lease is looked at once more, and then found to be gone.
            PutBack(lease, TimeSpan.Zero);
        }
        catch (Exception e)
        {
            // Not even a fault of ours may keep the lease from ending.
            ExamineAgain(
                [lease],
                e is ZooKeeperException or CoordinationException or OperationCanceledException ? e.Message : e.ToString()
            );
        }
    }

    private void ExamineAgain(List<TimedLease> leases, string reason)
    {
        if (!_alarm.Stopping.IsCancellationRequested)
        {
            Tell(reason);
            leases.ForEach(lease => PutBack(lease, s_retryPause));
        }
    }

    private void Tell(string reason) =>
        BackgroundFailure.Tell(_logger, LogLevel.Warning, "A lease that may have ended could not be examined", reason);
}
