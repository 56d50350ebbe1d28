using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Store.Sweeping;

namespace LockService.Recipes.Queues.Cleanup;

/// <summary>Runs one sweep over all queues, and rotates through their segments from run to run. Runs must not overlap.</summary>
internal sealed class QueueSweepRunner(QueueStore store)
{
    /// <summary>How many segments per queue one sweep inspects for expired messages and changed delays.</summary>
    private const int SegmentsPerSweep = 20;

    /// <summary>
    /// The number of runs so far. Failed runs count too, so that one failing queue does not stop the rotation in the others.
    /// </summary>
    private int _round;

    /// <returns>The permanent errors, such as ACL denials, that made the sweep skip a queue.</returns>
    internal async Task<SweepErrors> RunAsync(Func<QueueTree, CancellationToken, Task> sweep, CancellationToken cancellationToken)
    {
        try
        {
            var steps = new List<(string, Func<Task>)>();
            foreach (string incarnation in await store.Znodes.ScanNamesAsync(QueueTree.Backlogs(store.Root), cancellationToken))
            {
                var tree = new QueueTree(store.Root, "", incarnation);
                steps.Add((tree.Backlog, () => sweep(tree, cancellationToken)));
            }

            return await SweepErrors.RunAllAsync(steps, cancellationToken);
        }
        finally
        {
            _round = (_round + 1) & int.MaxValue;
        }
    }

    /// <summary>Selects the chunk of a queue's segments that the current run inspects.</summary>
    internal SegmentName[] SegmentsToInspect(SegmentName[] segments)
    {
        SegmentName[][] chunks = [.. segments.Chunk(SegmentsPerSweep)];
        return chunks.Length == 0 ? [] : chunks[_round % chunks.Length];
    }
}
