using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;
using LockService.Contracts.Json;

namespace LockService.Contracts.Queues;

/// <summary>The message counts and settings of a queue.</summary>
/// <param name="Name">The queue's name.</param>
/// <param name="Ready">The number of messages that are ready for delivery.</param>
/// <param name="Delayed">The number of messages whose delay has not elapsed.</param>
/// <param name="Leased">The number of messages that are leased to consumers (in flight).</param>
/// <param name="DeadLettered">The number of dead letters: messages that were rejected or reached `maxDeliveries`.</param>
/// <param name="OldestAgeMs">
/// The age of the oldest message in milliseconds, counted from when it first became due or was redriven. Dead letters and messages in their
/// initial delay do not count. Null if the queue has no message that counts.
/// </param>
/// <param name="Paused">Whether delivery is paused.</param>
/// <param name="Settings">The queue's settings.</param>
/// <param name="StalledMs">
/// For how long the queue has had a due message but no acknowledgement, in milliseconds and accurate to about a minute. Omitted below 2
/// minutes, and while the queue is paused. A message that was released with a delay is not due until that delay ends.
/// </param>
/// <param name="AsOf">
/// An opaque value that marks the moment at which this state was read. Send it with a purge, a redrive or the deletion of the queue, so
/// that the request cannot affect messages that you have not seen.
/// </param>
/// <param name="BlockedGroups">
/// Up to 10 message groups that wait behind a dead letter, found among the newest dead letters. Omitted if there are none, and in a list of
/// queues. To find all of them, list the dead letters and check `blocksGroup`.
/// </param>
public sealed record QueueReply(
    [property: Required] string Name,
    [property: Required] long Ready,
    [property: Required] long Delayed,
    [property: Required] long Leased,
    [property: Required] long DeadLettered,
    [property: Required, JsonIgnore(Condition = JsonIgnoreCondition.Never)] long? OldestAgeMs,
    [property: Required] bool Paused,
    [property: Required] QueueSettingsReply Settings,
    long? StalledMs = null,
    string? AsOf = null,
    IReadOnlyList<BlockedGroupReply>? BlockedGroups = null
);

/// <summary>A message group whose messages are not delivered until its dead letter is redriven or deleted.</summary>
/// <param name="GroupId">The group.</param>
/// <param name="MessageId">The id of the dead letter.</param>
public sealed record BlockedGroupReply([property: Required] string GroupId, [property: Required] string MessageId);

/// <summary>The data of a queue event. The `resync` event carries the queue's state instead.</summary>
/// <param name="Name">The queue's name.</param>
/// <param name="MessageId">The id of the message that was dead-lettered.</param>
public sealed record QueueEventReply([property: Required] string Name, [property: Required] string MessageId);

/// <summary>A page of queues.</summary>
/// <param name="Items">The queues, sorted by name.</param>
/// <param name="Next">The cursor to pass as `after` to get the next page, or null on the last page.</param>
/// <param name="Prefixes">
/// The common prefixes of the names below this level, each ending in a slash, like subdirectories. Present only if `delimiter` was given.
/// </param>
/// <param name="Unreadable">The resources in this range whose stored data cannot be read. Omitted if there are none.</param>
public sealed record QueueListReply(
    [property: Required] IReadOnlyList<QueueReply> Items,
    [property: Required, JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Next,
    IReadOnlyList<string>? Prefixes = null,
    IReadOnlyList<UnreadableReply>? Unreadable = null
);

/// <summary>The settings of a queue.</summary>
/// <param name="MaxLength">The maximum number of messages in the queue. Leased and delayed messages count; dead letters do not.</param>
/// <param name="MaxDeliveries">The number of failed deliveries after which a message becomes a dead letter. 0 means no limit.</param>
/// <param name="BackoffMs">
/// The delay after a message's first failed or expired delivery, in milliseconds. It doubles with each further one, and random jitter
/// shortens it by up to half.
/// </param>
/// <param name="MaxBackoffMs">The upper limit of the redelivery delay, in milliseconds.</param>
/// <param name="OnDeadLetter">
/// What happens to a message group when one of its messages is dead-lettered: `continue` delivers the next message, and `stop` blocks the
/// group until the dead letter is redriven or deleted.
/// </param>
/// <param name="Deduplicate">
/// How long a deduplication key is remembered: `window` for `deduplicationWindowMs`, or `until-acked` for as long as its message is in the
/// queue.
/// </param>
/// <param name="DeduplicationWindowMs">How long a deduplication key is remembered if `deduplicate` is `window`, in milliseconds.</param>
public sealed record QueueSettingsReply(
    [property: Required] long MaxLength,
    [property: Required] long MaxDeliveries,
    [property: Required] long BackoffMs,
    [property: Required] long MaxBackoffMs,
    [property: Required] DeadLetterEffect OnDeadLetter,
    [property: Required] DeduplicationScope Deduplicate,
    [property: Required] long DeduplicationWindowMs
)
{
    /// <summary>The time after a dequeue from which its leases cannot be extended, in milliseconds. 0 means no limit.</summary>
    public long MaxHoldMs { get; init; }
}

/// <summary>A page of a queue's messages, by priority and age.</summary>
/// <param name="Items">The messages.</param>
/// <param name="Next">The cursor to pass as `after` to get the next page, or null on the last page.</param>
public sealed record QueueMessagesReply(
    [property: Required] IReadOnlyList<QueueMessageReply> Items,
    [property: Required, JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Next
);

/// <summary>A message in a queue, with its state and delivery history.</summary>
/// <param name="MessageId">The message's id.</param>
/// <param name="State">`ready`, `delayed`, `leased` or `dead`.</param>
/// <param name="Body">The body, exactly as it was enqueued.</param>
/// <param name="Priority">The message's priority, from 0 (lowest) to 9 (highest).</param>
/// <param name="DeliveryCount">The number of times that the message has been delivered, not counting released deliveries.</param>
/// <param name="EnqueuedAt">When the message was enqueued (wall-clock time, for display).</param>
/// <param name="Deliveries">The last five deliveries at most, oldest first.</param>
/// <param name="GroupId">The message group. Omitted if the message has none.</param>
/// <param name="AvailableAt">When a delayed message becomes ready (wall-clock time, for display). Omitted in other states.</param>
/// <param name="Version">
/// An opaque value that changes with the message's state and with each delivery, but not with an extension or a revocation. Send it to
/// make a change conditional.
/// </param>
/// <param name="Owner">The `owner` of the consumer that holds the message. Omitted unless the message is leased.</param>
/// <param name="HeldMs">The time since the current delivery began, in milliseconds. Omitted unless the message is leased.</param>
/// <param name="BlocksGroup">True if the message is a dead letter behind which its group waits. Omitted otherwise.</param>
public sealed record QueueMessageReply(
    [property: Required] string MessageId,
    [property: Required] string State,
    [property: Required] JsonText Body,
    [property: Required] int Priority,
    [property: Required] int DeliveryCount,
    [property: Required] DateTimeOffset EnqueuedAt,
    [property: Required] IReadOnlyList<DeliveryReply> Deliveries,
    string? GroupId = null,
    DateTimeOffset? AvailableAt = null,
    string? Version = null,
    string? Owner = null,
    long? HeldMs = null,
    bool? BlocksGroup = null
)
{
    /// <summary>The time until the lease expires unless it is extended, in milliseconds (for display). Omitted unless the message is leased.</summary>
    public long? RemainingMs { get; init; }

    /// <summary>
    /// The time until the message's `ttlMs` expires, in milliseconds. A leased message then stays, with 0, until its lease ends. Omitted if
    /// the message has no TTL.
    /// </summary>
    public long? ExpiresInMs { get; init; }

    /// <summary>True if the message is leased, but the lease has been revoked and is running out. Omitted otherwise.</summary>
    public bool? Revoked { get; init; }

    /// <summary>The id of the dead letter behind which the message waits. Omitted if there is none, and in a list without `groupId`.</summary>
    public string? BlockedBy { get; init; }
}

/// <summary>One delivery in a message's history.</summary>
/// <param name="At">When the message was delivered (wall-clock time, for display).</param>
/// <param name="Ended">How the delivery ended: `leased` (still in progress), the `outcome` of its nack, or `expired`.</param>
/// <param name="Owner">The `owner` of the consumer that received the message.</param>
/// <param name="Reason">The reason that the consumer sent with its nack, or a note that the delivery was revoked or ran out of time.</param>
public sealed record DeliveryReply(
    [property: Required] DateTimeOffset At,
    [property: Required] DeliveryEnd Ended,
    string? Owner = null,
    string? Reason = null
);

/// <summary>How the delivery ended: `leased` (still in progress), the `outcome` of its nack, or `expired`.</summary>
[JsonConverter(typeof(WordConverter<DeliveryEnd>))]
public enum DeliveryEnd
{
    /// <summary>The delivery is still in progress: a consumer holds the lease.</summary>
    Leased,

    /// <summary>The consumer failed to process the message.</summary>
    Failed,

    /// <summary>The consumer returned the message untried, so the delivery does not count.</summary>
    Released,

    /// <summary>The consumer made the message a dead letter.</summary>
    Rejected,

    /// <summary>The lease expired without an acknowledgement.</summary>
    Expired,
}

/// <summary>The result of a purge.</summary>
/// <param name="Purged">The number of messages deleted.</param>
public sealed record PurgeReply([property: Required] long Purged);

/// <summary>The result of a group's purge.</summary>
/// <param name="Purged">The number of messages deleted.</param>
/// <param name="Leased">
/// The number of the group's messages that were kept because they were leased. If such a delivery fails, its message is retried.
/// </param>
public sealed record PurgeGroupReply([property: Required] long Purged, [property: Required] long Leased);

/// <summary>The result of a redrive.</summary>
/// <param name="Redriven">The number of dead letters requeued.</param>
public sealed record RedriveReply([property: Required] long Redriven);
