using LockService.Store.Instances;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Store.Commit;

/// <summary>Deletes the sequence znodes (<see cref="SequenceZnode"/>) that crashed instances have left behind.</summary>
/// <remarks>
/// An instance that is missing from the registry may only be unready, and may still need its sequence znode to learn the outcome of a
/// batch. So a znode is deleted only after this instance has seen it unchanged for <see cref="CoordinationOptions.IdempotencyRetention"/>.
/// If its owner reconnects after that, the pipeline reports the outcome of its unfinished batch as unknown and continues with a new znode.
/// </remarks>
internal sealed class SequenceZnodeSweep(StoreClient store, CommitPipelines pipelines, CoordinationOptions options, TimeProvider clock)
{
    private const int ChunkSize = 100;

    private readonly string _parent = CommitPipelines.PathOf(options.Root);
    private Dictionary<string, (long Zxid, long Since)> _seen = [];

    /// <summary>Runs one sweep. Calls must not overlap.</summary>
    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        // List the sequence znodes before the instances. In the opposite order, the znode of an instance that started between the two reads
        // would look like an orphan.
        IReadOnlyList<string> sequences = await store.GetNamesAsync(_parent, cancellationToken);
        IReadOnlyList<string> registered = await store.GetNamesAsync(InstanceRegistry.PathOf(options.Root), cancellationToken);
        HashSet<string> instances = [.. registered.Select(InstanceRegistry.InstanceOf)];
        IEnumerable<string> orphans = sequences.Where(name => !instances.Contains(SequenceZnode.InstanceOf(name)));
        Dictionary<string, (long Zxid, long Since)> seen = [];
        foreach (string[] paths in orphans.Select(name => $"{_parent}/{name}").Chunk(ChunkSize))
        {
            var batch = new ReadBatch();
            foreach (string path in paths)
            {
                batch.GetData(path);
            }

            ReadBatchResult read = await store.RunWithRetriesAsync((client, token) => client.ReadAsync(batch, token), cancellationToken);
            var write = new AtomicWrite(_parent);
            for (int i = 0; i < paths.Length; i++)
            {
                if (read.Data(i)?.Stat is not { } stat)
                {
                    continue;
                }

                bool isUnchanged = _seen.TryGetValue(paths[i], out (long Zxid, long Since) before) && before.Zxid == stat.ModifiedZxid;
                seen[paths[i]] = isUnchanged ? before : (stat.ModifiedZxid, clock.GetTimestamp());
                if (isUnchanged && clock.GetElapsedTime(before.Since) >= options.IdempotencyRetention)
                {
                    write.Delete(paths[i], stat.Version);
                }
            }

            if (write.Operations.Count > 0)
            {
                // The result is ignored on purpose. If one of these znodes has changed or been deleted since the read, the whole write
                // fails and deletes nothing. The next sweep then deletes the znodes that are still unchanged.
                await pipelines.CommitAsync(write, cancellationToken);
            }
        }

        _seen = seen;
    }
}
