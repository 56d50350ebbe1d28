using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Queues.Transitions;
using LockService.Store;
using LockService.Store.Batching.Writes;
using LockService.Store.Commit;
using LockService.Store.Turns;
using LockService.ZooKeeper;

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
/// <para>
/// Threading: the loop runs while there are requests, and owns the window. Other threads add requests, and post updates to
/// the inbox. Invariant: a request gets an empty result only after a linearizable read that began after it arrived. The loop cannot
/// spin forever: every iteration completes a request, loads a segment, waits, or is a retry, and each retry first fails the requests that
/// are past their deadline.
/// </para>
/// </remarks>
internal sealed class DequeueLoop(
    CachedQueue queue,
    QueueInbox inbox,
    ReadyWindow window,
    MessageLeaser leaser,
    QueueStore store,
    TurnTaking turns,
    TimeProvider clock
)
{
    /// <summary>
    /// The maximum number of messages leased in one write. At two operations per message, this leaves space in the commit batch for other
    /// writes.
    /// </summary>
    private const int MaxTaken = 90;

    /// <summary>
    /// The number of consecutive failed writes after which the loop backs off. If taking turns has not helped by then, the cause is
    /// probably not a competing consumer.
    /// </summary>
    private const int ConflictsBeforeBackoff = 8;

    /// <summary>How often waiting requests read the queue without a watch event, in case an event is late.</summary>
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromSeconds(1);

    /// <summary>How long the queue stays watched after the last request arrived.</summary>
    private static readonly TimeSpan s_watchLinger = TimeSpan.FromSeconds(2);

    /// <summary>How long the loop reads before each write after an order check has failed, because it would probably fail again.</summary>
    private static readonly TimeSpan s_readFirstTime = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How often the window is read again from scratch. No write fails on a message that the window lacks, so without this a wrong cache
    /// could hide a message for good. To delay few deliveries, the loop waits until the window is empty or reaches a new segment.
    /// </summary>
    private static readonly TimeSpan s_maxWindowAge = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly List<PendingDequeue> _requests = [];
    private QueueWatcher? _watcher;
    private bool _running;
    private bool _mustRefresh;
    private long _lastWanted;
    private Deadline _windowValidUntil = Deadline.After(s_maxWindowAge, clock);

    /// <summary>The timestamp of the last failed order check; null if none has failed.</summary>
    private long? _overtakenAt;

    /// <summary>
    /// Whether another instance had leased the window's first message when the loop last tried or checked it. That will probably happen
    /// again, so the loop reloads the window before it writes: two round trips, instead of three with a failed write.
    /// </summary>
    private bool _expectsConflict;

    /// <summary>Whether no dequeue request is pending.</summary>
    internal bool IsIdle => !Volatile.Read(ref _running);

    /// <summary>Adds a request, and starts the loop if it is not running.</summary>
    internal void Add(PendingDequeue request)
    {
        lock (_gate)
        {
            _requests.Add(request);
            inbox.Signal();
            _lastWanted = clock.GetTimestamp();
            if (_running)
            {
                return;
            }

            _running = true;
        }

        _watcher ??= new QueueWatcher(queue, inbox, store, clock, IsWanted);

        // Start returns true if the queue was not being watched. Changes by other instances may then have been missed, so the loop must
        // re-read the queue.
        _mustRefresh |= _watcher.Start();
        _ = RunAsync();
    }

    /// <summary>Makes the loop check its requests, because this instance has begun to drain.</summary>
    internal void Wake() => inbox.Signal();

    private bool IsWanted()
    {
        lock (_gate)
        {
            return _running || clock.GetElapsedTime(_lastWanted) < s_watchLinger;
        }
    }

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
                window.Reset();
                requests.FailAll(e);
            }
        }
    }

    /// <summary>Returns the pending requests. If there are none, marks the loop as stopped.</summary>
    /// <param name="signal">Completes at the next new request or change of the queue.</param>
    private List<PendingDequeue> PendingRequests(out Task signal)
    {
        lock (_gate)
        {
            signal = inbox.NextSignalAsync();
            _requests.RemoveAll(request => request.IsCompleted);
            _running = _requests.Count > 0;
            return [.. _requests];
        }
    }

    /// <summary>
    /// Leases the ready messages, or waits until there may be some. Clients that have stopped responding are skipped, because a message
    /// sent to one would use up a delivery attempt without being processed.
    /// </summary>
    private async Task ServeAsync(List<PendingDequeue> requests, Task signal)
    {
        requests.FindAll(request => request.IsSuspected).ForEach(request => request.Slot?.Dispose());
        requests.RemoveAll(request => request.IsSuspected);

        if (requests.Count == 0)
        {
            await signal.WaitAsync(s_pollInterval, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return;
        }

        bool refresh = _mustRefresh;
        _mustRefresh = false;
        if (await TakeAsync(requests, latest: false, refresh: refresh))
        {
            return;
        }

        requests.RemoveAll(request => request.IsCompleted);
        long now = clock.GetTimestamp();
        if (requests.FindAll(request => request.WaitsUntil <= now) is { Count: > 0 } late)
        {
            // These requests have timed out, but the window may be stale. An empty result must be linearizable, so first confirm with a
            // synced read that no message is left for them.
            if (await TakeAsync(requests, latest: true, refresh: true))
            {
                return;
            }

            late.ForEach(request => request.TrySetResult([]));
        }

        requests.FindAll(request => request.Draining.IsCancellationRequested).ForEach(request => request.Drain());
        requests.RemoveAll(request => request.IsCompleted);

        if (requests.Count > 0)
        {
            requests.ForEach(request => request.Slot?.Dispose());
            await WaitAsync(requests, signal);
        }
    }

    /// <summary>Finds the first ready messages, assigns them to the requests and leases them. Starts again after a failed write.</summary>
    /// <returns>False if no ready message is left.</returns>
    private async Task<bool> TakeAsync(List<PendingDequeue> requests, bool latest, bool refresh)
    {
        var search = new Search
        {
            Reload = _expectsConflict && !latest,
            Refresh = refresh,
            Latest = latest,
            IsWindowOld = _windowValidUntil.HasPassed(clock),
        };
        QuotaClass? quotaClass = null;
        int conflicts = 0;
        window.CatchUp();

        // Dequeues do not conflict with enqueues, whose turns have the pointer's path as their key. The suffix makes a separate key.
        using Turn turn = turns.Begin(queue.Pointer + ResourceName.Reserved);
        await WaitForTurnAsync(turn);
        while (await FindReadyAsync(requests, search) is (VersionedTail tail, List<ReadyMessage> ready))
        {
            // A redelivery needs no capacity, and may be the only way to free some. So after a quota has rejected a write, a redelivery
            // does not share a write with first deliveries.
            int redeliveries = quotaClass is null ? 0 : ready.FindIndex(message => message.Delivery is null);
            List<TakenMessage> taken = leaser.Assign(tail.Tree, redeliveries > 0 ? ready[..redeliveries] : ready, requests);

            // One write leases all assigned messages. If it commits, their requests are completed.
            taken.ForEach(message => message.Request.SetLeasing(true));
            LeasingResult result = await leaser.TryLeaseAsync(tail, taken, quotaClass, turn, search.Synced ? null : window.AddOrderChecks);
            taken.ForEach(message => message.Request.SetLeasing(false));
            window.PutBack(ready.Skip(result == LeasingResult.Leased ? taken.Count : 0));
            if (result == LeasingResult.Leased)
            {
                turn.OnCommitted();
                bool mayHaveMore = ready.Count == CountWanted(requests) || taken.Count < ready.Count;
                return mayHaveMore;
            }

            if (result != LeasingResult.OverLimit)
            {
                await RecoverAsync(result, search.Synced, ++conflicts, turn);
                await WaitForTurnAsync(turn);
            }
            else if (quotaClass is null)
            {
                // The queue may be entitled to a higher quota. A rejection must not rest on cached messages, so read them again too.
                quotaClass = await store.ReadAsync(tail.Tree, leaser.ClassifyAsync, CancellationToken.None);
                window.Reset();
            }
        }

        return requests.Count == 0;
    }

    private static int CountWanted(List<PendingDequeue> requests) => Math.Min(MaxTaken, requests.Sum(request => request.Max));

    /// <summary>Waits once per write, not per read: a load can outlast a turn, so two instances would never write (a livelock).</summary>
    private async Task WaitForTurnAsync(Turn turn)
    {
        if (await turn.WaitAsync(store.NewDeadline()))
        {
            // Another instance has probably leased the first messages of the window.
            window.Reset();
        }
    }

    /// <summary>Takes the first ready messages out of the window, reading as much of the queue as that needs.</summary>
    /// <returns>Null if no request is pending, or the queue is empty, missing or paused. The watcher then reports any change.</returns>
    private async Task<(VersionedTail, List<ReadyMessage>)?> FindReadyAsync(List<PendingDequeue> requests, Search search)
    {
        while (!search.IsRetry || requests.KeepPending(clock))
        {
            search.IsRetry = true;
            requests.RemoveAll(request => request.IsCompleted);
            if (requests.Count == 0 || !await UpdateWindowAsync(search))
            {
                return null;
            }

            VersionedTail? tail = CurrentTail();
            if (tail is { Record.IsPaused: true })
            {
                return null;
            }

            // If a request was cancelled during the read, a write that included it would be withdrawn.
            bool isCancelled = requests.Exists(request => request.IsCompleted);
            if (tail is not null && !isCancelled && await TryTakeFromWindowAsync(CountWanted(requests), search) is { } ready)
            {
                return ready.Count > 0 ? (tail, ready) : null;
            }
        }

        return null;
    }

    /// <summary>Reloads or refreshes the window if that is needed. Returns false if the queue does not exist.</summary>
    private async Task<bool> UpdateWindowAsync(Search search)
    {
        bool exists = true;
        if (search.Reload && window.CanReload)
        {
            _expectsConflict = !await ReadAsync(window.ReloadAsync);
        }
        else if (search.Refresh || CurrentTail() is null)
        {
            // The refresh of an empty window always syncs.
            search.Synced |= search.Latest || window.Tail is null;
            exists = await ReadAsync((client, token) => window.RefreshAsync(client, search.Latest, token));
        }

        search.Reload = search.Refresh = false;
        return exists;
    }

    /// <returns>Null if the caller must try again, because the window was incomplete, too old, or likely to fail its order checks.</returns>
    private async Task<List<ReadyMessage>?> TryTakeFromWindowAsync(int wanted, Search search)
    {
        List<ReadyMessage> ready = window.Take(wanted, out int? toLoad);
        if (window.Tail is null)
        {
            // The next message of a group is not in the window, which has therefore been reset.
            return null;
        }

        if (toLoad is { } priority)
        {
            // Put the messages back before loading the next segment, because a load treats every message outside the window as new.
            window.PutBack(ready);
            bool isLoaded = await ReadAsync((client, token) => window.LoadAsync(client, priority, token));
            search.IsRetry = search.Refresh = !isLoaded;
            return null;
        }

        if (search.IsWindowOld && (ready.Count == 0 || ready.Exists(first => first.Name.Number % SegmentName.Size == 0)))
        {
            window.Reset();
            _windowValidUntil = Deadline.After(s_maxWindowAge, clock);
            search.IsWindowOld = false;
            return null;
        }

        if (ready.Count > 0 && !search.Synced && _overtakenAt is { } overtakenAt && clock.GetElapsedTime(overtakenAt) < s_readFirstTime)
        {
            window.PutBack(ready);
            search.Refresh = search.Latest = true;
            return null;
        }

        return ready;
    }

    /// <summary>Prepares the window for the next attempt after a failed write.</summary>
    private async Task RecoverAsync(LeasingResult result, bool isSynced, int conflicts, Turn turn)
    {
        switch (result)
        {
            case LeasingResult.Overtaken:
                _overtakenAt = clock.GetTimestamp();
                break;
            case LeasingResult.Conflict when conflicts == 1 && !isSynced:
                // Another instance has probably leased the messages, so read only the messages again. Any other cause fails the next write
                // too. A synced attempt must refresh instead: it could miss a returned message and report a queue as empty that never was.
                turn.OnConflict();
                window.CatchUp();
                _expectsConflict = !await ReadAsync(window.ReloadAsync);
                break;
            case LeasingResult.Conflict:
                turn.OnConflict();
                window.Reset();
                break;
            case LeasingResult.Failed:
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
    private VersionedTail? CurrentTail() => queue.Tail is { } tail && tail.Tree.Incarnation == window.Tail?.Tree.Incarnation ? tail : null;

    /// <summary>Waits for a signal, the first request's timeout, or the poll interval.</summary>
    private async Task WaitAsync(List<PendingDequeue> requests, Task signal)
    {
        TimeSpan left = new Deadline(requests.Min(request => request.WaitsUntil)).Remaining(clock);
        TimeSpan pause = left < s_pollInterval ? left : s_pollInterval;
        if (pause > TimeSpan.Zero)
        {
            await signal.WaitAsync(pause, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _mustRefresh |= !signal.IsCompleted;
        }
    }

    private Task<T> ReadAsync<T>(Func<ZooKeeperClient, CancellationToken, Task<T>> read) => store.ReadAsync(read, CancellationToken.None);

    /// <summary>What one call of <see cref="TakeAsync"/> has read, and must still read.</summary>
    private sealed class Search
    {
        internal bool Reload; // Read the window's messages again.
        internal bool Refresh; // Check for new and returned messages.
        internal bool Latest; // Sync before every refresh.
        internal bool Synced; // A synced read began after the requests arrived, so the write needs no order checks.
        internal bool IsWindowOld; // Discard the window once it is empty or reaches a new segment.
        internal bool IsRetry; // The last step made no progress, so check the requests' deadlines.
    }
}
