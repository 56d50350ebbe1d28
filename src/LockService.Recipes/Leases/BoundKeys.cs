using LockService.Recipes.Bridges;
using LockService.Recipes.Engine;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases;

/// <summary>
/// The configuration keys that go with leases, and their contenders at native locks. Each is named by a child of the lease's holder. So no holder can be deleted
/// without them, whoever ends the lease, and a lease that has none costs nothing more.
/// </summary>
internal sealed class BoundKeys
{
    private readonly List<(string Binding, string Key, DocumentNode<ConfigKey?> Document)> _keys = [];
    private readonly ConfigBodies _bodies;
    private BoundContender[] _contenders = [];

    private BoundKeys(RecipeServices services) => _bodies = new ConfigBodies(services);

    /// <summary>Reads which keys go with the leases of these holders, and how they are now.</summary>
    /// <exception cref="StoreUnavailableException">They could not be read in time.</exception>
    internal static async Task<BoundKeys> ReadAsync(RecipeServices services, IReadOnlyList<string> holders, Deadline deadline)
    {
        var bound = new BoundKeys(services);
        await services
            .Store.ReadAsync(
                async (client, token) =>
                {
                    bound._keys.Clear();
                    DirectoryListing?[] listings = await services
                        .Reads.ListAsync(client, holders, latest: true, token)
                        .ConfigureAwait(false);
                    (string Binding, string Key)[] all =
                    [
                        .. holders
                            .Zip(listings)
                            .SelectMany(one =>
                                (one.Second?.Names ?? []).Select(name =>
                                    ($"{one.First}/{name}", $"{services.Options.Root}/{ConfigKind.Instance.Name}/{name}")
                                )
                            ),
                    ];
                    NodeData?[] nodes = await services
                        .Reads.GetDataAsync(client, [.. all.Select(one => one.Key)], latest: false, token)
                        .ConfigureAwait(false);
                    bound._keys.AddRange(
                        all.Zip(nodes, (one, node) => (one.Binding, one.Key, ConfigKind.Instance.TryParse(node) ?? default))
                    );
                    bound._contenders = await BoundContender
                        .ReadAsync(services.Reads, client, [.. all.Select(one => one.Binding).Where(BoundContender.IsBinding)], token)
                        .ConfigureAwait(false);
                    return true;
                },
                deadline
            )
            .ConfigureAwait(false);
        return bound;
    }

    /// <summary>Somebody else cares for this key.</summary>
    internal void Leave(string path) => _keys.RemoveAll(one => one.Key == path);

    /// <summary>Adds the removal of all that goes with the leases, on condition that it is still as it was read, and of what names it.</summary>
    /// <param name="unit">The end of the leases.</param>
    /// <param name="hasDelay">Whether a lock delay follows, to which the contenders are left (<see cref="LeaveTo"/>).</param>
    internal void AddTo(AtomicWrite unit, bool hasDelay = false)
    {
        foreach (BoundContender contender in hasDelay ? [] : _contenders)
        {
            contender.AddEndTo(unit);
        }

        foreach ((string binding, string path, DocumentNode<ConfigKey?> document) in _keys)
        {
            unit.Delete(binding, -1);
            if (document.Content is { } key && binding.StartsWith($"{key.Newest.BoundTo}/", StringComparison.Ordinal))
            {
                document.AddChangeTo(unit, default, path);
                foreach (string body in key.BodiesMissingIn(null))
                {
                    _bodies.AddDeletion(unit, body);
                }
            }
        }
    }

    /// <summary>Has the contenders go with the lock delay that follows.</summary>
    internal void LeaveTo(AtomicWrite unit, string delay) => Array.ForEach(_contenders, one => one.AddTo(unit, delay));
}
