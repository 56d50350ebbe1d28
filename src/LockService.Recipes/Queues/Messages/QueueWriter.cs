using System.Collections.Concurrent;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queueing;

/// <summary>
/// Commits changes of queues. A directory is made by the unit that first puts something into it, so this remembers which directories exist. If
/// that is wrong the unit is refused, and built again with what the refusal tells.
/// </summary>
/// <remarks>
/// No containers, which ZooKeeper removes as soon as they are empty: what is put into a directory that was made again a moment after it was
/// removed may be missing in the lists of a server that was restored from a snapshot (<see cref="AtomicWrite.CreateListed"/>). The sweep removes
/// a segment when nothing will ever be put into it again.
/// </remarks>
internal sealed class QueueWriter(GroupCommitters lanes)
{
    /// <summary>Bounds memory; what was forgotten costs a refusal.</summary>
    private const int MaxKnown = 20_000;

    /// <summary>Whether directories exist. Of others a segment is believed to be missing, and everything above it to be there.</summary>
    private readonly ConcurrentDictionary<string, bool> _directories = new();

    /// <summary>Commits a unit; it is built anew whenever a directory is missing, or there already.</summary>
    /// <returns>Committed, or refused because one of its conditions does not hold or one of its parts was refused.</returns>
    /// <exception cref="StoreUnavailableException">ZooKeeper refuses it for another reason, and would do so again.</exception>
    internal async Task<CommitResult> CommitAsync(Func<AtomicWrite> build, Deadline deadline, CancellationToken cancellation)
    {
        while (true)
        {
            AtomicWrite unit = build();
            CommitResult result = await lanes.CommitAsync(unit, deadline, cancellation).ConfigureAwait(false);
            if (result.Committed)
            {
                TakeIn(unit);
            }

            if (result.Committed || result.Part is not null)
            {
                return result;
            }

            if (!IsCorrected(unit, result))
            {
                return result.Error is ErrorCode.BadVersion or ErrorCode.NoNode or ErrorCode.NodeExists
                    ? result
                    : throw new StoreUnavailableException($"ZooKeeper refuses to change the queue: {result.Error}.");
            }
        }
    }

    /// <summary>A unit was committed that may have made directories.</summary>
    internal void TakeIn(AtomicWrite unit)
    {
        foreach (UnitOperation made in unit.Operations.Where(operation => operation is UnitOperation.Create && IsDirectory(operation.Path)))
        {
            Learn(made.Path, exists: true);
        }
    }

    /// <summary>Adds the creation of a node, and that of the directories above it that are missing.</summary>
    internal void AddCreation(AtomicWrite unit, string path, ReadOnlyMemory<byte> data = default)
    {
        string directory = ParentOf(path);
        if (!(_directories.TryGetValue(directory, out bool exists) ? exists : !QueueTree.IsSegment(directory)) && !Creates(unit, directory))
        {
            AddCreation(unit, directory);
        }

        unit.Create(path, data, CreateMode.Persistent);
    }

    /// <summary>Adds setting a queue's tail, on the version known, or making the queue if there is none.</summary>
    /// <returns>The tail after that.</returns>
    internal KnownTail AddTail(AtomicWrite unit, QueueTree tree, KnownTail? before, TailRecord after)
    {
        if (before is not null)
        {
            unit.SetData(tree.Tail, after.ToBytes(), before.Version);
            return new KnownTail(tree, before.Version + 1, after);
        }

        AddCreation(unit, tree.Pointer, System.Text.Encoding.ASCII.GetBytes(tree.Life));
        AddCreation(unit, tree.Backlog, System.Text.Encoding.UTF8.GetBytes(tree.Name));
        unit.Create(tree.Tail, after.ToBytes(), CreateMode.Persistent);
        foreach (string path in (string[])[tree.Returns, tree.Keys, .. Enum.GetValues<Shelf>().Select(tree.Shelf)])
        {
            unit.Create(path, default, CreateMode.Persistent);
        }

        return new KnownTail(tree, 0, after);
    }

    /// <summary>
    /// Whether a wrong belief was the reason of a refusal. Several units may have been built on it, and each of them is worth another try, not only
    /// the first one to be refused.
    /// </summary>
    internal bool IsCorrected(AtomicWrite unit, CommitResult refusal)
    {
        if (unit.Operations[refusal.FailedIndex] is not UnitOperation.Create { Path: var path })
        {
            return false;
        }

        switch (refusal.Error)
        {
            case ErrorCode.NodeExists when IsDirectory(path):
                Learn(path, exists: true);
                return true;
            case ErrorCode.NoNode when !Creates(unit, ParentOf(path)):
                Learn(ParentOf(path), exists: false);
                return true;
            default:
                return false;
        }
    }

    private bool IsDirectory(string path) => QueueTree.IsSegment(path) || _directories.ContainsKey(path);

    private static bool Creates(AtomicWrite unit, string path) =>
        unit.Operations.Any(operation => operation is UnitOperation.Create && operation.Path == path);

    private static string ParentOf(string path) => path[..path.LastIndexOf('/')];

    private void Learn(string directory, bool exists)
    {
        if (_directories.Count >= MaxKnown)
        {
            _directories.Clear();
        }

        _directories[directory] = exists;
    }
}
