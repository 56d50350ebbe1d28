using System.Text;
using LockService.Store.Commit;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Store.Documents;

/// <summary>
/// Deletes the znodes of removed or expired documents on behalf of one sweep. This is the only way in which a document without children
/// is deleted. Not thread-safe.
/// </summary>
/// <remarks>
/// <para>
/// A re-created znode restarts at version 0, so a write or a deletion that was decided before the znode was deleted could pass its version
/// check (the ABA problem). Waiting before the deletion would not be safe, because a process can be frozen for any length of time. So each
/// deleting transaction increments the directory's version, and every write to an existing document checks that version
/// (<see cref="DocumentNode{T}.DirectoryVersion"/>). The deletion checks it too, because its own sweep may have been frozen.
/// </para>
/// <para>Each such transaction makes all writes in flight in the directory conflict, so the deletions are batched.</para>
/// </remarks>
internal sealed class ObsoleteZnodeDeleter
{
    /// <summary>The maximum number of documents that are deleted in one transaction.</summary>
    internal const int BatchSize = 1_000;

    /// <summary>
    /// The limit on the paths in one transaction, which fits a ZooKeeper whose <c>jute.maxbuffer</c> is 256 KiB. A transaction that is too
    /// large would fail again in every sweep.
    /// </summary>
    private const int MaxPathBytes = 128 * 1024;

    /// <summary>The pause after each transaction, which gives the writes that it made conflict time to succeed.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(50);

    private readonly string _directory;
    private readonly ReadOnlyMemory<byte> _directoryData;
    private readonly ZooKeeperClient _session;
    private readonly CommitPipelines _pipelines;
    private readonly TimeProvider _clock;

    /// <summary>The version that the directory has unless another sweep has deleted documents; null if nothing may be deleted.</summary>
    private int? _directoryVersion;

    private ObsoleteZnodeDeleter(string directory, NodeData? node, ZooKeeperClient session, CommitPipelines pipelines, TimeProvider clock)
    {
        _directory = directory;
        _directoryData = node?.Data ?? default;
        _directoryVersion = node?.Stat.Version;
        _session = session;
        _pipelines = pipelines;
        _clock = clock;
    }

    /// <summary>Reads the directory's version. Call this before reading the documents that may be deleted.</summary>
    internal static Task<ObsoleteZnodeDeleter> BeginAsync(
        string directory,
        StoreClient store,
        CommitPipelines pipelines,
        TimeProvider clock,
        CancellationToken cancellationToken
    ) =>
        store.RunWithRetriesAsync(
            async (client, token) =>
                new ObsoleteZnodeDeleter(directory, await client.GetDataAsync(directory, token), client, pipelines, clock),
            cancellationToken
        );

    /// <summary>
    /// Deletes those of the znodes that still have the given versions. If another sweep has deleted documents since
    /// <see cref="BeginAsync"/>, or the session has changed, deletes nothing and leaves the znodes to the next sweep.
    /// </summary>
    internal async Task DeleteAsync(IEnumerable<(string Path, int Version)> znodes, CancellationToken cancellationToken)
    {
        List<(string Path, int Version)> batch = [];
        int bytes = 0;
        foreach ((string Path, int Version) znode in znodes)
        {
            batch.Add(znode);
            bytes += Encoding.UTF8.GetByteCount(znode.Path);
            if (batch.Count == BatchSize || bytes >= MaxPathBytes)
            {
                await DeleteBatchAsync(batch, cancellationToken);
                (batch, bytes) = ([], 0);
            }
        }

        await DeleteBatchAsync(batch, cancellationToken);
    }

    private async Task DeleteBatchAsync(List<(string Path, int Version)> znodes, CancellationToken cancellationToken)
    {
        while (znodes.Count > 0 && _directoryVersion is { } directoryVersion)
        {
            AtomicWrite write = new AtomicWrite(_directory) { Session = _session }.SetData(_directory, _directoryData, directoryVersion);
            int firstDeletion = write.Operations.Count;
            foreach ((string path, int version) in znodes)
            {
                write.Delete(path, version);
            }

            CommitResult result = await _pipelines.CommitAsync(write, cancellationToken);
            if (result.Committed)
            {
                _directoryVersion++;
                await Task.Delay(s_pause, _clock, cancellationToken);
                return;
            }

            if (result.FailedIndex < firstDeletion)
            {
                _directoryVersion = null;
                return;
            }

            // That document was changed in the meantime. Retry without it.
            znodes.RemoveAt(result.FailedIndex - firstDeletion);
        }
    }
}
