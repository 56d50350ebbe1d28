using System.Text.Json;
using LockService.Contracts;
using LockService.Recipes;

namespace LockService.Api.Queues;

/// <summary>Queues, from the terms of the recipes to those of the contract and back.</summary>
internal static class QueueTranslation
{
    internal static Recipes.NewMessage ToRecipe(this Contracts.NewMessage message) =>
        new(message.Body.Utf8)
        {
            Priority = (int)message.Priority,
            Delay = TimeSpan.FromMilliseconds(message.DelayMs),
            TimeToLive = message.TtlMs is { } ttl ? TimeSpan.FromMilliseconds(ttl) : null,
            DeduplicationKey = message.DeduplicationKey,
            GroupId = message.GroupId,
        };

    /// <summary>The ids as the request wants them: one, or one for each of its messages.</summary>
    internal static EnqueueReply ToReply(this EnqueueRequest request, IReadOnlyList<string> ids) =>
        request.Messages is null ? new EnqueueReply(ids[0]) : new EnqueueReply(MessageIds: ids);

    internal static QueueSettings ToRecipe(this SetQueueRequest request) =>
        new()
        {
            MaxLength = (int)request.MaxLength,
            MaxDeliveries = (int)request.MaxDeliveries,
            Backoff = TimeSpan.FromMilliseconds(request.BackoffMs),
            MaxBackoff = TimeSpan.FromMilliseconds(request.MaxBackoffMs),
            OnDeadLetter = (Recipes.DeadLetterEffect)request.OnDeadLetter,
            Deduplicate = (Recipes.DeduplicationScope)request.Deduplicate,
            DeduplicationWindow = TimeSpan.FromMilliseconds(request.DeduplicationWindowMs),
        };

    internal static QueueReply ToReply(this QueueState queue) =>
        new(
            queue.Name,
            queue.Ready,
            queue.Delayed,
            queue.Leased,
            queue.DeadLettered,
            queue.OldestAge?.ToMilliseconds(),
            queue.IsPaused,
            queue.Settings.ToReply()
        );

    internal static EventStream ToStream(this Subscription<QueueEvent> events) =>
        new(events, async (most, cancellation) => events.IsOver ? null : [.. (await events.ReadAsync(most, cancellation)).Select(ToSent)]);

    private static SentEvent ToSent(QueueEvent one) =>
        one.State is { } state
            ? new("resync", one.Id, JsonSerializer.SerializeToUtf8Bytes(state.ToReply(), ContractJson.Of<QueueReply>()))
            : new(
                "dead-lettered",
                one.Id,
                JsonSerializer.SerializeToUtf8Bytes(new QueueEventReply(one.Name, one.MessageId!), ContractJson.Of<QueueEventReply>())
            );

    private static QueueSettingsReply ToReply(this QueueSettings settings) =>
        new(
            settings.MaxLength,
            settings.MaxDeliveries,
            settings.Backoff.ToMilliseconds(),
            settings.MaxBackoff.ToMilliseconds(),
            (Contracts.DeadLetterEffect)settings.OnDeadLetter,
            (Contracts.DeduplicationScope)settings.Deduplicate,
            settings.DeduplicationWindow.ToMilliseconds()
        );

    internal static QueueMessageReply ToReply(this SeenMessage message) =>
        new(
            message.MessageId,
            MessageQuery.States[(int)message.State],
            new JsonText(message.Body),
            message.Priority,
            message.DeliveryCount,
            message.EnqueuedAt,
            [
                .. message.Deliveries.Select(delivery => new DeliveryReply(
                    DateTimeOffset.FromUnixTimeMilliseconds(delivery.AtMs),
                    (Contracts.DeliveryEnd)delivery.Ended,
                    delivery.Owner,
                    delivery.Reason
                )),
            ],
            message.GroupId,
            message.AvailableAt
        );

    internal static MessageReply ToReply(this LeasedMessage message) =>
        new(
            message.MessageId,
            message.LeaseId,
            new JsonText(message.Body),
            message.Priority,
            message.DeliveryCount,
            message.EnqueuedAt,
            message.Lease.ToMilliseconds()
        );
}
