using System.Collections.Concurrent;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Storage;

/// <summary>
/// Commits writes to queues, and creates missing directories in the same transaction as their first child. It caches which directories
/// exist. If the cache is wrong, the write fails, and is rebuilt with the corrected cache. Thread-safe.
/// </summary>
/// <remarks>
/// The directories are not container znodes. ZooKeeper deletes an empty container at any time, and a child of a just re-created parent can
/// be lost from listings after snapshot recovery (see <see cref="AtomicWrite.CreateListed"/>). Instead, the sweep deletes a segment once
/// nothing can be added to it.
/// </remarks>
internal sealed class QueueWriter(CommitPipelines pipelines)
{
    /// <summary>
    /// The number of cached directories at which the cache is cleared. Each forgotten directory costs at most one failed write.
    /// </summary>
    private const int MaxKnown = 20_000;

    /// <summary>
    /// Whether each directory exists. An unknown segment is assumed to be missing, and any other unknown directory to exist.
    /// </summary>
    private readonly ConcurrentDictionary<string, bool> _directories = new();

    /// <summary>Commits a write, rebuilding it whenever a directory turns out to be missing or to exist already.</summary>
    /// <returns>The commit, or a conflict that the caller must handle.</returns>
    /// <exception cref="StoreUnavailableException">ZooKeeper rejected the write with a permanent error.</exception>
    internal async Task<CommitResult> CommitAsync(Func<AtomicWrite> build, Deadline deadline, CancellationToken cancellationToken)
    {
        while (true)
        {
            AtomicWrite write = build();
            CommitResult result = await pipelines.CommitAsync(write, deadline, cancellationToken);
            if (result.Committed)
            {
                OnCommitted(write);
            }

            if (result.Committed || result.Part is not null)
            {
                return result;
            }

            if (!TryCorrectDirectories(write, result))
            {
                return result.Error is ErrorCode.BadVersion or ErrorCode.NoNode or ErrorCode.NodeExists
                    ? result
                    : throw new StoreUnavailableException($"ZooKeeper rejected a write to the queue: {result.Error}.");
            }
        }
    }

    /// <summary>Caches the directories that a committed write has created.</summary>
    internal void OnCommitted(AtomicWrite write)
    {
        foreach (
            WriteOperation made in write.Operations.Where(operation => operation is WriteOperation.Create && IsDirectory(operation.Path))
        )
        {
            Remember(made.Path, exists: true);
        }
    }

    /// <summary>Adds the creation of a znode and of its missing parent directories.</summary>
    internal void AddCreation(AtomicWrite write, string path, ReadOnlyMemory<byte> data = default)
    {
        string directory = ParentOf(path);
        if (
            !(_directories.TryGetValue(directory, out bool exists) ? exists : !QueueTree.IsSegment(directory)) && !Creates(write, directory)
        )
        {
            AddCreation(write, directory);
        }

        write.Create(path, data, CreateMode.Persistent);
    }

    /// <summary>Adds a write of the tail with a version check, or the creation of the queue if it has no tail.</summary>
    /// <returns>The tail as it will be after the write.</returns>
    internal VersionedTail AddTail(AtomicWrite write, QueueTree tree, VersionedTail? before, TailRecord after)
    {
        if (before is not null)
        {
            // The tail has a fixed set of fields, so report its size as unchanged. The quotas then never count the update as growth.
            byte[] data = after.ToBytes();
            write.SetData(tree.Tail, data, before.Version, previousBytes: data.Length);
            return new VersionedTail(tree, before.Version + 1, after);
        }

        AddCreation(write, tree.Pointer, System.Text.Encoding.ASCII.GetBytes(tree.Incarnation));
        AddCreation(write, tree.Backlog, System.Text.Encoding.UTF8.GetBytes(tree.Name));
        write.Create(tree.Tail, after.ToBytes(), CreateMode.Persistent);
        foreach (string path in (string[])[tree.Returns, tree.Keys, .. Enum.GetValues<QueueFolder>().Select(tree.Folder)])
        {
            write.Create(path, default, CreateMode.Persistent);
        }

        return new VersionedTail(tree, 0, after);
    }

    /// <summary>
    /// Corrects the cache if a write failed because of it, and returns whether the write should be rebuilt. It returns true even if a
    /// concurrent write has already corrected the same entry.
    /// </summary>
    internal bool TryCorrectDirectories(AtomicWrite write, CommitResult rejection)
    {
        if (write.Operations[rejection.FailedIndex] is not WriteOperation.Create { Path: var path })
        {
            return false;
        }

        switch (rejection.Error)
        {
            case ErrorCode.NodeExists when IsDirectory(path):
                Remember(path, exists: true);
                return true;
            case ErrorCode.NoNode when !Creates(write, ParentOf(path)):
                Remember(ParentOf(path), exists: false);
                return true;
            default:
                return false;
        }
    }

    private bool IsDirectory(string path) => QueueTree.IsSegment(path) || _directories.ContainsKey(path);

    private static bool Creates(AtomicWrite write, string path) =>
        write.Operations.Any(operation => operation is WriteOperation.Create && operation.Path == path);

    private static string ParentOf(string path) => path[..path.LastIndexOf('/')];

    private void Remember(string directory, bool exists)
    {
        if (_directories.Count >= MaxKnown)
        {
            _directories.Clear();
        }

        _directories[directory] = exists;
    }
}
