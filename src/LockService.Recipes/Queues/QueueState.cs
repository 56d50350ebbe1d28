using LockService.Store.Documents;

namespace LockService.Recipes.Queues;

/// <summary>The settings and message counts of a queue.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Settings">Its settings.</param>
public sealed record QueueState(string Name, QueueSettings Settings)
{
    /// <summary>The version of the settings, for use in a <see cref="StateCondition"/>. Equal settings have the same version.</summary>
    public long Version => Settings.Version;

    /// <summary>Whether deliveries are paused.</summary>
    public bool IsPaused { get; init; }

    /// <summary>Messages that can be leased.</summary>
    public long Ready { get; init; }

    /// <summary>Messages whose delay has not elapsed.</summary>
    public long Delayed { get; init; }

    /// <summary>Messages that are leased to a consumer.</summary>
    public long Leased { get; init; }

    /// <summary>Messages that have reached their maximum number of deliveries.</summary>
    public long DeadLettered { get; init; }

    /// <summary>
    /// The longest time since a message first became due, on ZooKeeper's wall clock, without dead letters; null if no message is due.
    /// </summary>
    public TimeSpan? OldestAge { get; init; }

    /// <summary>
    /// For how long the queue has had a due message but no acknowledgement, to about a minute. A postponed message counts from the
    /// end of its delay. Zero while the queue is paused.
    /// </summary>
    public TimeSpan WithoutProgress { get; init; }
}

/// <summary>The state of a message.</summary>
public enum MessageState
{
    /// <summary>The message can be leased.</summary>
    Ready,

    /// <summary>The message is hidden until its delay elapses.</summary>
    Delayed,

    /// <summary>The message is leased to a consumer.</summary>
    Leased,

    /// <summary>The message has reached its maximum number of deliveries and is a dead letter.</summary>
    Dead,
}

/// <summary>A message as it appears in a listing.</summary>
/// <param name="MessageId">Its id.</param>
/// <param name="State">The message's state.</param>
/// <param name="Body">The body, UTF-8 JSON.</param>
/// <param name="Priority">The priority, 0 to 9.</param>
/// <param name="DeliveryCount">How often it was delivered.</param>
/// <param name="EnqueuedAt">When the message was enqueued, on ZooKeeper's wall clock. Informational only.</param>
public sealed record ListedMessage(
    string MessageId,
    MessageState State,
    ReadOnlyMemory<byte> Body,
    int Priority,
    int DeliveryCount,
    DateTimeOffset EnqueuedAt
)
{
    /// <summary>Its group; null if it has none.</summary>
    public string? GroupId { get; init; }

    /// <summary>When the delay elapses, on ZooKeeper's wall clock; null if the message is not delayed.</summary>
    public DateTimeOffset? AvailableAt { get; init; }

    /// <summary>The last five deliveries at most, oldest first.</summary>
    public IReadOnlyList<PastDelivery> Deliveries { get; init; } = [];
}
