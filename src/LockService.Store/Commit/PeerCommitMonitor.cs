using LockService.Store.Instances;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Store.Commit;

/// <summary>
/// Detects whether any other instance has committed a write. Every commit changes a sequence znode, so reading those is enough.
/// </summary>
internal sealed class PeerCommitMonitor(StoreClient store, CoordinationOptions options, InstanceLifetime lifetime)
{
    private readonly string _parent = CommitPipelines.PathOf(options.Root);

    /// <summary>Reads the commit progress of the other instances. Two equal results mean that they committed nothing in between.</summary>
    internal Task<PeerCommitState> ReadAsync(CancellationToken cancellationToken) =>
        store.RunWithRetriesAsync(
            async (client, token) =>
            {
                // The parent's ChildrenZxid (pzxid) is part of the result. It changes when a sequence znode is created or deleted, so it
                // also reveals an instance that started, committed and stopped between two calls.
                NodeChildren? sequences = await client.GetChildrenAsync(_parent, token);
                string[] others = [.. (sequences?.Names ?? []).Where(sequence => SequenceZnode.InstanceOf(sequence) != lifetime.Id)];
                long last = 0;
                if (others.Length > 0)
                {
                    var batch = new ReadBatch();
                    foreach (string sequence in others)
                    {
                        batch.GetData($"{_parent}/{sequence}");
                    }

                    ReadBatchResult read = await client.ReadAsync(batch, token);
                    last = others.Select((_, i) => read.Data(i)?.Stat.ModifiedZxid ?? 0).Max();
                }

                return new PeerCommitState(sequences?.Stat.ChildrenZxid ?? 0, last);
            },
            cancellationToken
        );
}
