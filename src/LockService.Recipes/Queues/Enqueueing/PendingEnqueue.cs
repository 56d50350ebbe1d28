using LockService.Recipes.Store;
using LockService.Recipes.Store.Batching;
using LockService.Recipes.Store.Idempotency;

namespace LockService.Recipes.Queues.Enqueueing;

/// <summary>A request to enqueue messages atomically. It completes with their ids.</summary>
internal sealed class PendingEnqueue(IReadOnlyList<NewMessage> messages, Deadline deadline, IdempotencyRecord? record)
    : BatchedRequest<IReadOnlyList<string>>
{
    internal IReadOnlyList<NewMessage> Messages => messages;

    internal Deadline Deadline => deadline;

    internal IdempotencyRecord? Record => record;

    /// <summary>To whom the messages are charged.</summary>
    internal string? Account { get; } = StoreAccount.CurrentId;

    /// <summary>The ids that the messages get if the current attempt commits.</summary>
    internal IReadOnlyList<string> Ids { get; set; } = [];

    /// <summary>For each duplicate, by its index, the id of the earlier message.</summary>
    internal Dictionary<int, string> Duplicates { get; } = [];

    /// <summary>The number of messages that are not duplicates.</summary>
    internal int NewMessages => messages.Count - Duplicates.Count;

    /// <summary>For each message whose deduplication key exists but has expired, by its index, the version of the key's znode.</summary>
    internal Dictionary<int, int> Outdated { get; } = [];

    /// <summary>The total size of the bodies.</summary>
    internal int Bytes { get; } = messages.Sum(message => message.Body.Length);
}
