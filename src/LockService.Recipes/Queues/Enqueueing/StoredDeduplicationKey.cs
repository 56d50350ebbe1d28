using LockService.Recipes.Queues.Storage;

namespace LockService.Recipes.Queues.Enqueueing;

/// <summary>The znode of a deduplication key, as one attempt to enqueue has read it.</summary>
/// <param name="OriginalId">The id of the message that a new message with this key duplicates; null if the key has expired.</param>
/// <param name="Original">That message, if the key is valid only as long as the message exists; null if the key expires by time.</param>
internal sealed record StoredDeduplicationKey(int Version, string? OriginalId, MessageName? Original);
