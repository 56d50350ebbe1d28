using LockService.Recipes.Queues.Storage;
using LockService.Store;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Reading;

/// <summary>
/// This instance's cached copy of a queue's tail znode (<see cref="TailRecord"/>). The copy may be stale, so every write that is based on
/// it includes a check that ZooKeeper evaluates. Thread-safe.
/// </summary>
internal sealed class QueueTailCache(string name, QueueStore store)
{
    private readonly Lock _gate = new();
    private volatile VersionedTail? _tail;

    internal string Name => name;

    /// <inheritdoc cref="QueueTree.Pointer"/>
    internal string Pointer => new QueueTree(store.Root, name, "").Pointer;

    /// <summary>The tail as it was last seen; null if the queue is not known to exist.</summary>
    internal VersionedTail? Tail => _tail;

    /// <summary>Caches a tail that was read or written, unless a newer version is already cached.</summary>
    internal void Update(VersionedTail tail)
    {
        lock (_gate)
        {
            // Compare by subtraction, because versions wrap around.
            if (_tail?.Tree.Incarnation != tail.Tree.Incarnation || unchecked(tail.Version - _tail.Version) > 0)
            {
                _tail = tail;
            }
        }
    }

    /// <summary>Caches the data of a tail znode that was just read, unless a newer version is already cached.</summary>
    internal void Update(QueueTree tree, NodeData tail) => Update(VersionedTail.From(tree, tail));

    /// <summary>Reads the cached incarnation's tail again, in one round trip. The read may be stale.</summary>
    internal async Task RefreshAsync(Deadline deadline)
    {
        if (Tail is not { } cached)
        {
            return;
        }

        NodeData?[] nodes = await store.Znodes.GetDataAsync([cached.Tree.Tail], Freshness.Session, deadline);
        if (nodes is [{ } tail])
        {
            Update(cached.Tree, tail);
        }
    }

    /// <summary>Clears the cache, unless it meanwhile holds a different incarnation (a re-created queue) than the given tail.</summary>
    internal void Invalidate(VersionedTail? tail)
    {
        lock (_gate)
        {
            if (_tail?.Tree.Incarnation == tail?.Tree.Incarnation)
            {
                _tail = null;
            }
        }
    }

    /// <summary>Returns the cached tail, and reads the tail only if none is cached.</summary>
    /// <returns>Null if the queue does not exist.</returns>
    internal async ValueTask<VersionedTail?> GetOrFindAsync(StoreSession session, CancellationToken cancellationToken)
    {
        if (Tail is { } cached)
        {
            return cached;
        }

        return await ReadAndCacheAsync(session, cancellationToken);
    }

    /// <inheritdoc cref="GetOrFindAsync(StoreSession, CancellationToken)"/>
    internal async ValueTask<VersionedTail?> GetOrFindAsync(Deadline deadline)
    {
        if (Tail is { } cached)
        {
            return cached;
        }

        return await ReadAndCacheAsync(deadline);
    }

    /// <summary>Reads and caches the tail. The read is linearizable.</summary>
    /// <returns>Null if the queue does not exist.</returns>
    internal async Task<VersionedTail?> ReadAndCacheAsync(StoreSession session, CancellationToken cancellationToken)
    {
        VersionedTail? before = Tail;
        if (await store.FindAsync(session, name, Freshness.Latest, cancellationToken) is var (tree, tail))
        {
            var found = VersionedTail.From(tree, tail);
            Update(found);
            return found;
        }

        Invalidate(before);
        return null;
    }

    /// <inheritdoc cref="ReadAndCacheAsync(StoreSession, CancellationToken)"/>
    internal Task<VersionedTail?> ReadAndCacheAsync(Deadline deadline) => store.Znodes.InSessionAsync(ReadAndCacheAsync, deadline);
}
