using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Store;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Deadlocks;

/// <summary>
/// Finds the locks that have waiters without reading every lock each time. A lock can only gain a waiter through a write, so after one full
/// scan it is enough to read the locks that had waiters and those that the <see cref="DirectoryIndex"/> has seen change. Thread-safe.
/// </summary>
internal sealed class ContendedLockFinder(LeaseStore leaseStore, DirectoryIndexes indexes, ZnodeStore store) : IDisposable
{
    /// <summary>The number of locks to read in one request.</summary>
    private const int ReadAtOnce = 100;

    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>The locks that may have waiters. A cancelled call leaves the locks that it has not read here for the next call.</summary>
    private readonly HashSet<string> _candidates = [];

    private LeaseRepository Locks => leaseStore.Of(LeaseKind.Lock);

    /// <summary>
    /// Returns the names of the locks that may have waiters. A lock is certain to be included if it has a waiter throughout the call. A
    /// small directory has no index, and all its names are returned.
    /// </summary>
    internal async Task<IReadOnlyList<string>> FindAsync(CancellationToken cancellationToken)
    {
        DirectoryIndex? index = await store.InSessionAsync(
            (session, token) => indexes.FindAsync(session, Locks.Documents.Path, token),
            cancellationToken
        );
        if (index is null)
        {
            return await Locks.Documents.ReadNamesAsync(cancellationToken);
        }

        await _turn.WaitAsync(cancellationToken);
        try
        {
            _candidates.UnionWith(index.TakeChanged());
            foreach (string[] names in _candidates.ToArray().Chunk(ReadAtOnce))
            {
                await RemoveUncontendedAsync(names, cancellationToken);
            }

            _candidates.TrimExcess();
            return [.. _candidates];
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();

    private async Task RemoveUncontendedAsync(string[] names, CancellationToken cancellationToken)
    {
        var batch = new ReadBatch();
        foreach (string name in names)
        {
            batch.GetData(Locks.Documents.PathOf(name));
        }

        // Sync before reading. The index learns of changes through another session, whose server may be ahead of ours. A stale read could
        // show no waiters, and the lock would then not be read again until its next change.
        ReadBatchResult read = await store.InSessionAsync(
            (session, token) => session.Direct.ReadAsync(batch, Freshness.Latest, token),
            cancellationToken
        );
        _candidates.ExceptWith(names.Where((_, i) => read.Error(i) != ErrorCode.Ok || !MayHaveWaiters(read.Data(i)!)));

        static bool MayHaveWaiters(NodeData node) =>
            LeaseDocument.Parse(node.Data) is { Waiters.Length: > 0 } or { Pages.Waiters: not null };
    }
}
