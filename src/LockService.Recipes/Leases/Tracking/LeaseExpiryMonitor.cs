using LockService.Recipes.Leases.Model;
using LockService.Store;
using LockService.Store.Background;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Tracking;

/// <summary>
/// Expires leases without synchronized clocks. When this instance has seen a lease's znode unchanged for one TTL on its own monotonic
/// clock, it ends the lease with a write that is conditional on that version. Any number of instances may therefore track the same lease.
/// </summary>
/// <remarks>
/// <list type="number">
/// <item>Code that grants, renews or reads a lease reports it with <see cref="LeaseExpiryTable.TrackVersion"/>.</item>
/// <item>One TTL later the znode is read again, in a batch. A new version is a renewal through another instance and restarts the
/// TTL.</item>
/// <item>Otherwise the lease joins a backlog, from which a bounded number of leases at a time is ended. A renewal that commits first
/// wins.</item>
/// </list>
/// <para>
/// When a large client dies, its leases expire together and the backlog takes seconds to drain. Leases that a client is waiting for
/// (<see cref="LeaseExpiryTable.Prioritize"/>) have their own batches in step 2 and their own workers in step 3, so the backlog does not
/// delay them.
/// </para>
/// <para>
/// Threading: one timer starts the reads. Reads and writes complete on the thread pool and share state only through the table.
/// </para>
/// </remarks>
internal sealed class LeaseExpiryMonitor : IAsyncDisposable
{
    /// <summary>
    /// The maximum number of znodes per read. The table keeps several schedules, which are sets of leases ordered by due time. Each
    /// schedule gets one read per tick of 25 ms, so it can check 40,000 leases a second.
    /// </summary>
    private const int MaxBatchSize = 1_000;

    /// <summary>
    /// The maximum number of expiries in flight, for the prioritized leases and for each backlog. That many expiries fill about two
    /// transactions, which limits how long a client's renewal waits behind a burst of expiries.
    /// </summary>
    private const int MaxConcurrentExpiries = 100;

    private const string WorkName = "expiring leases";

    /// <summary>The minimum interval between timer callbacks. A lease can end this much after its TTL.</summary>
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(25);

    private static readonly TimeSpan s_retryDelay = TimeSpan.FromMilliseconds(250);

    private readonly LeaseExpiryTable _table;
    private readonly Dictionary<ExpiryCategory, IExpiryHandler> _handlers;
    private readonly ZnodeStore _store;
    private readonly ExpiryReminders _reminders;
    private readonly BackgroundWork _background;
    private readonly Alarm _alarm;
    private readonly FairWorkQueue<TrackedLease> _prioritized;
    private readonly Dictionary<ExpiryCategory, FairWorkQueue<TrackedLease>> _backlogs;

    public LeaseExpiryMonitor(
        LeaseExpiryTable table,
        IEnumerable<IExpiryHandler> handlers,
        ZnodeStore store,
        ExpiryReminders reminders,
        BackgroundWork background
    )
    {
        _table = table;
        _handlers = handlers.ToDictionary(handler => handler.Category);
        _store = store;
        _reminders = reminders;
        _background = background;
        _prioritized = new FairWorkQueue<TrackedLease>(background, WorkName, MaxConcurrentExpiries, ExpireAsync);
        _backlogs = _handlers.Keys.ToDictionary(
            category => category,
            _ => new FairWorkQueue<TrackedLease>(background, WorkName, MaxConcurrentExpiries, ExpireFromBacklogAsync)
        );
        _alarm = new Alarm(background, WorkName, s_tick, OnTick);
    }

    /// <summary>Must be called before the first lease is added to the table.</summary>
    internal void Start()
    {
        _table.Scheduled += _alarm.SetFor;
        _table.TakenFromBacklog += ExpireAheadOfBacklog;
    }

    /// <summary>Updates a tracked lease from a read of its znode, which is null if the znode no longer exists.</summary>
    internal void Refresh(TrackedLease lease, NodeData? node)
    {
        if (node is not null && TtlOf(lease, node) is { } ttl)
        {
            _table.TrackVersion(lease.Path, node.Stat.Version, ttl, lease.Category, writtenAtMs: node.Stat.ModifiedAt);
        }
        else
        {
            _table.Forget(lease.Path);
        }
    }

    public ValueTask DisposeAsync() => _alarm.DisposeAsync();

    /// <summary>Ends an expired lease at once, instead of leaving it to wait in the backlog of expired leases.</summary>
    private void ExpireAheadOfBacklog(TrackedLease lease) => _prioritized.Enqueue(LeaseResource.ParentOf(lease.Path), lease);

    private TimeSpan? TtlOf(TrackedLease lease, NodeData node) =>
        node.Stat.Version == lease.Version ? lease.Ttl : _handlers[lease.Category].ReadTtl(node);

    /// <returns>The time of the next tick; null if no lease is scheduled.</returns>
    private long? OnTick(long now)
    {
        if (_store.IsReady)
        {
            foreach (List<TrackedLease> batch in _table.TakeDue(now, MaxBatchSize))
            {
                _background.Start(WorkName, () => ProcessDueLeasesAsync(batch));
            }
        }

        return _table.NextDue;
    }

    /// <summary>
    /// Reads the znodes of leases that are due, and expires or reschedules each lease according to the result (step 2 in the class
    /// remarks).
    /// </summary>
    private async Task ProcessDueLeasesAsync(List<TrackedLease> leases)
    {
        ReadBatchResult read;
        try
        {
            var batch = new ReadBatch();
            foreach (TrackedLease lease in leases)
            {
                batch.GetData(lease.Path);
            }

            read = await _store.InSessionAsync(
                (session, token) => session.Direct.ReadAsync(batch, Freshness.Session, token),
                _alarm.Stopping
            );
        }
        catch (Exception e)
        {
            RetryLater(leases, e);
            return;
        }

        for (int i = 0; i < leases.Count; i++)
        {
            try
            {
                if (read.Error(i) is not (ErrorCode.Ok or ErrorCode.NoNode))
                {
                    // Leave out the path, because the name of a lease's znode is not logged.
                    throw new RequestRejectedException(read.Error(i), path: null);
                }

                OnRead(leases[i], read.Data(i));
            }
            catch (Exception e)
            {
                RetryLater([leases[i]], e);
            }
        }
    }

    private void OnRead(TrackedLease lease, NodeData? node)
    {
        if (node is null || TtlOf(lease, node) is not { } ttl)
        {
            _table.Forget(lease.Path);
            return;
        }

        switch (_table.RecordRead(lease, node, ttl))
        {
            case ReadVerdict.ExpireFirst:
                ExpireAheadOfBacklog(lease);
                break;
            case ReadVerdict.ExpireInTurn:
                _backlogs[lease.Category].Enqueue(LeaseResource.ParentOf(lease.Path), lease);
                break;
            case ReadVerdict.Remind:
                _background.Start("sending an expiry reminder", () => _reminders.SendAsync(lease.Path));
                _table.Reschedule(lease, TimeSpan.Zero);
                break;
            default:
                _table.Reschedule(lease, TimeSpan.Zero);
                break;
        }
    }

    private Task ExpireFromBacklogAsync(TrackedLease lease)
    {
        if (!_table.TryClaimFromBacklog(lease))
        {
            return Task.CompletedTask;
        }

        return ExpireAsync(lease);
    }

    /// <summary>Ends a lease whose znode was unchanged for a whole TTL, unless it is renewed first (step 3 in the class remarks).</summary>
    private async Task ExpireAsync(TrackedLease lease)
    {
        try
        {
            // Do not expire a lease during an outage, because its holder may be unable to renew. The end of the outage extends the
            // lease's countdown.
            if (_store.IsReady && !_alarm.Stopping.IsCancellationRequested && _table.ConfirmExpired(lease) is { } node)
            {
                await _handlers[lease.Category].ExpireAsync(_store.Session, lease.Path, node, _alarm.Stopping);
            }

            // If the write ended the lease, the table has already forgotten it and this call does nothing. Otherwise the next read shows
            // whether the lease was renewed or was ended by another instance.
            _table.Reschedule(lease, TimeSpan.Zero);
        }
        catch (UnreadableDataException)
        {
            // Retries cannot help. The sweep logs the unreadable resource, and finds the lease again once the resource is readable.
            _table.Forget(lease.Path);
        }
        catch (Exception e)
        {
            RetryLater([lease], e);
        }
    }

    /// <summary>Handles every exception, even one caused by a bug, because a lease that is not rescheduled would never expire.</summary>
    private void RetryLater(List<TrackedLease> leases, Exception failure)
    {
        _background.Report(WorkName, failure, delaysClients: !_alarm.Stopping.IsCancellationRequested);
        if (!_alarm.Stopping.IsCancellationRequested)
        {
            foreach (TrackedLease lease in leases)
            {
                _table.Reschedule(lease, s_retryDelay);
            }
        }
    }
}
