using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;
using LockService.Contracts.Json;

namespace LockService.Contracts;

/// <summary>A queue.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Ready">Messages that can be leased.</param>
/// <param name="Delayed">Messages that are hidden until their delays are over.</param>
/// <param name="Leased">Messages on lease.</param>
/// <param name="DeadLettered">Messages that were delivered too often.</param>
/// <param name="OldestAgeMs">How long ago the oldest message that is no dead letter was enqueued, by ZooKeeper's wall clock; null if there is none.</param>
/// <param name="Paused">Whether nobody gets messages until the queue is resumed.</param>
/// <param name="Settings">Its settings.</param>
public sealed record QueueReply(
    [property: Required] string Name,
    [property: Required] long Ready,
    [property: Required] long Delayed,
    [property: Required] long Leased,
    [property: Required] long DeadLettered,
    [property: Required, JsonIgnore(Condition = JsonIgnoreCondition.Never)] long? OldestAgeMs,
    [property: Required] bool Paused,
    [property: Required] QueueSettingsReply Settings
);

/// <summary>The data of an event of a queue, except `resync`, whose data is the queue's state.</summary>
/// <param name="Name">The queue.</param>
/// <param name="MessageId">The message that has become a dead letter.</param>
public sealed record QueueEventReply([property: Required] string Name, [property: Required] string MessageId);

/// <summary>A page of queues.</summary>
/// <param name="Items">The queues in the order of their names.</param>
/// <param name="Next">What to give as `after` to get the next page; null if this is the last one.</param>
/// <param name="Prefixes">With `delimiter`: how names begin that go on below this level, up to the slash. Left out without it.</param>
public sealed record QueueListReply(
    [property: Required] IReadOnlyList<QueueReply> Items,
    [property: Required, JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Next,
    IReadOnlyList<string>? Prefixes = null
);

/// <summary>The settings of a queue.</summary>
/// <param name="MaxLength">The most messages, dead letters not counted.</param>
/// <param name="MaxDeliveries">After how many deliveries a message becomes a dead letter; 0 for never.</param>
/// <param name="BackoffMs">How long a message stays hidden after its first delivery has failed, doubled after each further one.</param>
/// <param name="MaxBackoffMs">The longest time that `backoffMs` grows to.</param>
/// <param name="OnDeadLetter">What a dead letter means for its group.</param>
/// <param name="Deduplicate">For how long deduplication keys keep other messages out.</param>
/// <param name="DeduplicationWindowMs">How long deduplication keys are remembered.</param>
public sealed record QueueSettingsReply(
    [property: Required] long MaxLength,
    [property: Required] long MaxDeliveries,
    [property: Required] long BackoffMs,
    [property: Required] long MaxBackoffMs,
    [property: Required] DeadLetterEffect OnDeadLetter,
    [property: Required] DeduplicationScope Deduplicate,
    [property: Required] long DeduplicationWindowMs
);

/// <summary>Messages of a queue, in the order in which they leave.</summary>
/// <param name="Items">The messages.</param>
/// <param name="Next">What to give as `after` to get the next page; null if this is the last one.</param>
public sealed record QueueMessagesReply(
    [property: Required] IReadOnlyList<QueueMessageReply> Items,
    [property: Required, JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Next
);

/// <summary>A message as it is in the queue.</summary>
/// <param name="MessageId">Its id.</param>
/// <param name="State">`ready`, `delayed`, `leased` or `dead`.</param>
/// <param name="Body">The body as it was sent.</param>
/// <param name="Priority">Its priority.</param>
/// <param name="DeliveryCount">How often it was delivered.</param>
/// <param name="EnqueuedAt">When it was put into the queue; for people to read.</param>
/// <param name="Deliveries">Its last deliveries, at most 5, the latest one last.</param>
/// <param name="GroupId">Its group, if it has one.</param>
/// <param name="AvailableAt">When its delay is over, if it is delayed; for people to read.</param>
public sealed record QueueMessageReply(
    [property: Required] string MessageId,
    [property: Required] string State,
    [property: Required] JsonText Body,
    [property: Required] int Priority,
    [property: Required] int DeliveryCount,
    [property: Required] DateTimeOffset EnqueuedAt,
    [property: Required] IReadOnlyList<DeliveryReply> Deliveries,
    string? GroupId = null,
    DateTimeOffset? AvailableAt = null
);

/// <summary>A delivery of a message.</summary>
/// <param name="At">When it began; for people to read.</param>
/// <param name="Ended">How it ended.</param>
/// <param name="Owner">Who got the message.</param>
/// <param name="Reason">Why it was given back, if that was said.</param>
public sealed record DeliveryReply(
    [property: Required] DateTimeOffset At,
    [property: Required] DeliveryEnd Ended,
    string? Owner = null,
    string? Reason = null
);

/// <summary>How a delivery ended.</summary>
[JsonConverter(typeof(WordConverter<DeliveryEnd>))]
public enum DeliveryEnd
{
    /// <summary>It has not: a consumer has the message.</summary>
    Leased,

    /// <summary>The consumer gave the message back.</summary>
    Nacked,

    /// <summary>The lease ended without an acknowledgement.</summary>
    Expired,
}

/// <summary>What a purge did.</summary>
/// <param name="Purged">How many messages were removed.</param>
public sealed record PurgeReply([property: Required] long Purged);

/// <summary>What a redrive did.</summary>
/// <param name="Redriven">How many dead letters are ready again.</param>
public sealed record RedriveReply([property: Required] long Redriven);
