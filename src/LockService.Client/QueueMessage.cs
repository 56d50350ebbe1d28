using System.Text.Json.Serialization;
using LockService.Contracts.Queues;

namespace LockService.Client;

/// <summary>A message that was delivered to a consumer.</summary>
/// <typeparam name="T">The body's type.</typeparam>
/// <param name="MessageId">The message's id, which is the same in every delivery. Use it to detect duplicates.</param>
/// <param name="Body">The deserialized body.</param>
public sealed record QueueMessage<T>(string MessageId, T Body)
{
    /// <summary>The number of this delivery, starting at 1.</summary>
    public int DeliveryCount { get; init; } = 1;

    /// <summary>The priority, from 0 to 9.</summary>
    public int Priority { get; init; }

    /// <summary>When the message was enqueued, by the service's wall clock.</summary>
    public DateTimeOffset EnqueuedAt { get; init; }

    /// <summary>The <see cref="EnqueueOptions.GroupId"/>; null if the message has none.</summary>
    public string? GroupId { get; init; }

    /// <summary>The W3C <c>traceparent</c> of the enqueue, to which the handler's span links; null if the producer sent none.</summary>
    public string? TraceParent { get; init; }

    /// <summary>The secret that identifies this delivery, for use in a transaction. It is left out of JSON and <see cref="ToString"/>.</summary>
    [JsonIgnore]
    public string LeaseId { get; init; } = "";

    /// <summary>Describes the message for logs.</summary>
    public override string ToString() => $"QueueMessage {{ MessageId = {MessageId}, DeliveryCount = {DeliveryCount}, Body = {Body} }}";

    internal static QueueMessage<T> Of(MessageReply message, T body) =>
        new(message.MessageId, body)
        {
            DeliveryCount = message.DeliveryCount,
            Priority = message.Priority,
            EnqueuedAt = message.EnqueuedAt,
            GroupId = message.GroupId,
            TraceParent = message.Traceparent,
            LeaseId = message.LeaseId,
        };
}
