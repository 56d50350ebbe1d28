using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Store.Instances;
using LockService.Store.Reads;
using LockService.Store.Sweeping;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Telemetry;

/// <summary>Stores when each queue last had an acknowledgement, so that any instance can tell whether it is stalled. Thread-safe.</summary>
/// <remarks>
/// An acknowledgement only deletes znodes, which leaves no timestamp, and it must not pay for one. So it is noted in memory, and a sweep
/// writes <see cref="QueueTree.LastAck"/> once that znode is a minute old. The stored time can thus be off by about a minute.
/// </remarks>
internal sealed class LastAckTracker(QueueStore store, SharedClock sharedClock)
{
    private const long ResolutionMs = 60_000;
    private const int QueuesAtOnce = 100;

    private readonly Lock _gate = new();

    /// <summary>The time of each queue's latest acknowledgement at this instance, until the stored time has caught up with it.</summary>
    private readonly Dictionary<QueueTree, long> _unsaved = [];

    internal void AddTo(SweepRunner sweeps) => sweeps.AddLocal("the acknowledgements", TimeSpan.FromSeconds(10), SaveAsync);

    internal void Note(QueueTree tree)
    {
        lock (_gate)
        {
            _unsaved[tree] = sharedClock.WallMs;
        }
    }

    private async Task SaveAsync(CancellationToken cancellationToken)
    {
        KeyValuePair<QueueTree, long>[] unsaved;
        lock (_gate)
        {
            unsaved = [.. _unsaved];
        }

        foreach (KeyValuePair<QueueTree, long>[] acks in unsaved.Chunk(QueuesAtOnce))
        {
            await Task.WhenAll(acks.Select(ack => SaveAsync(ack.Key, ack.Value, cancellationToken)));
        }
    }

    private async Task SaveAsync(QueueTree tree, long ackedAt, CancellationToken cancellationToken)
    {
        NodeData?[] nodes = await store.Znodes.GetDataAsync([tree.LastAck], Freshness.Session, cancellationToken);
        if (nodes[0] is { } stored && stored.Stat.ModifiedAt < ackedAt)
        {
            if (sharedClock.WallMs - stored.Stat.ModifiedAt < ResolutionMs)
            {
                return;
            }

            // The write fails if the queue has just been deleted.
            await store.Znodes.CommitAsync(tree.NewWrite().Touch(tree.LastAck), cancellationToken);
        }

        lock (_gate)
        {
            if (_unsaved.GetValueOrDefault(tree) == ackedAt)
            {
                _unsaved.Remove(tree);
            }
        }
    }
}
