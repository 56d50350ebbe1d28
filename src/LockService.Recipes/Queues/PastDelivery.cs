using LockService.Store;

namespace LockService.Recipes.Queues;

/// <summary>One entry in a message's delivery history.</summary>
public sealed record PastDelivery : StoredRecord
{
    /// <summary>When the delivery began, in Unix milliseconds on ZooKeeper's wall clock. Informational only.</summary>
    public long AtMs { get; init; }

    /// <summary>The consumer's name; null if it gave none.</summary>
    public string? Owner { get; init; }

    /// <summary>How the delivery ended.</summary>
    public DeliveryEnd Ended { get; init; }

    /// <summary>The reason that the consumer gave with its nack; null for none.</summary>
    public string? Reason { get; init; }
}
