using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts.Queues;

/// <summary>The messages leased by a dequeue request.</summary>
/// <param name="Messages">The messages, in delivery order. Empty if no message became available within `waitMs`.</param>
/// <param name="Paused">Whether the queue is paused. Present only if `messages` is empty.</param>
public sealed record DequeueReply([property: Required] IReadOnlyList<MessageReply> Messages, bool? Paused = null);

/// <summary>A leased message.</summary>
/// <param name="MessageId">The message's id, which is the same in every delivery.</param>
/// <param name="LeaseId">
/// The lease id of this delivery, needed to ack, nack or extend it. It is like a receipt handle in SQS; keep it secret.
/// </param>
/// <param name="Body">The body, exactly as it was enqueued.</param>
/// <param name="Priority">The message's priority, from 0 (lowest) to 9 (highest).</param>
/// <param name="DeliveryCount">The number of times that the message has been delivered, including this delivery but not released ones.</param>
/// <param name="EnqueuedAt">When the message was enqueued (wall-clock time, for display).</param>
/// <param name="LeaseMs">How long the message is hidden from other consumers (the visibility timeout), in milliseconds.</param>
/// <param name="GroupId">The message group. Omitted if the message has none.</param>
/// <param name="Traceparent">The W3C `traceparent` header of the enqueue. Omitted if that request had no valid one.</param>
public sealed record MessageReply(
    [property: Required] string MessageId,
    [property: Required] string LeaseId,
    [property: Required] JsonText Body,
    [property: Required] int Priority,
    [property: Required] int DeliveryCount,
    [property: Required] DateTimeOffset EnqueuedAt,
    [property: Required] long LeaseMs,
    string? GroupId = null,
    string? Traceparent = null
);
