namespace LockService.Contracts.Queues;

/// <summary>The ids of the enqueued messages.</summary>
/// <param name="MessageId">The message's id. Present if the request had a single `body`.</param>
/// <param name="MessageIds">The messages' ids, in request order. Present if the request had `messages`.</param>
/// <param name="Duplicate">
/// Whether the message was dropped because of its `deduplicationKey`, in which case the id is the original's. Present with `messageId`.
/// </param>
/// <param name="Duplicates">Whether each message was dropped as a duplicate, in request order. Present with `messageIds`.</param>
public sealed record EnqueueReply(
    string? MessageId = null,
    IReadOnlyList<string>? MessageIds = null,
    bool? Duplicate = null,
    IReadOnlyList<bool>? Duplicates = null
);
