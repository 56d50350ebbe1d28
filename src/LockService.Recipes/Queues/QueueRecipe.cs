using LockService.Recipes.Leases;
using LockService.Recipes.Queues.Administration;
using LockService.Recipes.Queues.Deliveries;
using LockService.Recipes.Queues.Dequeueing;
using LockService.Recipes.Queues.Enqueueing;
using LockService.Recipes.Queues.Listing;
using LockService.Recipes.Queues.Storage;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Store.Idempotency;
using LockService.Store.Instances;
using LockService.Store.Reads;
using LockService.Store.Requests;

namespace LockService.Recipes.Queues;

/// <summary>
/// Work queues with at-least-once delivery. A message is leased to one consumer at a time, and is delivered again unless it is acknowledged
/// before the lease ends. A successful enqueue stores the message exactly once, and an acknowledged message is never delivered again. The
/// cost of an operation does not grow with the length of the queue.
/// </summary>
/// <remarks>
/// Znode layout (all persistent):
/// <code>
/// &lt;root&gt;/queues/&lt;name&gt;                           the pointer; data = the id of the queue's current incarnation
/// &lt;root&gt;/backlogs/&lt;incarnation&gt;                  data = the queue's name
///     tail                                       the next message number of each priority, and the settings
///     returns                                    written whenever a message becomes ready again, to trigger watches
///     messages/&lt;segment&gt;/&lt;message&gt;               the immutable body
///     deliveries/&lt;segment&gt;/&lt;message&gt;             the state of a message that has ever been leased or delayed
///     &lt;state&gt;/&lt;segment&gt;/&lt;message&gt;                a marker for each delivery, such as leased or dead (see QueueFolder)
///     groups/&lt;shard&gt;/&lt;group&gt;                     exists while a message blocks its group
///     keys/&lt;shard&gt;/&lt;digest&gt;                      a deduplication key
/// </code>
/// <para>An <em>incarnation</em> is one lifetime of the queue, from its creation to its deletion. A message's znode name contains its
/// priority, number, expiry time and group. A <em>segment</em> is a directory for 1,024 consecutive numbers of one priority, so that no
/// listing is large. A <em>marker</em> is an empty znode named after a message, so listing <c>dead/</c> finds the dead letters without
/// reading any delivery znode.</para>
/// <list type="number">
/// <item>Enqueue: one write, shared by the requests on this instance, advances the tail with a version check and creates the messages.
/// Their numbers are therefore unique and in commit order.</item>
/// <item>Dequeue: one shared write creates or updates the delivery znode of each message with a new lease secret. Ready messages come from
/// a cache of the head of the queue (<see cref="ReadyWindow"/>).</item>
/// <item>The cache may be stale. So before a dequeue returns no messages, it syncs and re-reads the <c>tail</c> and <c>returns</c> znodes,
/// which show whether any message was enqueued or became ready again. A dequeue that returns messages either makes the same read, or
/// its write checks that no message can have overtaken the cached ones.</item>
/// <item>Ack, nack and extend are conditional on the version of the delivery znode that carries the lease's secret.</item>
/// <item>An expired lease or an elapsed delay updates the delivery znode with a version check. The znode lives as long as the message, so
/// its version never restarts.</item>
/// <item>Deleting a queue deletes its pointer and tail atomically, which makes all writes in flight fail. The rest is deleted in the
/// background.</item>
/// </list>
/// <para>The commit pipelines resolve lost replies. A message that is leased to a cancelled request returns to the queue. Waiting consumers
/// are served in arrival order within an instance, but not across instances, and a redelivered message may arrive after later ones. Source:
/// ZooKeeper's queue recipe, with the visibility timeouts, message groups and dead letters of Amazon SQS.</para>
/// </remarks>
internal sealed class QueueRecipe(
    MessageAdminRecipe messageAdmin,
    LocalQueues queues,
    ConsumerRequestHandler consumers,
    QueueEditor editor,
    QueueListing listing,
    IdempotentRequests idempotency,
    SharedClock sharedClock
)
{
    private const int MaxMessages = 100;

    /// <summary>An operator's access to individual messages.</summary>
    public MessageAdminRecipe Messages => messageAdmin;

    /// <inheritdoc cref="ConsumerRequestHandler.Waiters"/>
    internal FairLimiter Waiters => consumers.Waiters;

    /// <summary>Appends messages, all or none, in the order given.</summary>
    /// <param name="name">The queue, which is created if it does not exist.</param>
    /// <param name="messages">1 to 100 messages, whose bodies total at most 900 KiB.</param>
    /// <param name="cancellationToken">Stops waiting for the result. The messages may still be enqueued.</param>
    /// <returns>One result for each message, in order.</returns>
    public async Task<IReadOnlyList<EnqueueResult>> EnqueueAsync(
        string name,
        IReadOnlyList<NewMessage> messages,
        KeyedRequest? key,
        CancellationToken cancellationToken
    )
    {
        LocalQueue queue = queues.GetOrAdd(name);
        NewMessage.ThrowIfInvalid(messages);
        bool isTimed = messages.Any(message =>
            message.TimeToLive is not null || message.Delay > TimeSpan.Zero || message.DeduplicationKey is not null
        );
        if (isTimed)
        {
            await sharedClock.EnsureSynchronizedAsync(cancellationToken);
        }

        return await idempotency.RunAsync(
            key?.AsSingleWrite(),
            (record, deadline) =>
            {
                cancellationToken.ThrowIfCancellationRequested();
                var request = new PendingEnqueue(messages, deadline, record);
                queue.Enqueues.Add(request);
                return request.WaitAsync(cancellationToken);
            },
            outcome => QueueOutcomeSerializer.ParseEnqueue(outcome.Json)
        );
    }

    /// <summary>Leases ready messages: by descending priority, then in enqueue order.</summary>
    /// <param name="max">
    /// The maximum number of messages, 1 to 100. See <see cref="MessageLeaser.Assign"/> for when fewer are returned.
    /// </param>
    /// <param name="wait">How long to wait for a first message.</param>
    /// <param name="lease">How long the messages are hidden from other consumers: 500 ms to 24 h.</param>
    /// <param name="key">
    /// The idempotency key; null for none. A retry receives the same messages with their leases restarted, except those whose leases have
    /// ended.
    /// </param>
    /// <param name="cancellationToken">
    /// Stops waiting. Messages that were leased concurrently are returned to the queue, unless the request has an idempotency key.
    /// </param>
    /// <param name="liveness">Reports whether the waiting client still responds. While it does not, messages go to other consumers.</param>
    /// <param name="owner">The consumer's name for the delivery history; null for none.</param>
    /// <returns>The messages; empty on timeout.</returns>
    /// <exception cref="OutcomeUnknownException">
    /// Messages may have been leased. They return to the queue when their leases expire at the latest.
    /// </exception>
    public Task<IReadOnlyList<LeasedMessage>> DequeueAsync(
        string name,
        int max,
        TimeSpan wait,
        TimeSpan lease,
        KeyedRequest? key,
        CancellationToken cancellationToken,
        CallerLiveness? liveness = null,
        string? owner = null
    )
    {
        LocalQueue queue = queues.GetOrAdd(name);
        ArgumentOutOfRangeException.ThrowIfLessThan(max, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(max, MaxMessages);
        AcquireOptions.ThrowIfInvalidTtl(lease);
        ArgumentOutOfRangeException.ThrowIfLessThan(wait, TimeSpan.Zero);
        cancellationToken.ThrowIfCancellationRequested();
        return consumers.DequeueAsync(queue, max, wait, lease, owner, liveness, key, cancellationToken);
    }

    /// <summary>Acknowledges leased messages, which deletes them. All valid leases are acknowledged in one transaction.</summary>
    /// <param name="cancellationToken">Stops waiting for the result. The messages may still be acknowledged.</param>
    /// <returns>
    /// The ids in <paramref name="leaseIds"/> whose leases had already ended, in order; empty if all messages were acknowledged.
    /// </returns>
    public Task<IReadOnlyList<string>> AckAsync(string name, IReadOnlyList<string> leaseIds, CancellationToken cancellationToken) =>
        consumers.AckAsync(queues.GetOrAdd(name), leaseIds, cancellationToken);

    /// <summary>
    /// Returns leased messages to the queue. A message that is rejected, or fails its last delivery, becomes a dead
    /// letter.
    /// </summary>
    /// <param name="delay">
    /// How long the messages stay hidden: null for the queue's backoff, or for no delay after a release. Ignored for dead letters.
    /// </param>
    /// <param name="cancellationToken">Stops waiting for the result. The messages may still be returned.</param>
    /// <param name="reason">The reason to store in the delivery history, of any length; null for none.</param>
    /// <param name="outcome">Failed, released or rejected.</param>
    /// <returns>The ids of the leases that had already ended.</returns>
    public async Task<IReadOnlyList<string>> NackAsync(
        string name,
        IReadOnlyList<string> leaseIds,
        TimeSpan? delay,
        CancellationToken cancellationToken,
        string? reason = null,
        DeliveryEnd outcome = DeliveryEnd.Failed
    )
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(delay ?? default, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(delay ?? default, NewMessage.MaxDelay);
        return await consumers.NackAsync(queues.GetOrAdd(name), leaseIds, outcome, delay, reason, cancellationToken);
    }

    /// <summary>Restarts the leases of messages.</summary>
    /// <param name="lease">The new duration, 500 ms to 24 h. If it is null or shorter, a lease keeps its duration.</param>
    /// <param name="cancellationToken">Cancels the call, at the latest when its write has ended. The write may still be applied.</param>
    public Task<ExtendResult> ExtendAsync(string name, IReadOnlyList<string> leaseIds, TimeSpan? lease, CancellationToken cancellationToken)
    {
        AcquireOptions.ThrowIfInvalidTtl(lease ?? TimeSpan.FromSeconds(1));
        ArgumentNullException.ThrowIfNull(leaseIds);
        return consumers.ExtendAsync(queues.GetOrAdd(name), leaseIds, lease, cancellationToken);
    }

    /// <summary>
    /// Reads a queue's settings and message counts. The result reflects every change that was acknowledged before the call.
    /// </summary>
    /// <returns>Null if the queue does not exist.</returns>
    public Task<QueueState?> GetAsync(string name, CancellationToken cancellationToken)
    {
        ResourceName.ThrowIfInvalid(name);
        return listing.ReadAsync(name, queues.Find(name)?.TailCache.Tail?.Tree, cancellationToken);
    }

    /// <summary>Lists queues sorted by name. Queues that are created or deleted during the call may be missing.</summary>
    /// <param name="prefix">The prefix that names must have; empty for all.</param>
    /// <param name="after">The name after which the page starts; empty for the first page.</param>
    /// <param name="limit">The page size, 1 to <see cref="PageRequest.MaxLimit"/>.</param>
    public Task<Page<QueueState>> ListAsync(string prefix, string after, int limit, CancellationToken cancellationToken) =>
        listing.ReadAsync(new PageRequest(prefix, after, limit), cancellationToken);

    /// <summary>Changes a queue's settings atomically if a condition holds, creating the queue if it does not exist.</summary>
    /// <param name="change">
    /// Returns the new settings, given the current ones or those of a new queue. It is called again after a conflict.
    /// </param>
    /// <param name="condition">The precondition on the current settings.</param>
    /// <returns>
    /// The queue with this request's settings, even if they have been replaced since; null if the condition did not hold.
    /// </returns>
    /// <inheritdoc cref="RemoveAsync" path="/exception"/>
    public async Task<QueueState?> SetAsync(
        string name,
        Func<QueueSettings, QueueSettings> change,
        StateCondition condition,
        KeyedRequest? key,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(change);
        ArgumentNullException.ThrowIfNull(condition);
        LocalQueue queue = queues.GetOrAdd(name);
        QueueSettings? settings = await idempotency.RunAsync(
            key,
            (record, deadline) =>
                editor.SetAsync(
                    queue.TailCache,
                    queue.Enqueues.RequestExclusiveAccess,
                    change,
                    condition,
                    record,
                    deadline,
                    cancellationToken
                ),
            outcome => QueueOutcomeSerializer.ParseSettings(outcome.Json)
        );
        if (settings is null)
        {
            return null;
        }

        return await ReadChangedAsync(name, state => state with { Settings = settings }, cancellationToken);
    }

    /// <summary>
    /// Reads a queue's state for the response to a successful change. <paramref name="change"/> reapplies the change to the state that was
    /// read, so that the response shows it even if another request has overwritten it since.
    /// </summary>
    private async Task<QueueState> ReadChangedAsync(string name, Func<QueueState, QueueState> change, CancellationToken cancellationToken)
    {
        try
        {
            return change(await GetAsync(name, cancellationToken) ?? new QueueState(name, QueueSettings.OfNewQueue));
        }
        catch (StoreUnavailableException e)
        {
            // The change is already committed, so do not rethrow StoreUnavailableException, which tells the client that nothing was
            // changed.
            throw new OutcomeUnknownException("The queue was changed, but could not be read.", e);
        }
    }

    /// <summary>Deletes a queue and all its messages if a condition holds. Their leases end at once.</summary>
    /// <param name="condition">The precondition on the current settings.</param>
    /// <param name="asOf">A <see cref="QueueState.AsOf"/> after which no message may have been enqueued; null for none.</param>
    /// <exception cref="QueueChangedException">The state that the request named has changed.</exception>
    public Task<RemoveResult> RemoveAsync(
        string name,
        StateCondition condition,
        KeyedRequest? key,
        CancellationToken cancellationToken,
        string? asOf = null
    )
    {
        ArgumentNullException.ThrowIfNull(condition);
        LocalQueue queue = queues.GetOrAdd(name);
        return idempotency.RunAsync(
            key,
            (record, deadline) =>
                editor.RemoveAsync(
                    queue.TailCache,
                    queue.Enqueues.RequestExclusiveAccess,
                    condition,
                    asOf,
                    record,
                    deadline,
                    cancellationToken
                ),
            _ => RemoveResult.Removed
        );
    }

    /// <summary>Pauses or resumes deliveries. A paused queue still accepts enqueues and acknowledgements.</summary>
    /// <param name="pauses">True to pause, false to resume.</param>
    /// <returns>The new state; null if the queue does not exist.</returns>
    /// <inheritdoc cref="RemoveAsync" path="/exception"/>
    public async Task<QueueState?> PauseAsync(string name, bool pauses, KeyedRequest? key, CancellationToken cancellationToken)
    {
        LocalQueue queue = queues.GetOrAdd(name);
        bool isApplied = await idempotency.RunAsync(
            key,
            (record, deadline) =>
                editor.PauseAsync(queue.TailCache, queue.Enqueues.RequestExclusiveAccess, pauses, record, deadline, cancellationToken),
            _ => true
        );
        if (!isApplied)
        {
            return null;
        }

        return await ReadChangedAsync(name, state => state with { IsPaused = pauses }, cancellationToken);
    }

    /// <summary>
    /// Whether the queue is paused according to this instance's cache. The value may be stale, but is current right after a dequeue that
    /// returned no messages, because that dequeue re-reads the queue.
    /// </summary>
    public bool IsPaused(string name) => queues.Find(name)?.TailCache.Tail is { Record.IsPaused: true };

    /// <summary>Creates the participant through which a transaction on several resources enqueues messages.</summary>
    internal EnqueueParticipant EnlistEnqueue(string name) => queues.GetOrAdd(name).Enqueues.NewParticipant();

    /// <summary>Creates the participant through which a transaction on several resources acknowledges messages.</summary>
    internal AckParticipant EnlistAck(string name, IReadOnlyList<string> leaseIds) => consumers.EnlistAck(queues.GetOrAdd(name), leaseIds);
}
