using System.Collections.Concurrent;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Queues.Transitions;
using LockService.Store;
using LockService.Store.Background;
using LockService.Store.Instances;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Expiry;

/// <summary>
/// Makes delayed messages ready when their delays elapse. Unlike a lease, a delay is not extended by an outage. If the instance that
/// started a delay dies, another instance computes the remaining time from the due time on the <see cref="SharedClock"/>.
/// </summary>
/// <remarks>
/// This class is not notified when a delayed message is deleted or changed, so obsolete timers accumulate. To bound its memory, it re-reads
/// all tracked znodes whenever the number of timers has doubled, and drops the timers whose znodes have changed. That costs two reads per
/// delay on average. Thread-safe.
/// </remarks>
internal sealed class DelayTimers : IAsyncDisposable
{
    /// <summary>The minimum interval between checks for elapsed delays.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(25);

    private static readonly TimeSpan s_retryPause = TimeSpan.FromMilliseconds(500);

    /// <summary>The maximum number of elapsed delays processed at once, so that a burst of them does not hold up client writes.</summary>
    private const int MaxConcurrentEnds = 100;

    /// <summary>The minimum number of timers at which obsolete timers are pruned.</summary>
    private const int MinTimersToPrune = 1_000;

    /// <summary>The number of znodes to read in one request.</summary>
    private const int ReadAtOnce = 200;

    private const string WorkName = "making delayed messages ready";
    private const string PruningName = "pruning delay timers";

    private readonly QueueStore _store;
    private readonly TransitionWriter _writer;
    private readonly TtlTimers _ttls;
    private readonly SharedClock _sharedClock;
    private readonly TimeProvider _clock;
    private readonly BackgroundWork _background;
    private readonly Lock _gate = new();
    private readonly PriorityQueue<(string Path, int Version), long> _due = new();
    private readonly ConcurrentDictionary<string, int> _timed = new();
    private readonly Alarm _alarm;
    private readonly FairWorkQueue<ElapsedDelay> _elapsed;

    /// <summary>The number of timers that triggers the next pruning; <see cref="int.MaxValue"/> while a pruning is running.</summary>
    private int _pruneAt = MinTimersToPrune;

    public DelayTimers(
        QueueStore store,
        TransitionWriter writer,
        TtlTimers ttls,
        SharedClock sharedClock,
        TimeProvider clock,
        BackgroundWork background
    )
    {
        _store = store;
        _writer = writer;
        _ttls = ttls;
        _sharedClock = sharedClock;
        _clock = clock;
        _background = background;
        _elapsed = new FairWorkQueue<ElapsedDelay>(background, WorkName, MaxConcurrentEnds, delay => EndAsync(delay.Path, delay.Version));
        _alarm = new Alarm(background, WorkName, s_pause, EndDue);
    }

    /// <summary>The number of tracked delays.</summary>
    internal int Count => _timed.Count;

    /// <summary>Starts a timer for the remaining delay of a delivery znode, unless this version of the znode is already tracked.</summary>
    internal void Add(string path, int version, TimeSpan left)
    {
        lock (_gate)
        {
            if (!_timed.TryGetValue(path, out int known) || known != version)
            {
                _timed[path] = version;
                Enqueue(path, version, left);
            }

            if (_due.Count < _pruneAt)
            {
                return;
            }

            _pruneAt = int.MaxValue;
        }

        _background.Start(PruningName, PruneAsync);
    }

    /// <summary>Whether any version of the znode is tracked.</summary>
    internal bool Contains(string path) => _timed.ContainsKey(path);

    public ValueTask DisposeAsync() => _alarm.DisposeAsync();

    /// <returns>The timestamp at which the next delay elapses; null if there is none.</returns>
    private long? EndDue(long now)
    {
        while (TakeDue(now) is { } due)
        {
            // Group the work by parent znode, which is the message's segment. The work queue serves its groups round-robin, so a burst of
            // elapsed delays in one message queue does not hold up other queues.
            _elapsed.Enqueue(due.Path[..due.Path.LastIndexOf('/')], new ElapsedDelay(due.Path, due.Version));
        }

        lock (_gate)
        {
            return _due.TryPeek(out _, out long next) ? next : null;
        }
    }

    private (string Path, int Version)? TakeDue(long now)
    {
        lock (_gate)
        {
            if (_due.TryPeek(out _, out long at) && at <= now)
            {
                return _due.Dequeue();
            }

            return null;
        }
    }

    private async Task EndAsync(string path, int version)
    {
        try
        {
            await _store.Znodes.InSessionAsync((session, token) => TryMakeReadyAsync(session, path, version, token), _alarm.Stopping);
            lock (_gate)
            {
                _timed.TryRemove(new(path, version));
            }
        }
        catch (UnreadableDataException)
        {
            // Retries cannot help. The sweep finds the delay again once the queue is readable.
            _timed.TryRemove(new(path, version));
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            _background.Report(WorkName, e, delaysClients: true);
            lock (_gate)
            {
                Enqueue(path, version, s_retryPause);
            }
        }
    }

    /// <summary>Makes a delayed message ready, if its delivery znode still has the given version.</summary>
    private async Task<bool> TryMakeReadyAsync(StoreSession session, string path, int version, CancellationToken cancellationToken)
    {
        // Sync first, because a short delay can elapse before this session's server has seen the write that started it.
        Task sync = session.Direct.CatchUpAsync(Freshness.Leader, cancellationToken);
        var finding = _store.FindDeliveryAsync(session, path, version, DeliveryState.Delayed, cancellationToken);
        await Task.WhenAll(sync, finding);
        if (await finding is not (VersionedTail tail, VersionedDelivery delayed))
        {
            return false;
        }

        _ttls.Track(tail.Tree, delayed.Name);
        var transition = new DeliveryTransition(delayed, delayed.Record.Restarted(TimeSpan.Zero, now: 0, _sharedClock.WallMs));
        return await _writer.TryCommitAsync(tail.Tree, [transition.OrRemovalIfExpired(_ttls.Now)], cancellationToken);
    }

    private async Task PruneAsync()
    {
        (string Path, int Version)[] delays;
        lock (_gate)
        {
            delays = [.. _due.UnorderedItems.Select(item => item.Element)];
        }

        HashSet<(string Path, int Version)> obsolete = [];
        foreach ((string Path, int Version)[] chunk in delays.Chunk(ReadAtOnce).TakeWhile(_ => !_alarm.Stopping.IsCancellationRequested))
        {
            try
            {
                // Sync first (Freshness.Latest). A lagging server might not have a new znode yet, and the znode's timer would then be dropped
                // as obsolete.
                NodeData?[] nodes = await _store.Znodes.GetDataAsync(
                    Array.ConvertAll(chunk, delay => delay.Path),
                    Freshness.Latest,
                    _alarm.Stopping
                );
                obsolete.UnionWith(chunk.Where((delay, i) => nodes[i]?.Stat.Version != delay.Version));
            }
            catch (Exception e)
            {
                // The timers of this chunk stay.
                _background.Report(PruningName, e);
            }
        }

        Drop(obsolete, delays.Length - obsolete.Count);
    }

    private void Drop(HashSet<(string Path, int Version)> obsolete, int kept)
    {
        lock (_gate)
        {
            ((string, int), long)[] left = [.. _due.UnorderedItems.Where(item => !obsolete.Contains(item.Element))];
            _due.Clear();
            _due.EnqueueRange(left);
            foreach ((string path, int version) in obsolete)
            {
                _timed.TryRemove(new(path, version));
            }

            _pruneAt = Math.Max(MinTimersToPrune, 2 * kept);
        }
    }

    private void Enqueue(string path, int version, TimeSpan left)
    {
        long end = Deadline.After(left, _clock).Timestamp;
        _due.Enqueue((path, version), end);
        _alarm.SetFor(end);
    }

    private sealed record ElapsedDelay(string Path, int Version);
}
