namespace LockService.Recipes.Queues;

/// <summary>A message as it appears in a listing.</summary>
/// <param name="Body">The body, UTF-8 JSON.</param>
/// <param name="Priority">The priority, 0 to 9.</param>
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
    /// <summary>The condition for a change. It changes with the state and with each delivery, but not with an extension.</summary>
    public string Version { get; init; } = "";

    /// <summary>The consumer that holds the message; null if the message is not leased, or if the consumer gave no name.</summary>
    public string? Owner { get; init; }

    /// <summary>The time since the current delivery began; null if the message is not leased.</summary>
    public TimeSpan? HeldFor { get; init; }

    /// <summary>About how long until the lease expires unless it is extended; null if the message is not leased.</summary>
    public TimeSpan? Remaining { get; init; }

    /// <summary>The time until the message's TTL expires; null if it has none. A leased message is deleted only when its lease ends.</summary>
    public TimeSpan? ExpiresIn { get; init; }

    /// <summary>Whether the message is leased, but an operator has revoked the lease.</summary>
    public bool IsRevoked { get; init; }

    /// <summary>The id of the dead letter behind which the message waits; null if there is none. Not set in a list of all groups.</summary>
    public string? BlockedBy { get; init; }

    /// <summary>Whether the message is a dead letter behind which its group waits.</summary>
    public bool BlocksGroup { get; init; }

    /// <summary>Its group; null if it has none.</summary>
    public string? GroupId { get; init; }

    /// <summary>When the delay elapses, on ZooKeeper's wall clock; null if the message is not delayed.</summary>
    public DateTimeOffset? AvailableAt { get; init; }

    /// <summary>The last five deliveries at most, oldest first.</summary>
    public IReadOnlyList<PastDelivery> Deliveries { get; init; } = [];
}
