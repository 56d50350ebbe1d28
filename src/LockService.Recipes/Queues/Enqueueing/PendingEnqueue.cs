using LockService.Recipes.Queues.Storage;
using LockService.Store;
using LockService.Store.Batching.Writes;
using LockService.Store.Idempotency;
using LockService.Store.Quotas;

namespace LockService.Recipes.Queues.Enqueueing;

/// <summary>A request to enqueue messages atomically.</summary>
internal sealed class PendingEnqueue(IReadOnlyList<NewMessage> messages, Deadline deadline, IdempotencyRecord? record)
    : WriteRequest<IReadOnlyList<EnqueueResult>>(deadline, record)
{
    internal IReadOnlyList<NewMessage> Messages => messages;

    /// <summary>The results that the messages get if the current attempt commits.</summary>
    internal EnqueueResult[] Results { get; set; } = [];

    /// <summary>The total size of the bodies.</summary>
    internal int Bytes { get; } = messages.Sum(message => message.Body.Length);

    internal override int Weight => Bytes + (messages.Count * StoreLimits.ZnodeBytes);

    /// <summary>The znode paths of the messages' deduplication keys.</summary>
    internal IEnumerable<string> KeyPaths(QueueTree tree) =>
        messages.Select(message => message.DeduplicationKey).OfType<string>().Select(key => Deduplication.PathOf(tree, key));
}
