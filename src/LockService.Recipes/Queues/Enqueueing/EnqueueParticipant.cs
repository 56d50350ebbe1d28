using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Store;
using LockService.Store.Batching;
using LockService.Store.Commit;
using LockService.Store.Transactions;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Enqueueing;

/// <summary>
/// Enqueues messages as part of a multi-resource transaction, with exclusive access to the queue's <see cref="EnqueueBatcher"/>.
/// </summary>
internal sealed class EnqueueParticipant(EnqueueBatcher batcher, QueueTailCache tailCache, QueueWriter writer)
    : TransactionParticipant(tailCache.Pointer)
{
    private readonly List<PendingEnqueue> _wanted = [];
    private EnqueueBatch _batch = null!;

    internal override bool IsUsed => _batch.Requests.Count > 0;

    internal override bool TakesTurns => true;

    internal override ExclusiveAccess? RequestExclusiveAccess() => batcher.RequestExclusiveAccess();

    /// <summary>
    /// Declares messages that the transaction may enqueue, so that <see cref="LoadAsync"/> reads the capacity and the keys that they need.
    /// </summary>
    internal PendingEnqueue Prepare(IReadOnlyList<NewMessage> messages)
    {
        var request = new PendingEnqueue(messages, default, record: null);
        _wanted.Add(request);
        return request;
    }

    /// <summary>Adds messages from <see cref="Prepare"/> to the transaction's current attempt, and assigns their ids.</summary>
    /// <returns>False if the queue is full.</returns>
    internal bool TryEnqueue(PendingEnqueue request) => _batch.TryAdd(request);

    /// <inheritdoc cref="EnqueueBatch.Acknowledge"/>
    internal void Acknowledge(string leaseId) => _batch.Acknowledge(DeliveryId.Parse(leaseId)!.Value.Message);

    internal override async Task LoadAsync(IReadOnlyList<NodeData?> nodes, Deadline deadline)
    {
        VersionedTail? tail = await tailCache.ReadAndCacheAsync(deadline);
        _batch = await batcher.NewBatchAsync(tail, _wanted, readsKeys: true, deadline);
    }

    internal override void AddTo(AtomicWrite write) => _batch.AddTo(write, writer);

    internal override Task RecoverAsync(AtomicWrite write, CommitResult rejection, Deadline deadline) =>
        writer.TryCorrectDirectoriesAsync(write, rejection, deadline);

    internal override void OnCommitted(CommitResult written) => batcher.OnCommitted(_batch, written);
}
