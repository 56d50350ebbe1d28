using LockService.Store;

namespace LockService.Recipes.Queues;

/// <summary>One entry in a message's delivery history.</summary>
public sealed record PastDelivery : StoredRecord
{
    /// <summary>When the delivery began, in Unix milliseconds on ZooKeeper's wall clock. Informational only.</summary>
    public long AtMs { get; init; }

    /// <summary>
    /// When the delivery began to count against <see cref="QueueSettings.MaxHold"/>, in milliseconds of the shared clock; 0 if it has not.
    /// </summary>
    /// <remarks>It is not a field of the delivery record, whose unknown fields an older instance copies into the next delivery.</remarks>
    public long HeldSince { get; init; }

    /// <summary>The consumer's name; null if it gave none.</summary>
    public string? Owner { get; init; }

    /// <summary>How the delivery ended.</summary>
    public DeliveryEnd Ended { get; init; }

    /// <summary>The reason of the consumer's nack, or why the service ended the delivery; null for none.</summary>
    public string? Reason { get; init; }
}
