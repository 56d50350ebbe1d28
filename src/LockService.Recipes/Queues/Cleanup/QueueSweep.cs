using LockService.Recipes.Queues.Expiry;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Instances;
using LockService.Store.Reads;
using LockService.Store.Sweeping;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Cleanup;

/// <summary>
/// Periodically deletes expired messages, expired deduplication keys, segments whose messages are all gone, and the remains of deleted
/// queues.
/// </summary>
internal sealed class QueueSweep(BacklogRemoval removal, TtlTimers ttls, QueueStore store, SharedClock sharedClock)
{
    /// <summary>The number of deduplication keys to check and delete in one write.</summary>
    private const int RemovedAtOnce = 50;

    /// <summary>The number of a queue's key shards that are cleaned concurrently, so that their round trips overlap.</summary>
    private const int ShardsAtOnce = 32;

    private readonly QueueSweepRunner _runner = new(store);

    /// <inheritdoc cref="QueueSweepRunner.RunAsync" path="/returns"/>
    internal Task<SweepErrors> SweepAsync(CancellationToken cancellationToken) => _runner.RunAsync(CleanUpAsync, cancellationToken);

    private async Task CleanUpAsync(QueueTree tree, CancellationToken cancellationToken)
    {
        // A missing tail means that the queue was deleted, and all its messages are then removed. A lagging server would also report the
        // tail of a new queue as missing, so confirm that with a linearizable read.
        NodeData? tail = await store.Znodes.InSessionAsync(
            async (session, token) =>
            {
                NodeData? found = await session.Direct.GetDataAsync(tree.Tail, Freshness.Session, token);
                if (found is not null)
                {
                    return found;
                }

                return await session.Direct.GetDataAsync(tree.Tail, Freshness.Latest, token);
            },
            cancellationToken
        );
        if (tail is null)
        {
            await removal.RunAsync(tree, cancellationToken);
            return;
        }

        if (TailRecord.TryParse(tail.Data) is not { } record)
        {
            return;
        }

        SegmentName[] segments = await store.ReadAsync(
            tree,
            (reader, token) => reader.ListAsync(QueueFolder.Messages, token),
            cancellationToken
        );
        if (record.HasTtl)
        {
            foreach (SegmentName segment in _runner.SegmentsToInspect(segments))
            {
                await ttls.ExpireNowAsync(tree, segment, cancellationToken);
            }
        }

        SegmentName[] full = [.. segments.Where(segment => segment.End <= record.Next[segment.Priority])];
        await RemoveFinishedAsync(tree, full, cancellationToken);
        await RemoveKeysAsync(tree, cancellationToken);
    }

    /// <summary>
    /// Deletes those of the given segments that are empty in every folder. Nothing can be added to such a segment again: the caller passes
    /// only segments whose message numbers have all been used, and the other folders have znodes only for messages that exist.
    /// </summary>
    private async Task RemoveFinishedAsync(QueueTree tree, SegmentName[] segments, CancellationToken cancellationToken)
    {
        SegmentSizes sizes = await store.ReadAsync(tree, (reader, token) => reader.ReadSizesAsync(segments, token), cancellationToken);
        foreach (SegmentName segment in segments)
        {
            QueueFolder[] directories = [.. sizes.Directories(segment)];
            if (Array.TrueForAll(directories, folder => sizes.Of(folder, segment) == 0))
            {
                await DeleteAsync(tree, directories.Select(folder => (tree.Segment(folder, segment), -1)), cancellationToken);
            }
        }
    }

    /// <summary>Deletes expired deduplication keys.</summary>
    private async Task RemoveKeysAsync(QueueTree tree, CancellationToken cancellationToken)
    {
        IReadOnlyList<string> allShards = await store.Znodes.ScanNamesAsync(tree.Keys, cancellationToken);
        foreach (string[] shards in allShards.Chunk(ShardsAtOnce))
        {
            await Task.WhenAll(shards.Select(shard => RemoveKeysAsync(tree, $"{tree.Keys}/{shard}", cancellationToken)));
        }
    }

    private async Task RemoveKeysAsync(QueueTree tree, string shard, CancellationToken cancellationToken)
    {
        IReadOnlyList<string> keys = await store.Znodes.ScanNamesAsync(shard, cancellationToken);
        foreach (string[] names in keys.Chunk(RemovedAtOnce))
        {
            string[] paths = [.. names.Select(name => $"{shard}/{name}")];
            AtomicWrite? deletion = await store.ReadAsync(
                tree,
                (reader, token) => BuildKeyDeletionAsync(reader, tree, shard, paths, token),
                cancellationToken
            );
            if (deletion is not null)
            {
                // If a key has changed since it was read, nothing is deleted and the next sweep checks again.
                await store.Znodes.CommitAsync(deletion, cancellationToken);
            }
        }
    }

    /// <returns>The write that deletes the expired keys among <paramref name="paths"/>; null if there are none.</returns>
    private async Task<AtomicWrite?> BuildKeyDeletionAsync(
        QueueReader reader,
        QueueTree tree,
        string shard,
        string[] paths,
        CancellationToken cancellationToken
    )
    {
        NodeData?[] nodes = await reader.Session.GetDataAsync([shard, .. paths], Freshness.Session, cancellationToken);
        NodeData?[] keys = nodes[1..];
        bool[] isKept = await Task.WhenAll(keys.Select(IsKeptAsync));
        if (nodes[0] is not { } parent || !isKept.Contains(false))
        {
            return null;
        }

        // While this write is delayed, another sweep could delete a key, and an enqueue could create it again with the same version (the
        // ABA problem). So every deletion of keys increments the shard's version, conditional on the version that was read with the keys.
        AtomicWrite write = tree.NewWrite().SetData(shard, default, parent.Stat.Version);
        foreach (int index in Enumerable.Range(0, keys.Length).Where(index => !isKept[index]))
        {
            write.Delete(paths[index], keys[index]!.Stat.Version);
        }

        return write;

        async Task<bool> IsKeptAsync(NodeData? key)
        {
            if (key is null)
            {
                return true;
            }

            try
            {
                string? originalId = await reader.FindOriginalAsync(key, sharedClock.Now, cancellationToken);
                return originalId is not null;
            }
            catch (UnreadableDataException)
            {
                return true;
            }
        }
    }

    /// <summary>
    /// Deletes znodes atomically. The result is ignored: if a znode has changed since it was read, nothing is deleted and the next sweep
    /// checks again.
    /// </summary>
    private async Task DeleteAsync(QueueTree tree, IEnumerable<(string Path, int Version)> nodes, CancellationToken cancellationToken)
    {
        AtomicWrite write = tree.NewWrite();
        foreach ((string path, int version) in nodes)
        {
            write.Delete(path, version);
        }

        if (write.Operations.Count > 1)
        {
            await store.Znodes.CommitAsync(write, cancellationToken);
        }
    }
}
