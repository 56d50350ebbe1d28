using LockService.Store;
using LockService.Store.Background;
using LockService.Store.Commit;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Preview.Configuration.Storage;

/// <summary>
/// Stores and caches the bodies of configuration keys. Bodies are immutable, so concurrent readers share one read and one copy.
/// Thread-safe.
/// </summary>
/// <remarks>
/// <code>&lt;root&gt;/bodies/&lt;random&gt;   persistent; data = the body</code><paramref name="maxBytes"/> bounds the cache.
/// </remarks>
internal sealed class ConfigBodies(ZnodeStore store, CoordinationOptions options, long maxBytes = 32 * 1024 * 1024)
{
    /// <summary>
    /// The estimated bytes of a cache entry apart from its body. If only bodies counted towards the size limit, the cache could hold
    /// millions of tiny ones.
    /// </summary>
    private const int Overhead = 500;

    private readonly string _path = $"{options.Root}/bodies";
    private readonly Lock _gate = new();
    private readonly Dictionary<string, LinkedListNode<KnownBody>> _known = [];

    /// <summary>The cache entries in eviction order, oldest first.</summary>
    private readonly LinkedList<KnownBody> _order = new();
    private long _bytes;

    /// <summary>Generates a unique name for a body.</summary>
    internal static string NewName() => RandomSource.Hex(32);

    /// <summary>Creates the parent znode of all bodies if it is missing.</summary>
    internal Task EnsureParentAsync(Deadline deadline) => store.EnsureDirectoryAsync(_path, deadline);

    internal void AddCreation(AtomicWrite write, string name, ReadOnlyMemory<byte> body) =>
        write.Create(PathOf(name), body, CreateMode.Persistent);

    internal void AddDeletion(AtomicWrite write, string name) => write.Delete(PathOf(name), -1);

    /// <summary>Reads the body of a version.</summary>
    /// <returns>Null if it has been removed.</returns>
    internal async Task<ReadOnlyMemory<byte>?> ReadAsync(StoredVersion version, CancellationToken cancellationToken)
    {
        LinkedListNode<KnownBody> known = Find(version.Body, version.Size);
        if (await known.Value.Reading.Value.WaitAsync(cancellationToken) is { } body)
        {
            return body;
        }

        Forget(known);
        return null;
    }

    private string PathOf(string name) => $"{_path}/{name}";

    private LinkedListNode<KnownBody> Find(string name, int bytes)
    {
        lock (_gate)
        {
            if (_known.TryGetValue(name, out LinkedListNode<KnownBody>? known))
            {
                if (known.Value.Reading is not { IsValueCreated: true, Value.IsFaulted: true })
                {
                    return known;
                }

                // Failed reads are not cached.
                Forget(known);
            }

            known = _order.AddLast(new KnownBody(name, bytes + Overhead, new(() => ReadAsync(name, bytes).MayBeAbandoned())));
            _known.Add(name, known);
            _bytes += known.Value.Bytes;
            while (_bytes > maxBytes && _order.First != known)
            {
                Forget(_order.First!);
            }

            return known;
        }
    }

    private void Forget(LinkedListNode<KnownBody> known)
    {
        lock (_gate)
        {
            // A concurrent reader may already have removed the entry.
            if (known.List is not null)
            {
                _order.Remove(known);
                _known.Remove(known.Value.Name);
                _bytes -= known.Value.Bytes;
            }
        }
    }

    /// <summary>A body never changes, so only its absence can be stale and must be confirmed by a linearizable read.</summary>
    private async Task<ReadOnlyMemory<byte>?> ReadAsync(string name, int bytes)
    {
        string path = PathOf(name);
        NodeData? body = await store.InSessionAsync(
            async (session, token) =>
            {
                NodeData? found = (await session.GetDataAsync([path], Freshness.Session, token, bytes))[0];
                if (found is not null)
                {
                    return found;
                }

                return (await session.GetDataAsync([path], Freshness.Latest, token, bytes))[0];
            }
        );
        if (body is null)
        {
            return null;
        }

        // Copy the data, or a small cached body would keep the reply of its whole batch in memory.
        return body.Data.ToArray();
    }

    private sealed record KnownBody(string Name, long Bytes, Lazy<Task<ReadOnlyMemory<byte>?>> Reading);
}
