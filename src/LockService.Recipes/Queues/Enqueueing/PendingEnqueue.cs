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

    /// <summary>The quota account that is charged for the messages; null for none.</summary>
    internal string? Account { get; } = StoreAccount.CurrentId;

    /// <summary>The ids that the messages get if the current attempt commits.</summary>
    internal IReadOnlyList<string> Ids { get; set; } = [];

    /// <summary>
    /// Maps the index of each duplicate in <see cref="Messages"/> to the id of the earlier message with the same deduplication key.
    /// </summary>
    internal Dictionary<int, string> Duplicates { get; } = [];

    /// <summary>The number of messages that are not duplicates.</summary>
    internal int NewMessages => messages.Count - Duplicates.Count;

    /// <summary>
    /// Maps the index of a message in <see cref="Messages"/> to the version of its deduplication key's znode, if that znode exists but has
    /// expired. The write then overwrites the znode instead of creating it.
    /// </summary>
    internal Dictionary<int, int> Outdated { get; } = [];

    /// <summary>The total size of the bodies.</summary>
    internal int Bytes { get; } = messages.Sum(message => message.Body.Length);
}
