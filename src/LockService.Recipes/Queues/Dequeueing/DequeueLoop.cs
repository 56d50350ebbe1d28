using LockService.Recipes.Queueing.Backlog;
using LockService.Recipes.Queueing.Deliveries;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queueing.Dequeueing;

/// <summary>
/// Takes messages of one queue for all callers of this instance that want some, in the order of their arrival. One look at the queue serves all of
/// them, and one unit leases what they get; without it they would all reach for the same oldest message.
/// </summary>
internal sealed class DequeueLoop
{
    /// <summary>Messages taken at once; two operations each, which leaves room in a batch for others.</summary>
    private const int MaxTaken = 90;

    /// <summary>How often the queue is looked at although nothing was heard of it: a watch may be late, and messages come to their ends.</summary>
    private static readonly TimeSpan s_lookAgain = TimeSpan.FromSeconds(1);

    /// <summary>How long the queue is followed after the last caller came.</summary>
    private static readonly TimeSpan s_following = TimeSpan.FromSeconds(2);

    private readonly KnownQueue _queue;
    private readonly QueueServices _services;
    private readonly DeliveryMoves _moves;
    private readonly ReadyWindow _window;
    private readonly Leasing _leasing;
    private readonly Turns _turns;
    private readonly QueueFollower _follower;
    private readonly Lock _gate = new();
    private readonly List<PendingDequeue> _takers = [];
    private TaskCompletionSource _signal = NewSignal();
    private bool _running;
    private bool _mustLook;
    private long _lastWanted;

    internal DequeueLoop(KnownQueue queue, QueueServices services, DeliveryMoves moves)
    {
        _queue = queue;
        _services = services;
        _moves = moves;
        _window = new ReadyWindow(queue, services);
        _leasing = new Leasing(services, moves);
        _turns = new Turns(services);
        _follower = new QueueFollower(queue, services, Hear, IsWanted);
    }

    /// <summary>Whether no caller wants messages.</summary>
    internal bool IsIdle => !Volatile.Read(ref _running);

    /// <summary>A caller wants messages.</summary>
    internal void Add(PendingDequeue taker)
    {
        lock (_gate)
        {
            _takers.Add(taker);
            _signal.TrySetResult();
            _lastWanted = _services.Clock.GetTimestamp();
            if (_running)
            {
                return;
            }

            _running = true;
        }

        _turns.Begin();
        // If the queue was not followed until now, nothing is known of what other instances did.
        _mustLook |= _follower.Start();
        _ = RunAsync();
    }

    /// <summary>This instance has enqueued messages, in one unit.</summary>
    internal void Enqueued(string life, IReadOnlyList<EnqueuedMessage> messages, long committedAtMs)
    {
        _window.Enqueued(life, messages, committedAtMs);
        Signal();
    }

    /// <inheritdoc cref="ReadyWindow.Returned"/>
    internal void Returned(string life, IReadOnlyList<ReadyMessage> messages, IReadOnlyList<MessageName> done, long zxid)
    {
        _window.Returned(life, messages, done, zxid);
        Signal();
    }

    /// <summary>The follower has looked at the queue, behind a watch.</summary>
    private void Hear(FollowedQueue? queue)
    {
        if (queue is not null)
        {
            _window.Seen(queue.Client, queue.Tail, queue.Returns.Stat.Version);
            _turns.Hear(queue.Returns);
        }

        Signal();
    }

    /// <summary>Callers that wait are served again, or refused if this instance is shutting down.</summary>
    internal void Signal()
    {
        lock (_gate)
        {
            _signal.TrySetResult();
        }
    }

    private bool IsWanted()
    {
        lock (_gate)
        {
            return _running || _services.Clock.GetElapsedTime(_lastWanted) < s_following;
        }
    }

    private async Task RunAsync()
    {
        while (Present(out Task signal) is { Count: > 0 } takers)
        {
            try
            {
                await ServeAsync(takers, signal).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                _window.Reset();
                takers.ForEach(taker => taker.TrySetException(e));
            }
        }
    }

    /// <summary>The callers that still want messages.</summary>
    /// <param name="signal">Completes when another caller comes, or something happens to the queue, from now on.</param>
    private List<PendingDequeue> Present(out Task signal)
    {
        lock (_gate)
        {
            _signal = NewSignal();
            signal = _signal.Task;
            _takers.RemoveAll(taker => taker.Task.IsCompleted);
            _running = _takers.Count > 0;
            return [.. _takers];
        }
    }

    /// <summary>
    /// Takes what is there; if that is nothing, waits until there may be something. Callers that may have gone are left out until they are heard from: a
    /// message would be delivered to nobody, and in the end be a dead letter that no consumer has seen.
    /// </summary>
    /// <exception cref="DrainingException">This instance is shutting down, and nothing is there for these callers.</exception>
    private async Task ServeAsync(List<PendingDequeue> takers, Task signal)
    {
        bool isDraining = _services.Draining.IsCancellationRequested;
        if (isDraining)
        {
            takers.FindAll(taker => taker.IsSuspected).ForEach(taker => taker.TrySetException(new DrainingException()));
        }
        else if (takers.RemoveAll(taker => taker.IsSuspected) > 0 && takers.Count == 0)
        {
            await signal.WaitAsync(s_lookAgain, _services.Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return;
        }

        bool look = _mustLook;
        _mustLook = false;
        if (await TakeAsync(takers, latest: false, refresh: look).ConfigureAwait(false))
        {
            return;
        }

        long now = _services.Clock.GetTimestamp();
        if (takers.FindAll(taker => taker.WaitsUntil <= now) is { Count: > 0 } late)
        {
            // A caller is told that there is nothing only after a look that began after it came, and that sees every change acknowledged before.
            if (await TakeAsync(takers, latest: true, refresh: true).ConfigureAwait(false))
            {
                return;
            }

            late.ForEach(taker => taker.TrySetResult([]));
            takers.RemoveAll(taker => taker.Task.IsCompleted);
        }

        if (takers.Count > 0 && isDraining)
        {
            throw new DrainingException();
        }

        if (takers.Count > 0)
        {
            await WaitAsync(takers, signal).ConfigureAwait(false);
        }
    }

    /// <summary>Looks and takes, until it has taken something or nothing is ready.</summary>
    /// <returns>False if nothing is ready.</returns>
    private async Task<bool> TakeAsync(List<PendingDequeue> takers, bool latest, bool refresh)
    {
        while (true)
        {
            await _turns.WaitAsync().ConfigureAwait(false);
            takers.RemoveAll(taker => taker.Task.IsCompleted);
            int wanted = Math.Min(MaxTaken, takers.Sum(taker => taker.Max));
            if (wanted == 0)
            {
                return true;
            }

            if (
                (refresh || _window.Tail is null)
                && !await ReadAsync((client, token) => _window.RefreshAsync(client, latest, token)).ConfigureAwait(false)
            )
            {
                return false;
            }

            refresh = false;
            if (_queue.Tail is { Record.IsPaused: true })
            {
                // The follower hears of the end of that.
                return false;
            }

            List<ReadyMessage> ready = Take(wanted, out int? toLoad);
            if (_window.Tail is not { } tail)
            {
                // News have shown that what was known cannot be relied on.
                continue;
            }

            if (toLoad is { } priority)
            {
                // A segment is read as a whole, with what was taken out of the window and is not leased yet.
                _window.PutBack(ready);
                refresh = !await ReadAsync((client, token) => _window.LoadAsync(client, priority, token)).ConfigureAwait(false);
            }
            else if (ready.Count == 0)
            {
                return false;
            }
            else if (await TryLeaseAsync(tail, ready, takers).ConfigureAwait(false))
            {
                return true;
            }
        }
    }

    private List<ReadyMessage> Take(int max, out int? toLoad)
    {
        var expired = new List<ReadyMessage>();
        List<ReadyMessage> ready = _window.Take(max, expired, out toLoad);
        if (expired.Count > 0 && _window.Tail is { } tail)
        {
            _ = _moves.ExpireAsync(tail.Tree, expired);
        }

        return ready;
    }

    private async Task<bool> TryLeaseAsync(KnownTail tail, List<ReadyMessage> ready, List<PendingDequeue> takers)
    {
        tail = Latest(tail);
        if (tail.Record.IsPaused)
        {
            // It was paused a moment ago. The condition of the lease would be the count of pauses after that.
            _window.PutBack(ready);
            return false;
        }

        LeasingResult result = await _leasing.TryLeaseAsync(tail, Assign(tail.Tree, ready, takers)).ConfigureAwait(false);
        switch (result)
        {
            case LeasingResult.Leased:
                _turns.Succeed();
                return true;
            case LeasingResult.Repeated:
                _window.PutBack(ready);
                return false;
            case LeasingResult.Refused:
                await _turns.FailAsync(tail.Tree).ConfigureAwait(false);
                break;
        }

        _window.Reset();
        return false;
    }

    /// <summary>The tail that was seen last, which knows whether the queue was paused and resumed since the window was read.</summary>
    private KnownTail Latest(KnownTail tail) => _queue.Tail is { } latest && latest.Tree.Life == tail.Tree.Life ? latest : tail;

    /// <summary>The caller that came first gets the first messages, as many as it wants.</summary>
    private List<TakenMessage> Assign(QueueTree tree, List<ReadyMessage> ready, List<PendingDequeue> takers)
    {
        var assigned = new List<TakenMessage>();
        foreach (PendingDequeue taker in takers)
        {
            foreach (ReadyMessage message in ready.Skip(assigned.Count).Take(taker.Max))
            {
                DeliveryId id = DeliveryId.New(tree.Life, message.Name);
                assigned.Add(
                    new TakenMessage(
                        taker,
                        message,
                        id,
                        DeliveryRecord.Leased(message.Delivery?.Record, id, taker.Lease, taker.Owner, _services.Time.WallMs)
                    )
                );
            }
        }

        return assigned;
    }

    /// <summary>Waits for a sign that there may be something; if none comes for long, looks all the same.</summary>
    private async Task WaitAsync(List<PendingDequeue> takers, Task signal)
    {
        long nearest = takers.Min(taker => taker.WaitsUntil);
        TimeSpan left = _services.Clock.GetElapsedTime(_services.Clock.GetTimestamp(), nearest);
        TimeSpan pause = left < s_lookAgain ? left : s_lookAgain;
        if (pause > TimeSpan.Zero)
        {
            await signal.WaitAsync(pause, _services.Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _mustLook |= !signal.IsCompleted;
        }
    }

    private Task<T> ReadAsync<T>(Func<ZooKeeperClient, CancellationToken, Task<T>> read) =>
        _services.Store.ReadAsync(read, CancellationToken.None);

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
