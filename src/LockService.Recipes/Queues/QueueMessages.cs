using System.Globalization;
using LockService.Recipes.Queueing;
using LockService.Recipes.Queueing.Backlog;
using LockService.Recipes.Queueing.Deliveries;
using LockService.Recipes.Queueing.Upkeep;

namespace LockService.Recipes;

/// <summary>The messages of queues as operators see them: none of this leases a message, and nothing but force changes one that a consumer has.</summary>
public sealed class QueueMessages
{
    private readonly QueueServices _services;
    private readonly DeliveryMoves _moves;
    private readonly Func<string, KnownQueue> _find;

    /// <param name="services">What the steps share.</param>
    /// <param name="moves">What becomes of messages.</param>
    /// <param name="find">What this instance knows of a queue; fails for what is no name, and while the instance is shutting down.</param>
    internal QueueMessages(QueueServices services, DeliveryMoves moves, Func<string, KnownQueue> find) =>
        (_services, _moves, _find) = (services, moves, find);

    /// <summary>Shows messages in the order in which they leave.</summary>
    /// <param name="name">The queue.</param>
    /// <param name="state">In which state.</param>
    /// <param name="after">The id of the message behind which to begin; empty to begin at the first.</param>
    /// <param name="limit">The most messages; fewer come if their bodies have more than 4 MiB.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <returns>Null if there is no such queue.</returns>
    /// <exception cref="StoreUnavailableException">They could not be read in time.</exception>
    /// <exception cref="DrainingException">This instance is shutting down.</exception>
    public Task<Page<SeenMessage>?> ListAsync(string name, MessageState state, string after, int limit, CancellationToken cancellation)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, 1);
        _find(name);
        return new MessageListing(_services).ReadAsync(name, state, after, limit, cancellation);
    }

    /// <summary>Shows one message. Sees every change acknowledged before.</summary>
    /// <returns>Null if there is no such message, or no such queue.</returns>
    /// <inheritdoc cref="ListAsync" path="/exception"/>
    public Task<SeenMessage?> FindAsync(string name, string messageId, CancellationToken cancellation)
    {
        _find(name);
        return new MessageListing(_services).FindAsync(name, messageId, cancellation);
    }

    /// <summary>Lets a message be delivered at another time, or with another priority. A dead letter that gets a delay is delivered again.</summary>
    /// <param name="name">The queue.</param>
    /// <param name="messageId">The message.</param>
    /// <param name="delay">How long it stays hidden from now on; zero if it is ready at once, null for as long as before.</param>
    /// <param name="priority">0 to 9; null for the same. With another one it comes behind those that have it, and has another id.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <returns>What became of it, and the message's id after it.</returns>
    /// <inheritdoc cref="Queues.AckAsync" path="/exception"/>
    public Task<(MessageChange Change, string MessageId)> ChangeAsync(
        string name,
        string messageId,
        TimeSpan? delay,
        int? priority,
        KeyedRequest? key,
        CancellationToken cancellation
    )
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(delay ?? default, NewMessage.LongestDelay);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(priority ?? 0, MessageName.Priorities);
        var changes = new MessageChanges(_find(name), _services, _moves);
        return _services.Keyed.RunAsync(
            key,
            (record, deadline) => changes.ChangeAsync(messageId, delay, priority, record, deadline, cancellation),
            outcome => (MessageChange.Done, QueueOutcome.Parse(outcome.Json)[0])
        );
    }

    /// <summary>Removes a message.</summary>
    /// <param name="name">The queue.</param>
    /// <param name="messageId">The message.</param>
    /// <param name="isForced">Whether also while a consumer has it, whose lease then ends at once.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <inheritdoc cref="Queues.AckAsync" path="/exception"/>
    public Task<MessageChange> RemoveAsync(string name, string messageId, bool isForced, KeyedRequest? key, CancellationToken cancellation)
    {
        var changes = new MessageChanges(_find(name), _services, _moves);
        return _services.Keyed.RunAsync(
            key?.Ending(),
            (record, deadline) => changes.RemoveAsync(messageId, isForced, record, deadline, cancellation),
            _ => MessageChange.Done
        );
    }

    /// <summary>Removes all messages that are in a state.</summary>
    /// <param name="name">The queue.</param>
    /// <param name="state">In which; null for all but those that consumers have.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <param name="cancellation">Stops; what is removed stays so.</param>
    /// <returns>How many; null if there is no such queue.</returns>
    /// <inheritdoc cref="Queues.AckAsync" path="/exception"/>
    public Task<long?> PurgeAsync(string name, MessageState? state, KeyedRequest? key, CancellationToken cancellation)
    {
        ArgumentOutOfRangeException.ThrowIfEqual(state ?? default, MessageState.Leased);
        var changes = new BacklogChanges(_find(name), _services, _moves);
        MessageState[] states = state is { } one ? [one] : [MessageState.Ready, MessageState.Delayed, MessageState.Dead];
        return _services.Keyed.RunAsync(key?.Ending(), (record, _) => changes.PurgeAsync(states, record, cancellation), CountIn);
    }

    /// <summary>Makes dead letters ready again, at their old places and as if they had never been delivered.</summary>
    /// <param name="name">The queue.</param>
    /// <param name="messageIds">Which of them; null for all.</param>
    /// <param name="max">The most dead letters.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <param name="cancellation">Stops; what is back stays so.</param>
    /// <returns>How many; null if there is no such queue.</returns>
    /// <inheritdoc cref="Queues.AckAsync" path="/exception"/>
    public Task<long?> RedriveAsync(
        string name,
        IReadOnlyList<string>? messageIds,
        long max,
        KeyedRequest? key,
        CancellationToken cancellation
    )
    {
        var changes = new BacklogChanges(_find(name), _services, _moves);
        return _services.Keyed.RunAsync(key, (record, _) => changes.RedriveAsync(messageIds, max, record, cancellation), CountIn);
    }

    /// <summary>Opens a stream of the messages that become dead letters; dispose it to stop.</summary>
    /// <param name="name">The queue. There need not be one yet.</param>
    /// <param name="lastEventId">The id of the last event of an earlier stream, to go on behind it if that is still known; null for none.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    /// <exception cref="TooManyWaitersException">This instance serves as many streams as it may.</exception>
    public async Task<Subscription<QueueEvent>> ListenAsync(string name, string? lastEventId, CancellationToken cancellation)
    {
        ResourceName.ThrowIfInvalid(name);
        string path = new QueueTree(_services.Options.Root, name, "").Pointer;
        return new Subscription<QueueEvent>(
            _services,
            await _services.Feeds.ListenAsync(path, () => new DeadLetterFeed(_services, name, path), cancellation).ConfigureAwait(false),
            async token => new QueueEvent(QueueEventType.Resync, name)
            {
                State = await new QueueListing(_services).ReadAsync(name, token).ConfigureAwait(false)
                    ?? new QueueState(name, new QueueSettings()),
            },
            lastEventId
        );
    }

    private static long? CountIn(Store.Idempotency.StoredOutcome outcome) =>
        long.Parse(QueueOutcome.Parse(outcome.Json)[0], CultureInfo.InvariantCulture);
}

/// <summary>What became of the change of a message.</summary>
public enum MessageChange
{
    /// <summary>It was made.</summary>
    Done,

    /// <summary>Nothing: there is no such message.</summary>
    NotFound,

    /// <summary>Nothing: a consumer has the message.</summary>
    Leased,
}
