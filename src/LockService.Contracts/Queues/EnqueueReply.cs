namespace LockService.Contracts.Queues;

/// <summary>The ids of the enqueued messages.</summary>
/// <param name="MessageId">The message's id. Present if the request had a single `body`.</param>
/// <param name="MessageIds">The messages' ids, in request order. Present if the request had `messages`.</param>
public sealed record EnqueueReply(string? MessageId = null, IReadOnlyList<string>? MessageIds = null);
