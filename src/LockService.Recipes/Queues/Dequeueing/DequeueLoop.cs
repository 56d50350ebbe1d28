using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Queues.Transitions;
using LockService.Store;
using LockService.Store.Background;
using LockService.Store.Batching.Writes;
using LockService.Store.Commit;
using LockService.Store.Reads;
using LockService.Store.Requests;
using LockService.Store.Turns;

namespace LockService.Recipes.Queues.Dequeueing;

/// <summary>Serves this instance's dequeues on one queue, in arrival order.</summary>
/// <remarks>
/// <para>
/// If each request dequeued on its own, all of them would race for the oldest message. Instead, one loop takes messages for all waiting
/// requests from the <see cref="ReadyWindow"/> (the cache of ready messages) and leases them in one write. If another instance was faster,
/// the write conflicts and the window is read again. After repeated conflicts, the instances take turns (<see cref="TurnTaking"/>).
/// </para>
/// <para>
/// A message that was ready before a request arrived must not be passed over because the window lacks it. So the write either checks that
/// no message can have overtaken the window (<see cref="ReadyWindow.AddOrderChecks"/>), which costs no round trip, or follows a synced read
/// that began after the request arrived. Checks alone would starve the consumers of a queue with many priority messages or returns.
/// </para>
/// <para>The loop reads in these cases, and otherwise leases straight from the window:</para>
/// <list type="number">
/// <item>
/// The window is less fresh than the requests need (<see cref="WindowFreshness"/>), or has been reset. It is <em>refreshed</em>.
/// </item>
/// <item>The window has run out of messages, but the queue has more. The next segment is <em>loaded</em>.</item>
/// <item>A write conflicted, or the loop has waited for a turn. The cached messages are <em>reloaded</em>, or the window is reset.</item>
/// <item>A quota rejected a write. The loop reads which quota the queue is entitled to.</item>
/// </list>
/// <para>The window is reset after a failed write that a reload cannot fix, and about every 30 s.</para>
/// <para>
/// Before its write, the loop may wait for a turn and for a place (<see cref="LeasingLimiter"/>). It never holds one while it waits for the
/// other, because all queues share the places, and other instances wait for the turn.
/// </para>
/// <para>
/// Threading: the loop runs while there are requests, and owns the window. Other threads add requests, and post updates to
/// the inbox. Invariant: a request gets an empty result only after a linearizable read that began after it arrived. The loop cannot
/// spin forever: every iteration completes a request, loads a segment, waits, or repeats a failed write, and before that it fails the
/// requests that are past their deadline.
/// </para>
/// </remarks>
internal sealed class DequeueLoop(
    QueueTailCache tailCache,
    QueueInbox inbox,
    ReadyWindow window,
    MessageLeaser leaser,
    LeasingLimiter limiter,
    QueueStore store,
    TurnTaking turns,
    BackgroundWork background,
    TimeProvider clock
)
{
    private const string WorkName = "serving dequeues";

    /// <summary>
    /// The number of consecutive failed writes after which the loop backs off. If taking turns has not helped by then, the cause is
    /// probably not a competing consumer.
    /// </summary>
    private const int ConflictsBeforeBackoff = 8;

    /// <summary>How often waiting requests read the queue without a watch event, in case an event is late.</summary>
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromSeconds(1);

    /// <summary>How long the loop reads before each write after an order check has failed, because it would probably fail again.</summary>
    private static readonly TimeSpan s_readFirstTime = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How often the window is read again from scratch. No write fails on a message that the window lacks, so without this a wrong cache
    /// could hide a message for good. To delay few deliveries, the loop waits until the window is empty or reaches a new segment.
    /// </summary>
    private static readonly TimeSpan s_maxWindowAge = TimeSpan.FromSeconds(30);

    /// <summary>How long after a conflict or a turn the loop assumes that another instance leases messages while it waits for a place.</summary>
    private static readonly TimeSpan s_contendedTime = TimeSpan.FromSeconds(30);

    private readonly DequeueRequests _pending = new(clock);
    private QueueWatcher? _watcher;
    private bool _mustRefresh;
    private Deadline _windowValidUntil = Deadline.After(s_maxWindowAge, clock);

    /// <summary>The timestamp of the last failed order check; null if none has failed.</summary>
    private long? _overtakenAt;

    /// <summary>The timestamp of the last conflict or turn; null if there was none.</summary>
    private long? _contendedAt;

    /// <summary>
    /// Whether the last write left ready messages. If it left none, the loop waits for a turn only once it has found a message. Otherwise
    /// the idle consumers of two instances would request turns to read an empty queue, each because it sees the turns of the other.
    /// </summary>
    private bool _mayHaveMore;

    /// <summary>How fresh the window is for the requests that <see cref="TakeAsync"/> is serving.</summary>
    private WindowFreshness _freshness;

    /// <summary>What the loop has read since the requests arrived. Each level includes the ones before it.</summary>
    private enum WindowFreshness
    {
        /// <summary>Nothing. That is enough while the watcher reports changes, because the write has order checks.</summary>
        Cached,

        /// <summary>
        /// The znodes that change with every enqueue (the tail) and with every returned message. Needed if the queue was not being watched,
        /// or a watch event may be late.
        /// </summary>
        Refreshed,

        /// <summary>The same, after a sync. Needed for an empty result, and instead of order checks while those keep failing.</summary>
        Synced,
    }

    /// <summary>Whether no dequeue request is pending.</summary>
    internal bool IsIdle => _pending.IsIdle;

    /// <summary>The window's <see cref="ReadyWindow.IsAmongRetries"/> after the loop's last round. Other threads may read it.</summary>
    internal bool IsAmongRetries { get; private set; }

    /// <summary>Adds a request, and starts the loop if it is not running.</summary>
    internal void Add(PendingDequeue request)
    {
        bool mustStart = _pending.Add(request);
        inbox.Signal();
        if (!mustStart)
        {
            return;
        }

        _watcher ??= new QueueWatcher(tailCache, inbox, store, background, clock, _pending.IsWanted);

        // Start returns true if the queue was not being watched. Changes by other instances may then have been missed, so the loop must
        // re-read the queue.
        if (_watcher.Start())
        {
            _mustRefresh = true;
        }

        background.Start(WorkName, RunAsync);
    }

    /// <summary>Makes the loop check its requests, because this instance has begun to drain.</summary>
    internal void Wake() => inbox.Signal();

    /// <inheritdoc cref="DequeueRequests.OnDeadline"/>
    internal void OnDeadline(PendingDequeue request) => _pending.OnDeadline(request);

    private async Task RunAsync()
    {
        while (PendingRequests(out Task signal) is { Count: > 0 } requests)
        {
            try
            {
                await ServeAsync(requests, signal);
            }
            catch (Exception e)
            {
                background.ReportIfBug(WorkName, e);
                _pending.EndBacklog();
                window.Reset();
                requests.FailAll(e);
            }
        }
    }

    /// <summary>Returns the pending requests. If there are none, marks the loop as stopped.</summary>
    /// <param name="signal">Completes at the next new request or change of the queue.</param>
    private List<PendingDequeue> PendingRequests(out Task signal)
    {
        // Take the signal first, so that a request is either in the list or completes the signal.
        signal = inbox.NextSignalAsync();
        IsAmongRetries = window.IsAmongRetries;
        return _pending.NextRound();
    }

    /// <summary>
    /// Leases the ready messages, or waits until there may be some. Clients that have stopped responding are skipped, because a message
    /// sent to one would use up a delivery attempt without being processed.
    /// </summary>
    private async Task ServeAsync(List<PendingDequeue> requests, Task signal)
    {
        foreach (PendingDequeue request in requests.Where(request => request.IsSuspected))
        {
            request.Context.ReleaseWorkSlot();
        }

        requests.RemoveAll(request => request.IsSuspected);

        if (requests.Count == 0)
        {
            await signal.WaitAsync(s_pollInterval, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return;
        }

        WindowFreshness needed = _mustRefresh ? WindowFreshness.Refreshed : WindowFreshness.Cached;
        _mustRefresh = false;
        if (await TakeAsync(requests, needed))
        {
            return;
        }

        requests.RemoveAll(request => request.IsCompleted);
        long now = clock.GetTimestamp();
        if (requests.FindAll(request => request.WaitsUntil <= now) is { Count: > 0 } late)
        {
            // These requests have timed out, but the window may be stale. An empty result must not pass over a message that has been
            // ready since they arrived, so first confirm with a synced read that no message is left for them.
            if (await TakeAsync(requests, WindowFreshness.Synced))
            {
                return;
            }

            foreach (PendingDequeue request in late)
            {
                request.TrySetResult([]);
            }
        }

        foreach (PendingDequeue request in requests.FindAll(request => request.Draining.IsCancellationRequested))
        {
            request.Drain();
        }

        requests.RemoveAll(request => request.IsCompleted);

        if (requests.Count > 0)
        {
            foreach (PendingDequeue request in requests)
            {
                request.StartToWait();
            }

            await WaitAsync(requests, signal);
        }
    }

    /// <summary>Finds the first ready messages, assigns them to the requests and leases them. Starts again after a failed write.</summary>
    /// <returns>False if no ready message is left for the requests that are still pending.</returns>
    private async Task<bool> TakeAsync(List<PendingDequeue> requests, WindowFreshness needed)
    {
        _freshness = WindowFreshness.Cached;
        QuotaClass quotaClass = QuotaClass.Backlog;
        bool isFull = false;
        int conflicts = 0;
        window.CatchUp();

        // Dequeues do not conflict with enqueues, whose turns have the pointer's path as their key. The suffix makes a separate key.
        using Turn turn = turns.Begin(tailCache.Pointer + ResourceName.Reserved);
        if (!_mayHaveMore && turn.IsNeeded)
        {
            if (await TakeReadyAsync(requests, needed, retriesFirst: false) is not (_, List<ReadyMessage> found))
            {
                _pending.EndBacklog();
                return requests.Count == 0;
            }

            window.PutBack(found);
        }

        await WaitForTurnAsync(turn, requests, needed);
        while (await LeaseNextAsync(requests, needed, turn, quotaClass, isFull) is (VersionedTail tail, LeasingResult result))
        {
            if (result == LeasingResult.Leased)
            {
                List<PendingDequeue> unserved = requests.FindAll(request => !request.IsCompleted);
                if (_mayHaveMore && unserved.Count > 0)
                {
                    _pending.BeginBacklog(unserved);
                }
                else
                {
                    _pending.EndBacklog();
                }

                return _mayHaveMore;
            }

            if (result != LeasingResult.OverLimit)
            {
                conflicts++;
                await RecoverAsync(result, conflicts, turn);
                await WaitForTurnAsync(turn, requests, needed);
            }
            else if (!isFull)
            {
                // The queue may be entitled to a higher quota. A rejection must not rest on cached messages, so read them again too.
                QuotaClass entitled = await store.ReadAsync(tail.Tree, leaser.ClassifyAsync);
                isFull = entitled == quotaClass;
                quotaClass = entitled;
                window.Reset();
            }

            _pending.Prune(requests);
        }

        _mayHaveMore = false;
        _pending.EndBacklog();
        return requests.Count == 0;
    }

    /// <summary>Makes one attempt: takes the first ready messages, gets a place for them, and sends the write.</summary>
    /// <returns>Null if no request is pending, or no message is ready.</returns>
    private async Task<(VersionedTail, LeasingResult)?> LeaseNextAsync(
        List<PendingDequeue> requests,
        WindowFreshness needed,
        Turn turn,
        QuotaClass quotaClass,
        bool isFull
    )
    {
        LimiterSlot? place = null;
        try
        {
            while (await TakeReadyAsync(requests, needed, retriesFirst: isFull) is (VersionedTail tail, List<ReadyMessage> ready))
            {
                // A redelivery needs no capacity, and may be the only way to free some. So in a full store, redeliveries go first,
                // and do not share a write with first deliveries.
                int redeliveries = isFull ? ready.FindIndex(message => message.Delivery is null) : 0;
                List<ReadyMessage> offered = redeliveries > 0 ? ready[..redeliveries] : ready;
                (List<TakenMessage> taken, LeasingCost cost) = leaser.Assign(
                    tail,
                    offered,
                    requests,
                    place?.Weight ?? LeasingLimiter.Capacity
                );
                place ??= limiter.RequestPlace(requests[0].Context.Client, cost);
                if (!place.IsHeld)
                {
                    window.PutBack(ready);
                    turn.End();
                    await WaitForPlaceAsync(place, requests, needed);
                    continue;
                }

                if (!taken.TrueForAll(message => message.Request.TryBeginLeasing()))
                {
                    EndLeasing(taken);
                    window.PutBack(ready);
                    continue;
                }

                // One write leases all assigned messages. If it commits, their requests are completed.
                Action<AtomicWrite>? addOrderChecks = _freshness == WindowFreshness.Synced ? null : window.AddOrderChecks;
                LeasingResult result = await leaser.TryLeaseAsync(tail, taken, quotaClass, rejectsOverLimit: isFull, turn, addOrderChecks);
                EndLeasing(taken);
                window.PutBack(ready.Skip(result == LeasingResult.Leased ? taken.Count : 0));
                if (result == LeasingResult.Leased)
                {
                    turn.OnCommitted();
                    foreach (TakenMessage message in taken)
                    {
                        window.OnLeased(message.Ready);
                    }

                    _mayHaveMore = ready.Count == CountWanted(requests) || taken.Count < ready.Count;
                }

                return (tail, result);
            }

            return null;
        }
        finally
        {
            place?.Dispose();
        }
    }

    private static void EndLeasing(List<TakenMessage> taken)
    {
        foreach (TakenMessage message in taken)
        {
            message.Request.EndLeasing();
        }
    }

    private static int CountWanted(List<PendingDequeue> requests) =>
        Math.Min(LeasingLimiter.MaxMessagesOfWrite, requests.Sum(request => request.Max));

    /// <summary>Waits once per write, not per read: a load can outlast a turn, so two instances would never write (a livelock).</summary>
    private async Task WaitForTurnAsync(Turn turn, List<PendingDequeue> requests, WindowFreshness needed)
    {
        if (await turn.WaitAsync(store.Znodes.NewDeadline()))
        {
            _contendedAt = clock.GetTimestamp();
            await CatchUpAfterWaitAsync(requests, needed);
        }
    }

    /// <summary>The write that follows has no turn. Waiting for one would mean giving up the place, and could repeat for ever.</summary>
    private async Task WaitForPlaceAsync(LimiterSlot place, List<PendingDequeue> requests, WindowFreshness needed)
    {
        _pending.BeginBacklog(requests);
        await place.WaitAsync(CancellationToken.None);
        await CatchUpAfterWaitAsync(requests, needed);
    }

    /// <summary>Collects the pending requests again, and reloads the messages if another instance has probably leased them.</summary>
    private async Task CatchUpAfterWaitAsync(List<PendingDequeue> requests, WindowFreshness needed)
    {
        _pending.Refill(requests);

        // The reads so far began before the later requests arrived.
        _freshness = WindowFreshness.Cached;
        window.CatchUp();
        if (requests.Count == 0 || !IsWithin(s_contendedTime, _contendedAt))
        {
            return;
        }

        // A synced attempt must refresh instead of reloading: it could miss a returned message, and report a queue as empty that never was.
        bool isReloaded = needed != WindowFreshness.Synced && await store.Znodes.InSessionAsync(window.ReloadAsync);
        if (!isReloaded)
        {
            window.ResetAfterTurn();
        }
    }

    private bool IsWithin(TimeSpan time, long? timestamp) => timestamp is { } since && clock.GetElapsedTime(since) < time;

    /// <summary>Takes the first ready messages out of the window, reading as much of the queue as that needs.</summary>
    /// <returns>Null if no request is pending, or the queue is empty, missing or paused. The watcher then reports any change.</returns>
    private async Task<(VersionedTail, List<ReadyMessage>)?> TakeReadyAsync(
        List<PendingDequeue> requests,
        WindowFreshness needed,
        bool retriesFirst
    )
    {
        while (requests.Count > 0)
        {
            bool exists = await RefreshIfNeededAsync(needed);
            if (!exists)
            {
                return null;
            }

            VersionedTail? tail = CurrentTail();
            if (tail is { Record.IsPaused: true })
            {
                return null;
            }

            if (tail is null)
            {
                _pending.Prune(requests);
                continue;
            }

            await leaser.PrepareAsync(tail);
            List<ReadyMessage>? ready = await LoadAndTakeAsync(requests, retriesFirst);
            if (ready is not null)
            {
                bool checksWouldFail = IsWithin(s_readFirstTime, _overtakenAt);
                if (ready.Count == 0 || _freshness == WindowFreshness.Synced || !checksWouldFail)
                {
                    return ready.Count > 0 ? (tail, ready) : null;
                }

                window.PutBack(ready);
                needed = WindowFreshness.Synced;
            }

            _pending.Prune(requests);
        }

        return null;
    }

    /// <summary>Case 1: refreshes a window that is not fresh enough or was reset. Returns false if the queue does not exist.</summary>
    private async Task<bool> RefreshIfNeededAsync(WindowFreshness needed)
    {
        bool isReset = CurrentTail() is null;
        if (!isReset && _freshness >= needed)
        {
            return true;
        }

        _freshness = isReset ? WindowFreshness.Synced : needed;
        Freshness freshness = _freshness == WindowFreshness.Synced ? Freshness.Latest : Freshness.Session;
        return await store.Znodes.InSessionAsync((session, token) => window.RefreshAsync(session, freshness, token));
    }

    /// <summary>Case 2: loads segments until the window has the messages that the requests want, and takes them.</summary>
    /// <returns>Null if the window was reset meanwhile.</returns>
    private async Task<List<ReadyMessage>?> LoadAndTakeAsync(List<PendingDequeue> requests, bool retriesFirst)
    {
        while (true)
        {
            // If a request was cancelled during a read, a write that included it would be withdrawn.
            requests.RemoveAll(request => request.IsCompleted);
            List<ReadyMessage> ready = window.Take(CountWanted(requests), retriesFirst, out WindowGap? toLoad);
            if (window.Tail is null)
            {
                return null;
            }

            if (toLoad is not { } gap)
            {
                bool isReset = ResetIfOld(ready);
                return isReset ? null : ready;
            }

            // Put the messages back before loading the next segment, because a load treats every message outside the window as new.
            window.PutBack(ready);
            if (!await store.Znodes.InSessionAsync((session, token) => window.LoadAsync(session, gap, token)))
            {
                return null;
            }
        }
    }

    /// <summary>Applies <see cref="s_maxWindowAge"/>, and returns whether the window was reset.</summary>
    private bool ResetIfOld(List<ReadyMessage> ready)
    {
        bool isCheap = ready.Count == 0 || ready.Exists(message => message.Name.Number % SegmentName.Size == 0);
        if (!isCheap || !_windowValidUntil.HasPassed(clock))
        {
            return false;
        }

        window.Reset();
        _windowValidUntil = Deadline.After(s_maxWindowAge, clock);
        return true;
    }

    /// <summary>Case 3: prepares the window for the next attempt after a failed write.</summary>
    private async Task RecoverAsync(LeasingResult result, int conflicts, Turn turn)
    {
        if (result == LeasingResult.Conflict)
        {
            _contendedAt = clock.GetTimestamp();
        }

        switch (result)
        {
            case LeasingResult.Overtaken:
                _overtakenAt = clock.GetTimestamp();
                break;
            case LeasingResult.Conflict when conflicts == 1 && _freshness != WindowFreshness.Synced:
                // Another instance has probably leased the messages, so read only the messages again. Any other cause fails the next write
                // too. A synced attempt must refresh instead: it could miss a returned message and report a queue as empty that never was.
                turn.OnConflict();
                window.CatchUp();
                await store.Znodes.InSessionAsync(window.ReloadAsync);
                break;
            case LeasingResult.Conflict:
                turn.OnConflict();
                window.Reset();
                break;
            case LeasingResult.Failed:
                _pending.EndBacklog();
                window.Reset();
                break;
        }

        if (conflicts >= ConflictsBeforeBackoff)
        {
            await ConflictBackoff.WaitAsync(clock);
        }
    }

    /// <summary>
    /// The queue's latest known tail; null if the window has not been loaded since its last reset, or was loaded for a queue that has since
    /// been deleted.
    /// </summary>
    private VersionedTail? CurrentTail() =>
        tailCache.Tail is { } tail && tail.Tree.Incarnation == window.Tail?.Tree.Incarnation ? tail : null;

    /// <summary>Waits for a signal, the first request's timeout, or the poll interval.</summary>
    private async Task WaitAsync(List<PendingDequeue> requests, Task signal)
    {
        TimeSpan left = new Deadline(requests.Min(request => request.WaitsUntil)).Remaining(clock);
        TimeSpan pause = left < s_pollInterval ? left : s_pollInterval;
        if (pause > TimeSpan.Zero)
        {
            await signal.WaitAsync(pause, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!signal.IsCompleted)
            {
                _mustRefresh = true;
            }
        }
    }
}
