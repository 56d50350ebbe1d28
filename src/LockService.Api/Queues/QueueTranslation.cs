using System.Diagnostics;
using LockService.Api.Http;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Api.Responses;
using LockService.Contracts;
using LockService.Contracts.Queues;
using LockService.Recipes.Queues;

namespace LockService.Api.Queues;

/// <summary>Maps between the recipes' queue types and the API's request and response types.</summary>
internal static class QueueTranslation
{
    /// <summary>The request's <c>traceparent</c> header in version 00; null if it is missing or invalid.</summary>
    internal static string? TraceparentOf(HttpContext context) =>
        ActivityContext.TryParse(context.Request.Headers.TraceParent, null, out ActivityContext parent)
            ? $"00-{parent.TraceId}-{parent.SpanId}-{(int)parent.TraceFlags:x2}"
            : null;

    internal static Recipes.Queues.NewMessage[] ToRecipe(this EnqueueRequest request, string? traceparent) =>
        [.. request.All.Select(message => message.ToRecipe(traceparent))];

    private static Recipes.Queues.NewMessage ToRecipe(this Contracts.Queues.NewMessage message, string? traceparent) =>
        new(message.Body.Utf8)
        {
            Priority = (int)message.Priority,
            Delay = TimeSpan.FromMilliseconds(message.DelayMs),
            TimeToLive = Durations.FromMilliseconds(message.TtlMs),
            DeduplicationKey = message.DeduplicationKey,
            GroupId = message.GroupId,
            Traceparent = traceparent,
        };

    /// <summary>Returns one id for a single message, or a list of ids for a batch.</summary>
    internal static EnqueueReply ToReply(this EnqueueRequest request, IReadOnlyList<EnqueueResult> results) =>
        request.Messages is null
            ? new EnqueueReply(results[0].MessageId, Duplicate: results[0].IsDuplicate)
            : new EnqueueReply(
                MessageIds: [.. results.Select(result => result.MessageId)],
                Duplicates: [.. results.Select(result => result.IsDuplicate)]
            );

    internal static Recipes.Queues.DeliveryEnd ToRecipe(this NackOutcome outcome) =>
        outcome switch
        {
            NackOutcome.Released => Recipes.Queues.DeliveryEnd.Released,
            NackOutcome.Rejected => Recipes.Queues.DeliveryEnd.Rejected,
            _ => Recipes.Queues.DeliveryEnd.Failed,
        };

    /// <returns>Null for every state except leased.</returns>
    internal static MessageState? ToRecipe(this PurgedState state) =>
        state switch
        {
            PurgedState.Ready => MessageState.Ready,
            PurgedState.Delayed => MessageState.Delayed,
            PurgedState.Dead => MessageState.Dead,
            _ => null,
        };

    /// <summary>Returns the settings with the fields that the request has replaced.</summary>
    /// <exception cref="ProblemException">The request contradicts a setting that it omits.</exception>
    internal static QueueSettings ApplyTo(this SetQueueRequest request, QueueSettings current)
    {
        QueueSettings changed = current with
        {
            MaxLength = (int?)request.MaxLength ?? current.MaxLength,
            MaxDeliveries = (int?)request.MaxDeliveries ?? current.MaxDeliveries,
            Backoff = Durations.FromMilliseconds(request.BackoffMs) ?? current.Backoff,
            MaxBackoff = Durations.FromMilliseconds(request.MaxBackoffMs) ?? current.MaxBackoff,
            OnDeadLetter = (Recipes.Queues.DeadLetterEffect?)request.OnDeadLetter ?? current.OnDeadLetter,
            Deduplicate = (Recipes.Queues.DeduplicationScope?)request.Deduplicate ?? current.Deduplicate,
            DeduplicationWindow = Durations.FromMilliseconds(request.DeduplicationWindowMs) ?? current.DeduplicationWindow,
            MaxHold = Durations.FromMilliseconds(request.MaxHoldMs) ?? current.MaxHold,
        };
        if (changed.Backoff > changed.MaxBackoff)
        {
            (long backoff, long limit) = (changed.Backoff.ToMilliseconds(), changed.MaxBackoff.ToMilliseconds());
            throw new ProblemException(
                InvalidRequest.For(
                    "backoffMs",
                    $"must not be greater than maxBackoffMs ({limit}), but would be {backoff}. Set both fields."
                )
            );
        }

        return changed;
    }

    internal static QueueReply ToReply(this QueueState queue) =>
        new(
            queue.Name,
            queue.Ready,
            queue.Delayed,
            queue.Leased,
            queue.DeadLettered,
            queue.OldestAge?.ToMilliseconds(),
            queue.IsPaused,
            queue.Settings.ToReply(),
            queue.WithoutProgress > Durations.MinReportedStall ? queue.WithoutProgress.ToMilliseconds() : null,
            queue.AsOf,
            queue.BlockedGroups.Count == 0
                ? null
                : [.. queue.BlockedGroups.Select(group => new BlockedGroupReply(group.GroupId, group.MessageId))]
        );

    internal static SentEvent ToSent(QueueEvent change) =>
        change.State is { } state
            ? SentEvent.Of("resync", change.Id, state.ToReply())
            : SentEvent.Of("dead-lettered", change.Id, new QueueEventReply(change.Name, change.MessageId!));

    private static QueueSettingsReply ToReply(this QueueSettings settings) =>
        new(
            settings.MaxLength,
            settings.MaxDeliveries,
            settings.Backoff.ToMilliseconds(),
            settings.MaxBackoff.ToMilliseconds(),
            (Contracts.Queues.DeadLetterEffect)settings.OnDeadLetter,
            (Contracts.Queues.DeduplicationScope)settings.Deduplicate,
            settings.DeduplicationWindow.ToMilliseconds()
        )
        {
            MaxHoldMs = settings.MaxHold.ToMilliseconds(),
        };

    internal static QueueMessageReply ToReply(this ListedMessage message) =>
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
                    (Contracts.Queues.DeliveryEnd)delivery.Ended,
                    delivery.Owner,
                    delivery.Reason
                )),
            ],
            message.GroupId,
            message.AvailableAt,
            message.Version,
            message.Owner,
            message.HeldFor?.ToMilliseconds(),
            message.BlocksGroup ? true : null
        )
        {
            RemainingMs = message.Remaining?.ToMilliseconds(),
            ExpiresInMs = message.ExpiresIn?.ToMilliseconds(),
            Revoked = message.IsRevoked ? true : null,
            BlockedBy = message.BlockedBy,
        };

    internal static MessageReply ToReply(this LeasedMessage message) =>
        new(
            message.MessageId,
            message.LeaseId,
            new JsonText(message.Body),
            message.Priority,
            message.DeliveryCount,
            message.EnqueuedAt,
            message.Lease.ToMilliseconds(),
            message.GroupId,
            message.Traceparent
        );
}
