using LockService.Recipes.Queues.Storage;

namespace LockService.Recipes.Queues;

/// <summary>A message that was leased to a consumer.</summary>
/// <param name="MessageId">The message's id, which is the same for every delivery.</param>
/// <param name="LeaseId">The secret that acknowledges this delivery.</param>
/// <param name="Body">The body, UTF-8 JSON.</param>
/// <param name="Priority">The priority, 0 to 9.</param>
/// <param name="DeliveryCount">1 at the first delivery. Released deliveries do not count.</param>
/// <param name="EnqueuedAt">When the message was enqueued, on ZooKeeper's wall clock. Informational only.</param>
/// <param name="Lease">
/// How long the message is hidden from other consumers. The client counts this time from when it sent the request, plus the time that the
/// request waited for a message.
/// </param>
/// <param name="GroupId">The message's group; null for none.</param>
/// <param name="Traceparent">The producer's trace context; null for none.</param>
public sealed record LeasedMessage(
    string MessageId,
    string LeaseId,
    ReadOnlyMemory<byte> Body,
    int Priority,
    int DeliveryCount,
    DateTimeOffset EnqueuedAt,
    TimeSpan Lease,
    string? GroupId,
    string? Traceparent
)
{
    internal static LeasedMessage Of(DeliveryId id, MessageContent content, int deliveryCount, TimeSpan lease) =>
        new(
            DeliveryId.MessageId(id.Incarnation, id.Message),
            id.ToLeaseId(),
            content.Body,
            id.Message.Priority,
            deliveryCount,
            DateTimeOffset.FromUnixTimeMilliseconds(content.EnqueuedAtMs),
            lease,
            content.GroupId,
            content.Traceparent
        );
}
