using LockService.Recipes.Store.Reads;
using LockService.Recipes.Store.Sweeping;
using LockService.ZooKeeper;

namespace LockService.Recipes.Engine.Documents;

/// <summary>Deletes the empty znodes (tombstones) that removed documents leave behind.</summary>
/// <remarks>
/// A re-created znode restarts at version 0, so a stale write could pass its version check (the ABA problem). A tombstone is therefore
/// deleted, with a version check, only after this instance has seen it unchanged for longer than any cache entry, request deadline or
/// session can last. Not thread-safe.
/// </remarks>
internal sealed class Tombstones(string directory, StoreReader store, CoordinationOptions options, TimeProvider clock)
{
    /// <summary>How long a tombstone is kept. Cache entries last 10 s, and deadlines and sessions at most a minute each.</summary>
    internal static readonly TimeSpan Kept = TimeSpan.FromMinutes(3);

    /// <summary>The maximum number of znodes to read in one request.</summary>
    private const int BatchSize = 1_000;

    private const int DeletesAtOnce = 200;

    private readonly SweepPace _pace = new(options);
    private Dictionary<string, Sighting> _seen = [];
    private long _sweptAt;

    /// <summary>Whether a znode represents a missing document. By default, a znode without data does.</summary>
    internal Func<NodeData, bool> IsVacant { get; init; } = static node => node.Data.IsEmpty;

    /// <summary>Called with the name and content of every znode that the sweep reads.</summary>
    internal Action<string, NodeData>? Inspect { get; init; }

    /// <summary>A lower limit on the znodes per read request, for kinds with large documents.</summary>
    internal int ReadAtOnce { get; init; } = BatchSize;

    /// <summary>Runs one sweep. Calls must not overlap.</summary>
    internal async Task SweepAsync(CancellationToken cancellationToken)
    {
        // After a gap, another instance may have swept and may still have a deletion in flight, so restart all observation periods.
        bool isLong = clock.GetElapsedTime(_sweptAt) > options.SweepInterval * 2;
        Dictionary<string, Sighting> before = isLong ? [] : _seen;
        Dictionary<string, Sighting> seen = [];
        List<(string Name, int Version)> due = [];

        // Between the scans of a large directory, only the known tombstones are read.
        bool isScan = _pace.IsScanDue();
        IReadOnlyCollection<string> candidates = isScan ? await store.GetNamesAsync(directory, cancellationToken) : _seen.Keys;
        foreach (string[] names in candidates.Chunk(Math.Min(BatchSize, ReadAtOnce)))
        {
            foreach ((string name, Stat stat) in await FindAsync(names, cancellationToken))
            {
                bool unchanged = before.TryGetValue(name, out Sighting known) && known.Zxid == stat.ModifiedZxid;
                Sighting sighting = unchanged ? known : new Sighting(stat.ModifiedZxid, clock.GetTimestamp());
                if (clock.GetElapsedTime(sighting.Since) < Kept)
                {
                    seen.Add(name, sighting);
                }
                else
                {
                    due.Add((name, stat.Version));
                }
            }
        }

        foreach ((string Name, int Version)[] some in due.Chunk(DeletesAtOnce))
        {
            await Task.WhenAll(some.Select(node => DeleteAsync(node.Name, node.Version, cancellationToken)));
        }

        if (isScan)
        {
            _pace.OnScanned(candidates.Count - seen.Count - due.Count);
        }

        (_seen, _sweptAt) = (seen, clock.GetTimestamp());
    }

    private Task<List<(string Name, Stat Stat)>> FindAsync(string[] names, CancellationToken cancellationToken) =>
        store.ReadAsync(
            async (client, token) =>
            {
                var batch = new ReadBatch();
                Array.ForEach(names, name => batch.GetData($"{directory}/{name}"));
                ReadBatchResult read = await client.ReadAsync(batch, token);
                var nodes = names
                    .Index()
                    .Where(name => read.Error(name.Index) == ErrorCode.Ok)
                    .Select(name => (Name: name.Item, Node: read.Data(name.Index)!))
                    .ToList();
                nodes.ForEach(found => Inspect?.Invoke(found.Name, found.Node));
                return nodes.Where(found => IsTombstone(found.Node)).Select(found => (found.Name, found.Node.Stat)).ToList();
            },
            cancellationToken
        );

    /// <summary>
    /// A znode that never had data is kept, because kazoo creates a counter that way and does not re-create it. So is a znode at version
    /// -1, which cannot be deleted conditionally.
    /// </summary>
    private bool IsTombstone(NodeData node) =>
        IsVacant(node)
        && node.Stat.ChildCount == 0
        && node.Stat.Version != -1
        && (!node.Data.IsEmpty || node.Stat.ModifiedZxid != node.Stat.CreatedZxid);

    private Task<bool> DeleteAsync(string name, int version, CancellationToken cancellationToken) =>
        store.ReadAsync(
            async (client, token) =>
            {
                try
                {
                    await client.DeleteAsync($"{directory}/{name}", version, token);
                    return true;
                }
                catch (RequestRejectedException e) when (e.Code is ErrorCode.BadVersion or ErrorCode.NoNode or ErrorCode.NotEmpty)
                {
                    // The document was re-created, or an earlier attempt has already deleted the tombstone.
                    return false;
                }
            },
            cancellationToken
        );

    /// <summary>A tombstone as it was first seen.</summary>
    private readonly record struct Sighting(long Zxid, long Since);
}
