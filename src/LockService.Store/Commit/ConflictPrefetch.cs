using LockService.ZooKeeper;

namespace LockService.Store.Commit;

/// <summary>
/// Finds all conflicting writes of a failed batch in one round trip. ZooKeeper reports only the first failed operation of a <c>multi</c>,
/// so each further conflict would otherwise cost the batch another attempt. This class sends reads of the affected znodes right after the
/// batch, without waiting for its reply, and predicts which other writes would fail.
/// </summary>
/// <remarks>
/// A write is rejected here only with the error that ZooKeeper would have returned at the time of the read. If the read is inconclusive,
/// for example because an earlier write in the batch changes the znode, the write is sent again.
/// </remarks>
internal sealed class ConflictPrefetch
{
    /// <summary>
    /// How many operations of each write are predicted. Each znode costs a request, and a dequeue's write has up to 1,600 operations. A
    /// stale write nearly always fails on its first ones: on its document's version, or on its first message.
    /// </summary>
    private const int OperationsOfWrite = 8;

    private readonly PendingWrite[] _writes;
    private readonly Task<Dictionary<string, Stat?>?> _nodes;

    /// <summary>Starts the reads. Call this right after sending the batch.</summary>
    internal ConflictPrefetch(PendingWrite[] writes, ZooKeeperClient client, CancellationToken cancellationToken)
    {
        _writes = writes;
        string[] paths = [.. writes.SelectMany(write => Predicted(write.Write)).SelectMany(NodesOf).Distinct()];
        _nodes = ReadAsync(client, paths, cancellationToken);
    }

    /// <summary>Finds the writes that would certainly fail.</summary>
    /// <param name="rejected">The write that ZooKeeper has already rejected, which is skipped.</param>
    /// <returns>The writes with their predicted errors; empty if the reads failed.</returns>
    internal async Task<IReadOnlyList<(PendingWrite Write, CommitResult Rejection)>> FindConflictsAsync(PendingWrite rejected)
    {
        if (await _nodes is not { } nodes)
        {
            return [];
        }

        var outdated = new List<(PendingWrite, CommitResult)>();
        var changed = new HashSet<string>();
        foreach (PendingWrite pending in _writes.Where(write => write != rejected))
        {
            if (PredictConflict(pending.Write, nodes, changed) is { } rejection)
            {
                outdated.Add((pending, rejection));
            }
            else
            {
                changed.UnionWith(
                    pending.Write.Operations.Where(operation => operation is not WriteOperation.Check).Select(operation => operation.Path)
                );
            }
        }

        return outdated;
    }

    /// <returns>Null if a read failed. The batch is then sent again without predictions.</returns>
    private static async Task<Dictionary<string, Stat?>?> ReadAsync(
        ZooKeeperClient client,
        string[] paths,
        CancellationToken cancellationToken
    )
    {
        try
        {
            Stat?[] nodes = await Task.WhenAll(paths.Select(path => client.ExistsAsync(path, cancellationToken)));
            return paths.Zip(nodes).ToDictionary();
        }
        catch (Exception e) when (e is ZooKeeperException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Only a prefix will do, because callers rely on the reported operation being the first that fails.</summary>
    private static IEnumerable<WriteOperation> Predicted(AtomicWrite write) => write.Operations.Take(OperationsOfWrite);

    private static IEnumerable<string> NodesOf(WriteOperation operation) =>
        operation is WriteOperation.Create ? [operation.Path, ParentOf(operation.Path)] : [operation.Path];

    /// <param name="nodes">The prefetched stats by path; null for a missing znode.</param>
    /// <param name="changed">The paths that earlier writes in the batch change, for which the prefetched stats do not apply.</param>
    /// <returns>The predicted rejection; null if the write may succeed.</returns>
    private static CommitResult? PredictConflict(AtomicWrite write, Dictionary<string, Stat?> nodes, HashSet<string> changed)
    {
        var own = new HashSet<string>();
        foreach ((int index, WriteOperation operation) in Predicted(write).Index())
        {
            if (changed.Contains(operation.Path) || own.Contains(operation.Path))
            {
                return null;
            }

            own.Add(operation.Path);
            string parent = ParentOf(operation.Path);
            Stat? node = nodes[operation.Path];
            ErrorCode? error = operation switch
            {
                WriteOperation.Create when node is not null => ErrorCode.NodeExists,
                WriteOperation.Create when changed.Contains(parent) || own.Contains(parent) => null,
                WriteOperation.Create => Compare(nodes[parent], -1),
                // Earlier operations may delete the children. ZooKeeper checks the version first, so a wrong version is conclusive.
                WriteOperation.Delete deletion when node is { ChildCount: > 0 } && Compare(node, deletion.Version) == ErrorCode.Ok => null,
                WriteOperation.Delete deletion => Compare(node, deletion.Version),
                WriteOperation.SetData change => Compare(node, change.Version),
                WriteOperation.Check check => Compare(node, check.Version),
            };
            if (error != ErrorCode.Ok)
            {
                return error is { } known ? CommitResult.Rejected(write, known, index) : null;
            }
        }

        return null;
    }

    private static ErrorCode Compare(Stat? node, int version)
    {
        if (node is not { } current)
        {
            return ErrorCode.NoNode;
        }

        return version == -1 || version == current.Version ? ErrorCode.Ok : ErrorCode.BadVersion;
    }

    private static string ParentOf(string path) => path[..Math.Max(1, path.LastIndexOf('/'))];
}
