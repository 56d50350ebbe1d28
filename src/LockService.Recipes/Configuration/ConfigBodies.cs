using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes;

/// <summary>
/// The bodies of configuration keys. Each is written once and never changed, so that whoever reads at the same time shares one read and one copy.
/// </summary>
/// <remarks><code>&lt;root&gt;/bodies/&lt;random&gt;   persistent; data = the body</code></remarks>
/// <param name="services">What all recipes share.</param>
/// <param name="maxBytes">Bytes of memory for what is kept for the next reader.</param>
internal sealed class ConfigBodies(RecipeServices services, long maxBytes = 32 * 1024 * 1024)
{
    /// <summary>What a body takes besides its bytes: its name, its read and its places here. Without it, millions of short ones would pass for nothing.</summary>
    private const int Overhead = 500;

    private readonly string _path = $"{services.Options.Root}/bodies";
    private readonly Lock _gate = new();
    private readonly Dictionary<string, LinkedListNode<KnownBody>> _known = [];

    /// <summary>The same, the oldest first.</summary>
    private readonly LinkedList<KnownBody> _order = new();
    private long _bytes;

    /// <summary>A name that no body ever had.</summary>
    internal static string NewName() => Chance.Hex(32);

    /// <summary>Makes the node above all bodies.</summary>
    internal Task<bool> EnsureParentAsync(ZooKeeperClient client, CancellationToken cancellation) =>
        NodeTree.EnsureAsync(client, _path, default, cancellation);

    internal void AddCreation(AtomicWrite unit, string name, ReadOnlyMemory<byte> body) =>
        unit.Create(PathOf(name), body, CreateMode.Persistent);

    internal void AddDeletion(AtomicWrite unit, string name) => unit.Delete(PathOf(name), -1);

    internal string PathOf(string name) => $"{_path}/{name}";

    /// <summary>Reads a body. Of one that is in pieces it tells their forms.</summary>
    /// <returns>Null if it has been removed.</returns>
    /// <exception cref="StoreUnavailableException">It could not be read in time.</exception>
    internal Task<ReadOnlyMemory<byte>?> ReadAsync(StoredVersion version, CancellationToken cancellation) =>
        ReadAsync(version.Body, version.PiecesBytes is null ? version.Size : 0, ReadAsync, cancellation);

    /// <summary>Reads something else that never changes.</summary>
    /// <param name="name">What nothing else here is called.</param>
    /// <param name="bytes">About how long it is.</param>
    /// <param name="read">Reads it; null if it has been removed.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <inheritdoc cref="ReadAsync(StoredVersion, CancellationToken)"/>
    internal async Task<ReadOnlyMemory<byte>?> ReadAsync(
        string name,
        int bytes,
        Func<string, Task<ReadOnlyMemory<byte>?>> read,
        CancellationToken cancellation
    )
    {
        LinkedListNode<KnownBody> known = Find(name, bytes, read);
        if (await known.Value.Reading.Value.WaitAsync(cancellation).ConfigureAwait(false) is { } body)
        {
            return body;
        }

        Forget(known);
        return null;
    }

    private LinkedListNode<KnownBody> Find(string name, int bytes, Func<string, Task<ReadOnlyMemory<byte>?>> read)
    {
        lock (_gate)
        {
            if (_known.TryGetValue(name, out LinkedListNode<KnownBody>? known))
            {
                if (known.Value.Reading is not { IsValueCreated: true, Value.IsFaulted: true })
                {
                    return known;
                }

                // A read that has failed is no answer to whoever asks later.
                Forget(known);
            }

            known = _order.AddLast(new KnownBody(name, bytes + Overhead, new(() => read(name).MayBeAbandoned())));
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
            // Others who read it may have been faster.
            if (known.List is not null)
            {
                _order.Remove(known);
                _known.Remove(known.Value.Name);
                _bytes -= known.Value.Bytes;
            }
        }
    }

    private async Task<ReadOnlyMemory<byte>?> ReadAsync(string name) =>
        (
            await services
                .Store.ReadAsync((client, token) => StoreCalls.GetLatestAsync(client, PathOf(name), token), CancellationToken.None)
                .ConfigureAwait(false)
        )?.Data;

    private sealed record KnownBody(string Name, long Bytes, Lazy<Task<ReadOnlyMemory<byte>?>> Reading);
}
