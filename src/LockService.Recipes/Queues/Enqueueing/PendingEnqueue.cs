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

    /// <summary>The most that the messages' data can take: the bodies, and their group ids and trace contexts in UTF-8.</summary>
    internal int Bytes { get; } =
        messages.Sum(message => message.Body.Length + (3 * (message.GroupId?.Length ?? 0)) + (message.Traceparent?.Length ?? 0));

    /// <summary>The operations that the request adds to a write: for its messages, their delays and keys, and its idempotency record.</summary>
    internal int Operations { get; } = 1 + messages.Sum(OperationsOf);

    internal override int Weight => Bytes + (messages.Count * StoreLimits.ZnodeBytes);

    /// <summary>The znode paths of the messages' deduplication keys.</summary>
    internal IEnumerable<string> KeyPaths(QueueTree tree) =>
        messages.Select(message => message.DeduplicationKey).OfType<string>().Select(key => Deduplication.PathOf(tree, key));

    private static int OperationsOf(NewMessage message) =>
        1 + (message.Delay > TimeSpan.Zero ? 2 : 0) + (message.DeduplicationKey is null ? 0 : 1);
}
