using System.Collections.Concurrent;
using LockService.Recipes.Queueing;
using LockService.Recipes.Queueing.Backlog;
using LockService.Recipes.Queueing.Deliveries;
using LockService.Recipes.Queueing.Dequeueing;
using LockService.Recipes.Queueing.Enqueueing;
using LockService.Recipes.Queueing.Upkeep;
using LockService.Recipes.Store;

namespace LockService.Recipes;

/// <summary>
/// Queues with leases: a message is delivered to one caller at a time, and again if it is not acknowledged before the lease ends.
/// Every enqueue that returns is there once; a message is never delivered after its acknowledgement returned. No operation costs more
/// because more messages wait.
/// </summary>
/// <remarks>
/// <code>
/// &lt;root&gt;/queues/&lt;name&gt;                      data = the queue's life, 16 random digits
/// &lt;root&gt;/backlogs/&lt;life&gt;                    data = the queue's name
///     tail                                 the next numbers and the settings; set by every enqueue, checked by every other unit
///     returns                              set whenever a message becomes ready again
///     messages/&lt;segment&gt;/&lt;message&gt;         data = the body, never changed, behind the group's id if there is one
///     deliveries/&lt;segment&gt;/&lt;message&gt;       what became of it since it was first leased or delayed; goes with the message
///     returned | delayed | dead/&lt;segment&gt;/&lt;message&gt;   marks: what its delivery's node says, for listings
///     groups/&lt;shard&gt;/&lt;group&gt;               exists while a group waits for one of its messages
/// </code>
/// A message's name is its priority, its number, its end and its group; a segment is a directory for 1,024 numbers of one priority.
/// <para>1. Enqueues that wait in an instance share a unit, <c>[setData(tail), create(message)...]</c>, on the tail's version: numbers are
/// unique, and their order is that of the commits.</para>
/// <para>2. Dequeues that wait in an instance share a unit too: <c>[check(message), create(delivery)]</c> for a message the first time, later
/// <c>[setData(delivery), delete(mark)]</c> on the version seen. What is ready at the head is known without reading, or read segment by segment.</para>
/// <para>3. Before a caller is told that there is nothing, the tail and the count of returns are read in sync.</para>
/// <para>4. A lease or delay ends by a change of the delivery's node on its version; the node stays, so that none starts again at version 0.</para>
/// <para>5. Acknowledge, give back and extend are conditional on the version whose record carries the lease's secret.</para>
/// <para>6. A removed queue loses its pointer and its tail in one unit, and with them every unit that is still under way; the rest is
/// removed piece by piece.</para>
/// <para>Lost connection and expired session: the commit lane finds out what happened. If a caller leaves while a message is taken for it, the
/// message goes back. Callers that wait are served in order of arrival at this instance.</para>
/// <para>Not promised: order of deliveries between callers on different instances beyond that of the leases; order after a lease has ended.
/// </para>
/// </remarks>
public sealed class Queues
{
    /// <summary>The most queues of one page of a list.</summary>
    public const int MaxPage = ListPage.MaxLimit;

    private const int MaxMessages = 100;

    /// <summary>Queues in memory before idle ones are dropped; they hold nothing that cannot be read again.</summary>
    private const int MaxIdle = 10_000;

    private readonly QueueServices _services;
    private readonly DeliveryMoves _moves;
    private readonly QueueSweep _sweep;
    private readonly ConcurrentDictionary<string, LocalQueue> _queues = new();

    internal Queues(QueueServices services)
    {
        _services = services;
        _moves = new DeliveryMoves(services, HearOfReturned);
        _sweep = new QueueSweep(services, _moves);
        Messages = new QueueMessages(services, _moves, name => Find(name).Known);
        Census = new QueueCensus(services);
        services.Delays.End = _moves.EndDelayAsync;
        services.Sweeps.Add("the queues", SweepAsync);
        services.Sweeps.Add("the messages", Census.CountAsync);
    }

    /// <summary>What operators do with single messages, and with many.</summary>
    public QueueMessages Messages { get; }

    /// <summary>Counts the messages of all queues.</summary>
    internal QueueCensus Census { get; }

    /// <summary>Appends messages, all or none, in the order given.</summary>
    /// <param name="name">The queue; it is created if it does not exist.</param>
    /// <param name="messages">1 to 100 messages, bodies of 900 KiB together at most.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <param name="cancellation">Gives up waiting for the answer; the messages may be there all the same.</param>
    /// <returns>The messages' ids, in order.</returns>
    /// <exception cref="StoreUnavailableException">Nothing was done.</exception>
    /// <exception cref="EffectUnknownException">The messages may be there.</exception>
    /// <exception cref="DrainingException">This instance is shutting down.</exception>
    /// <exception cref="IdempotencyMismatchException">The key was used for another request. Nothing was done.</exception>
    /// <exception cref="IdempotencyInProgressException">The same request is being served. Nothing was done for this one.</exception>
    public async Task<IReadOnlyList<string>> EnqueueAsync(
        string name,
        IReadOnlyList<NewMessage> messages,
        KeyedRequest? key,
        CancellationToken cancellation
    )
    {
        LocalQueue queue = Find(name);
        NewMessage.ThrowIfInvalid(messages);
        bool isTimed = messages.Any(message =>
            message.TimeToLive is not null || message.Delay > TimeSpan.Zero || message.DeduplicationKey is not null
        );
        if (isTimed)
        {
            await _services.Time.KnownAsync(cancellation).ConfigureAwait(false);
        }

        return await _services
            .Keyed.RunAsync(
                key,
                (record, deadline) =>
                {
                    var call = new EnqueueCall(messages, deadline, record);
                    queue.Enqueues.Add(call);
                    return call.AnswerAsync(cancellation);
                },
                outcome => QueueOutcome.Parse(outcome.Json)
            )
            .ConfigureAwait(false);
    }

    /// <summary>Leases the first messages that are ready: those of higher priority first, then in the order they came.</summary>
    /// <param name="name">The queue.</param>
    /// <param name="max">1 to 100 messages at most; fewer if their bodies have more than 4 MiB.</param>
    /// <param name="wait">How long to wait for a first message.</param>
    /// <param name="lease">How long they are hidden from others: 500 ms to 24 h.</param>
    /// <param name="key">
    /// Under which key the request may be repeated; null for none. A repetition gets the same messages, those whose leases have not ended, on
    /// leases that begin anew.
    /// </param>
    /// <param name="cancellation">Stops waiting; messages leased at that moment are given back, unless the request has a key.</param>
    /// <param name="liveness">Whether the caller is still there while it waits. While it may have gone, messages go to others.</param>
    /// <param name="owner">Who the caller is, for the history of the messages; null if it does not say.</param>
    /// <returns>The messages; none if there was none in time.</returns>
    /// <exception cref="StoreUnavailableException">Nothing was done.</exception>
    /// <exception cref="EffectUnknownException">Messages may have been leased; they come back by themselves.</exception>
    /// <exception cref="TooManyWaitersException">This instance serves as many waiters as it may.</exception>
    /// <exception cref="DrainingException">This instance is shutting down.</exception>
    /// <exception cref="IdempotencyMismatchException">The key was used for another request. Nothing was done.</exception>
    /// <exception cref="IdempotencyInProgressException">The same request is being served. Nothing was done for this one.</exception>
    public Task<IReadOnlyList<LeasedMessage>> DequeueAsync(
        string name,
        int max,
        TimeSpan wait,
        TimeSpan lease,
        KeyedRequest? key,
        CancellationToken cancellation,
        CallerLiveness? liveness = null,
        string? owner = null
    )
    {
        LocalQueue queue = Find(name);
        ArgumentOutOfRangeException.ThrowIfLessThan(max, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(max, MaxMessages);
        AcquireOptions.ThrowIfInvalidTtl(lease);
        ArgumentOutOfRangeException.ThrowIfLessThan(wait, TimeSpan.Zero);
        cancellation.ThrowIfCancellationRequested();
        return _services.Keyed.RunAsync(
            key,
            (record, _) =>
                StandInLineAsync(
                    queue,
                    new PendingDequeue(max, lease, owner, Deadline.After(wait, _services.Clock).Timestamp, record, liveness),
                    wait,
                    cancellation
                ),
            async (outcome, deadline) =>
                (await Calls(queue).RepeatAsync(QueueOutcome.Parse(outcome.Json), lease, deadline).ConfigureAwait(false), true)
        );
    }

    /// <summary>Removes leased messages for good, all that can be or, if an exception is thrown, none.</summary>
    /// <param name="name">The queue.</param>
    /// <param name="leaseIds">The leases.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <param name="cancellation">Gives up waiting for the answer; the messages may be removed all the same.</param>
    /// <returns>The leases among <paramref name="leaseIds"/> that had ended before, in their order; empty if all messages were removed.</returns>
    /// <exception cref="StoreUnavailableException">Nothing was done.</exception>
    /// <exception cref="EffectUnknownException">The messages may be removed.</exception>
    /// <exception cref="DrainingException">This instance is shutting down.</exception>
    /// <exception cref="IdempotencyMismatchException">The key was used for another request. Nothing was done.</exception>
    /// <exception cref="IdempotencyInProgressException">The same request is being served. Nothing was done for this one.</exception>
    public Task<IReadOnlyList<string>> AckAsync(
        string name,
        IReadOnlyList<string> leaseIds,
        KeyedRequest? key,
        CancellationToken cancellation
    ) => ChangeLeasesAsync(name, leaseIds, (_, _) => null, key, cancellation);

    /// <summary>Gives leased messages back: they are ready again at their old places, or dead letters if they were delivered too often.</summary>
    /// <param name="name">The queue.</param>
    /// <param name="leaseIds">The leases.</param>
    /// <param name="delay">How long the messages stay hidden; zero if they are ready at once, null for what the queue's settings say. Not for dead letters.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <param name="cancellation">Gives up waiting for the answer; the messages may be back all the same.</param>
    /// <param name="reason">Why, for their history; null if that is not said.</param>
    /// <returns>The leases that had ended before.</returns>
    /// <inheritdoc cref="AckAsync" path="/exception"/>
    public async Task<IReadOnlyList<string>> NackAsync(
        string name,
        IReadOnlyList<string> leaseIds,
        TimeSpan? delay,
        KeyedRequest? key,
        CancellationToken cancellation,
        string? reason = null
    )
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(delay ?? default, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(delay ?? default, NewMessage.LongestDelay);
        // What becomes of the messages is for the present settings to say, which another instance may have set.
        KnownTail? tail = await Find(name).Known.FindAsync(_services.Lanes.NewDeadline()).ConfigureAwait(false);
        if ((delay ?? tail?.Record.Settings.Backoff) != TimeSpan.Zero)
        {
            await _services.Time.KnownAsync(cancellation).ConfigureAwait(false);
        }

        // The messages have to come back, however full the store is. Their reasons have not to be there.
        reason = _services.Lanes.Budget.IsNearlyFull ? null : reason;
        return await ChangeLeasesAsync(
                name,
                leaseIds,
                (leased, settings) => leased.Ended(settings, DeliveryEnd.Nacked, reason, delay, _services.Time.Now),
                key,
                cancellation
            )
            .ConfigureAwait(false);
    }

    /// <summary>Lets leases begin anew.</summary>
    /// <param name="name">The queue.</param>
    /// <param name="leaseIds">The leases.</param>
    /// <param name="lease">How long they last from now on, 500 ms to 24 h; null for as long as they were granted for.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <param name="cancellation">Gives up waiting for the answer; the leases may be extended all the same.</param>
    /// <returns>The leases that had ended before.</returns>
    /// <inheritdoc cref="AckAsync" path="/exception"/>
    public Task<IReadOnlyList<string>> ExtendAsync(
        string name,
        IReadOnlyList<string> leaseIds,
        TimeSpan? lease,
        KeyedRequest? key,
        CancellationToken cancellation
    )
    {
        AcquireOptions.ThrowIfInvalidTtl(lease ?? TimeSpan.FromSeconds(1));
        return ChangeLeasesAsync(
            name,
            leaseIds,
            (leased, _) => lease is { } time ? leased with { LeaseMs = (long)time.TotalMilliseconds } : leased,
            key,
            cancellation
        );
    }

    /// <summary>Counts the messages of a queue. Sees every change acknowledged before.</summary>
    /// <returns>Null if there is no such queue.</returns>
    /// <exception cref="StoreUnavailableException">It could not be read in time.</exception>
    /// <exception cref="DrainingException">This instance is shutting down.</exception>
    public Task<QueueState?> GetAsync(string name, CancellationToken cancellation)
    {
        ResourceName.ThrowIfInvalid(name);
        return new QueueListing(_services).ReadAsync(name, cancellation);
    }

    /// <summary>
    /// Lists queues by name, in ordinal order. It contains every change acknowledged before the call; queues that are made or removed while it is
    /// read may be missing.
    /// </summary>
    /// <param name="prefix">What names must begin with; empty for all.</param>
    /// <param name="after">The name after which to begin; empty for the first page.</param>
    /// <param name="limit">1 to <see cref="MaxPage"/> queues at most.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <exception cref="StoreUnavailableException">They could not be read in time.</exception>
    public Task<Page<QueueState>> ListAsync(string prefix, string after, int limit, CancellationToken cancellation) =>
        new QueueListing(_services).ReadAsync(new ListPage(prefix, after, limit), cancellation);

    /// <summary>Sets the settings of a queue, on a condition, and makes it if it does not exist.</summary>
    /// <param name="name">The queue.</param>
    /// <param name="settings">The settings.</param>
    /// <param name="condition">What must hold for the present ones.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <returns>The queue after it, with these settings whatever others have set since; null if the condition did not hold and nothing was changed.</returns>
    /// <inheritdoc cref="AckAsync" path="/exception"/>
    public async Task<QueueState?> SetAsync(
        string name,
        QueueSettings settings,
        StateCondition condition,
        KeyedRequest? key,
        CancellationToken cancellation
    )
    {
        ArgumentNullException.ThrowIfNull(settings);
        ArgumentNullException.ThrowIfNull(condition);
        settings.ThrowIfInvalid();
        QueueChanges changes = Changes(name);
        return await _services
            .Keyed.RunAsync(key, (record, deadline) => changes.SetAsync(settings, condition, record, deadline, cancellation), _ => true)
            .ConfigureAwait(false)
            ? await ReadChangedAsync(name, state => (state ?? new QueueState(name, settings)) with { Settings = settings }, cancellation)
                .ConfigureAwait(false)
            : null;
    }

    /// <summary>Reads a queue that was changed, with the change in it whatever others have done since.</summary>
    private async Task<QueueState> ReadChangedAsync(string name, Func<QueueState?, QueueState> change, CancellationToken cancellation)
    {
        try
        {
            return change(await new QueueListing(_services).ReadAsync(name, cancellation).ConfigureAwait(false));
        }
        catch (StoreUnavailableException e)
        {
            // That would say that nothing was done.
            throw new EffectUnknownException("The queue was changed, but could not be read.", e);
        }
    }

    /// <summary>Removes a queue with all its messages, on a condition. Leases on them end at once.</summary>
    /// <param name="name">The queue.</param>
    /// <param name="condition">What must hold for its settings.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <inheritdoc cref="AckAsync" path="/exception"/>
    public Task<RemoveResult> RemoveAsync(string name, StateCondition condition, KeyedRequest? key, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(condition);
        QueueChanges changes = Changes(name);
        return _services.Keyed.RunAsync(
            key?.Ending(),
            (record, deadline) => changes.RemoveAsync(condition, record, deadline, cancellation),
            _ => RemoveResult.Removed
        );
    }

    /// <summary>Lets a queue hand out no more messages, or again. It takes messages all the while, and those on lease can be acknowledged.</summary>
    /// <param name="name">The queue.</param>
    /// <param name="pauses">Whether it is to hand out none.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <returns>The queue after it; null if there is no such queue.</returns>
    /// <inheritdoc cref="AckAsync" path="/exception"/>
    public async Task<QueueState?> PauseAsync(string name, bool pauses, KeyedRequest? key, CancellationToken cancellation)
    {
        QueueChanges changes = Changes(name);
        return await _services
            .Keyed.RunAsync(key, (record, deadline) => changes.PauseAsync(pauses, record, deadline, cancellation), _ => true)
            .ConfigureAwait(false)
            ? await ReadChangedAsync(
                    name,
                    state => (state ?? new QueueState(name, new QueueSettings())) with { IsPaused = pauses },
                    cancellation
                )
                .ConfigureAwait(false)
            : null;
    }

    /// <summary>Whether the queue was paused when this instance looked at it last. A dequeue that gets nothing has looked.</summary>
    public bool IsPaused(string name) => _queues.TryGetValue(name, out LocalQueue? queue) && queue.Known.Tail is { Record.IsPaused: true };

    /// <summary>Times the leases and delays of all queues that no instance times: those of an instance that is gone. Removes what has had its time.</summary>
    /// <returns>What ZooKeeper refuses to have looked at; everything else was swept.</returns>
    internal Task<SweepRefusals> SweepAsync(CancellationToken cancellation) => _sweep.SweepAsync(cancellation);

    private Task<IReadOnlyList<string>> ChangeLeasesAsync(
        string name,
        IReadOnlyList<string> leaseIds,
        Func<DeliveryRecord, QueueSettings, DeliveryRecord?> next,
        KeyedRequest? key,
        CancellationToken cancellation
    )
    {
        LocalQueue queue = Find(name);
        ArgumentNullException.ThrowIfNull(leaseIds);
        return _services.Keyed.RunAsync(
            key?.Ending(),
            (record, deadline) => Calls(queue).ServeAsync(leaseIds, next, record, deadline, cancellation),
            outcome => QueueOutcome.Parse(outcome.Json)
        );
    }

    private QueueChanges Changes(string name) => new(Find(name).Known, _services);

    /// <summary>What puts messages into a queue as a part of a change of several resources.</summary>
    internal EnqueuePart EnqueuePart(string name) => Find(name).Enqueues.NewPart();

    /// <summary>The same for what acknowledges messages.</summary>
    internal AckPart AckPart(string name, IReadOnlyList<string> leaseIds) => Calls(Find(name)).NewPart(leaseIds);

    private LeaseCalls Calls(LocalQueue queue) => new(queue.Known, _services, _moves);

    /// <summary>This instance has made messages ready again: callers of this instance may wait for them.</summary>
    private void HearOfReturned(QueueTree tree, IReadOnlyList<ReadyMessage> messages, IReadOnlyList<MessageName> done, long zxid)
    {
        if (_queues.TryGetValue(tree.Name, out LocalQueue? queue))
        {
            queue.DequeueLoop.Returned(tree.Life, messages, done, zxid);
        }
    }

    private LocalQueue Find(string name)
    {
        ResourceName.ThrowIfInvalid(name);
        if (_queues.Count >= MaxIdle && !_queues.ContainsKey(name))
        {
            foreach (KeyValuePair<string, LocalQueue> idle in _queues.Where(queue => queue.Value.IsIdle))
            {
                // A caller may have found it just now. It is served all the same, and hears from ZooKeeper what other callers do.
                _queues.TryRemove(idle);
            }
        }

        return _queues.GetOrAdd(name, _ => new LocalQueue(name, _services, _moves));
    }

    private async Task<IReadOnlyList<LeasedMessage>> StandInLineAsync(
        LocalQueue queue,
        PendingDequeue taker,
        TimeSpan wait,
        CancellationToken cancellation
    )
    {
        using IDisposable? seat = wait > TimeSpan.Zero ? _services.Seats.Take(1) : null;
        using CancellationTokenRegistration draining = _services.Draining.UnsafeRegister(
            static state => ((DequeueLoop)state!).Signal(),
            queue.DequeueLoop
        );
        queue.DequeueLoop.Add(taker);
        return await taker.AnswerAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>A queue as this instance serves it.</summary>
    private sealed class LocalQueue
    {
        internal LocalQueue(string name, QueueServices services, DeliveryMoves moves)
        {
            Known = new KnownQueue(name, services);
            DequeueLoop = new DequeueLoop(Known, services, moves);
            Enqueues = new EnqueueLine(Known, services, DequeueLoop.Enqueued);
            Known.Join = Enqueues.Join;
        }

        internal KnownQueue Known { get; }

        /// <summary>The callers that want messages.</summary>
        internal DequeueLoop DequeueLoop { get; }

        /// <summary>The callers that put messages into the queue.</summary>
        internal EnqueueLine Enqueues { get; }

        internal bool IsIdle => Enqueues.IsIdle && DequeueLoop.IsIdle;
    }
}
