using LockService.Store.Commit;
using LockService.Store.Reads;
using LockService.Store.Sweeping;
using LockService.ZooKeeper;

namespace LockService.Store.Documents;

/// <summary>Deletes the empty znodes (tombstones) that removed documents leave behind, and the znodes of expired documents.</summary>
/// <remarks>
/// Deleting a document's znode makes all writes in flight in its directory conflict (<see cref="ObsoleteZnodeDeleter"/>). So a removal only
/// empties the znode, and this sweep deletes many such znodes at once. Not thread-safe.
/// </remarks>
internal sealed class TombstoneSweep(
    string directory,
    StoreClient store,
    CommitPipelines pipelines,
    CoordinationOptions options,
    TimeProvider clock
)
{
    /// <summary>
    /// How long a tombstone is normally kept, so that a document that is removed and created again and again keeps its znode. Safety does
    /// not depend on this time.
    /// </summary>
    internal static readonly TimeSpan Kept = TimeSpan.FromMinutes(3);

    /// <summary>The maximum number of znodes to read in one request.</summary>
    private const int BatchSize = 1_000;

    private readonly SweepPace _pace = new(options);
    private Dictionary<string, Sighting> _seen = [];

    /// <summary>How long the sweep must have seen a tombstone unchanged before it deletes it.</summary>
    internal TimeSpan MinAge { get; init; } = Kept;

    /// <summary>Whether a znode represents a missing document. By default, a znode without data does.</summary>
    internal Func<NodeData, bool> IsVacant { get; init; } = static node => node.Data.IsEmpty;

    /// <summary>Whether a znode holds an expired document, which is deleted without waiting for <see cref="MinAge"/>.</summary>
    internal Func<NodeData, bool> IsObsolete { get; init; } = static _ => false;

    /// <summary>Called with the name and content of every znode that the sweep reads.</summary>
    internal Action<string, NodeData>? Inspect { get; init; }

    /// <summary>The maximum number of znodes per read request. Kinds with large documents set it below the default.</summary>
    internal int ReadAtOnce { get; init; } = BatchSize;

    /// <summary>Runs one sweep. Calls must not overlap.</summary>
    internal async Task SweepAsync(CancellationToken cancellationToken)
    {
        ObsoleteZnodeDeleter deleter = await ObsoleteZnodeDeleter.BeginAsync(directory, store, pipelines, clock, cancellationToken);
        Dictionary<string, Sighting> seen = [];
        List<(string Path, int Version)> due = [];

        // A large directory is not listed in every sweep (see SweepPace). The sweeps in between read only the tombstones that are already
        // known.
        bool isScan = _pace.TryBeginScan();
        IReadOnlyCollection<string> candidates = _seen.Keys;
        if (isScan)
        {
            candidates = await store.GetNamesAsync(directory, cancellationToken);
        }

        foreach (string[] names in candidates.Chunk(Math.Min(BatchSize, ReadAtOnce)))
        {
            foreach ((string name, Stat stat, bool isObsolete) in await FindAsync(names, cancellationToken))
            {
                bool unchanged = _seen.TryGetValue(name, out Sighting known) && known.Zxid == stat.ModifiedZxid;
                Sighting sighting = unchanged ? known : new Sighting(stat.ModifiedZxid, clock.GetTimestamp());
                seen.Add(name, sighting);
                if (isObsolete || clock.GetElapsedTime(sighting.Since) >= MinAge)
                {
                    due.Add(($"{directory}/{name}", stat.Version));
                }
            }
        }

        if (isScan)
        {
            _pace.OnScanned(candidates.Count - seen.Count);
        }

        _seen = seen;
        await deleter.DeleteAsync(due, cancellationToken);
    }

    private Task<List<(string Name, Stat Stat, bool IsObsolete)>> FindAsync(string[] names, CancellationToken cancellationToken) =>
        store.RunWithRetriesAsync(
            async (client, token) =>
            {
                var batch = new ReadBatch();
                foreach (string name in names)
                {
                    batch.GetData($"{directory}/{name}");
                }

                ReadBatchResult read = await client.ReadAsync(batch, token);
                var nodes = names
                    .Index()
                    .Where(name => read.Error(name.Index) == ErrorCode.Ok)
                    .Select(name => (Name: name.Item, Node: read.Data(name.Index)!))
                    .ToList();
                foreach ((string name, NodeData node) in nodes)
                {
                    Inspect?.Invoke(name, node);
                }

                return nodes
                    .Where(found => MayBeDeleted(found.Node))
                    .Select(found => (found.Name, found.Node.Stat, IsObsolete(found.Node)))
                    .ToList();
            },
            cancellationToken
        );

    /// <summary>
    /// Whether the znode is garbage that may be deleted. Two kinds of empty znode are kept. A znode that never had data may be a new
    /// counter of the Python library kazoo, which would not create it again. A znode at version -1 cannot be deleted with a version check.
    /// </summary>
    private bool MayBeDeleted(NodeData node) =>
        (IsVacant(node) || IsObsolete(node))
        && node.Stat.ChildCount == 0
        && node.Stat.Version != -1
        && (!node.Data.IsEmpty || node.Stat.ModifiedZxid != node.Stat.CreatedZxid);

    /// <summary>A tombstone's mzxid, and the monotonic timestamp at which this instance first saw the tombstone with that mzxid.</summary>
    private readonly record struct Sighting(long Zxid, long Since);
}
