using System.Text;
using LockService.Recipes.Queues.Storage;
using LockService.Store;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Reading;

/// <summary>Finds queues, and creates their readers. Thread-safe.</summary>
internal sealed class QueueStore(ZnodeStore store, UnreadableDataLogger unreadable, CoordinationOptions options)
{
    internal ZnodeStore Znodes => store;

    internal string Root => options.Root;

    internal QueueReader ReaderOf(StoreSession session, QueueTree tree) => new(session, tree, unreadable);

    /// <summary>Runs reads of one queue in a session of the <see cref="ZnodeStore"/>, with its retries.</summary>
    internal Task<T> ReadAsync<T>(QueueTree tree, Func<QueueReader, CancellationToken, Task<T>> read, Deadline deadline) =>
        store.InSessionAsync((session, token) => read(ReaderOf(session, tree), token), deadline);

    internal Task<T> ReadAsync<T>(
        QueueTree tree,
        Func<QueueReader, CancellationToken, Task<T>> read,
        CancellationToken cancellationToken = default
    ) => store.InSessionAsync((session, token) => read(ReaderOf(session, tree), token), cancellationToken);

    /// <summary>Finds a queue by its name.</summary>
    /// <returns>The queue's paths and its tail znode; null if the queue does not exist.</returns>
    /// <exception cref="UnreadableDataException">The pointer is unreadable, or names an incarnation that has no tail.</exception>
    internal async Task<(QueueTree Tree, NodeData Tail)?> FindAsync(
        StoreSession session,
        string name,
        Freshness freshness,
        CancellationToken cancellationToken
    )
    {
        var pointer = new QueueTree(Root, name, "");
        QueueTree? withoutTail = null;
        while (await session.GetDataAsync([pointer.Pointer], freshness, cancellationToken) is [{ } incarnation])
        {
            QueueTree tree = pointer.Follow(incarnation.Data.Span)
                ?? throw UnreadableDataException.UnreadableRecord("a queue", pointer.Pointer);
            if (tree == withoutTail)
            {
                // A second read found the same incarnation without a tail. The service deletes the pointer and the tail in one transaction,
                // so this is not a race: the tail was deleted by bypassing the service.
                throw tree.Damaged(tree.Tail);
            }

            if (await session.GetDataAsync([tree.Tail], Freshness.Session, cancellationToken) is [{ } tail])
            {
                return (tree, tail);
            }

            // The queue was deleted between the two reads, and may have been created again.
            withoutTail = tree;
        }

        return null;
    }

    /// <summary>Reads the delivery znode whose lease or delay has elapsed, together with its queue.</summary>
    /// <returns>Null if the znode no longer has the given version and state, or if the queue has been deleted.</returns>
    internal async Task<(VersionedTail Tail, VersionedDelivery Delivery)?> FindDeliveryAsync(
        StoreSession session,
        string path,
        int version,
        DeliveryState state,
        CancellationToken cancellationToken
    )
    {
        (QueueTree tree, MessageName name) = QueueTree.OfDelivery(Root, path);
        ReadBatch batch = new ReadBatch().GetData(path).GetData(tree.Tail).GetData(tree.Backlog);
        ReadBatchResult read = await session.Direct.ReadAsync(batch, Freshness.Session, cancellationToken);
        VersionedDelivery? delivery = VersionedDelivery.From(name, read.Data(0));
        if (delivery?.Version != version || delivery.Record.State != state)
        {
            return null;
        }

        if (read.Data(1) is not { } tail || read.Data(2) is not { } backlog)
        {
            return null;
        }

        return (VersionedTail.From(tree with { Name = Encoding.UTF8.GetString(backlog.Data.Span) }, tail), delivery);
    }
}
