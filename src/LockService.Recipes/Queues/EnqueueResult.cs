namespace LockService.Recipes.Queues;

/// <summary>The result of enqueueing one message.</summary>
/// <param name="MessageId">The id of the message, or of the earlier message that it duplicates.</param>
/// <param name="IsDuplicate">Whether the message was dropped because of its deduplication key.</param>
public readonly record struct EnqueueResult(string MessageId, bool IsDuplicate);
