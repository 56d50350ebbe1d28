using LockService.Recipes.Leases.Persistence;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Documents;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Preview.Configuration.Storage;

/// <summary>Finds the configuration keys that must be deleted together with a lease.</summary>
internal sealed class BoundKeyReader(ConfigBodies bodies, CoordinationOptions options) : IBindingReader
{
    public async Task<IEnumerable<Binding>> ReadAsync(
        StoreSession session,
        string lease,
        IReadOnlyList<string> children,
        CancellationToken cancellationToken
    )
    {
        List<Binding> keys = [];
        foreach (string[] names in children.Chunk(2 * LeaseBindings.MaxKeys))
        {
            string[] paths = [.. names.Select(name => $"{options.Root}/{ConfigFormat.Instance.Name}/{name}")];
            NodeData?[] nodes = await session.GetDataAsync(
                paths,
                Freshness.Session,
                cancellationToken,
                ConfigFormat.Instance.ExpectedBytes
            );
            for (int i = 0; i < names.Length; i++)
            {
                DocumentNode<ConfigKey?> key = ConfigFormat.Instance.TryParse(nodes[i]) ?? default;
                if (key.Content?.Newest.BoundTo == lease)
                {
                    keys.Add(new BoundKey($"{lease}/{names[i]}", paths[i], key, bodies));
                }
            }
        }

        return keys;
    }

    private sealed class BoundKey(string binding, string keyPath, DocumentNode<ConfigKey?> key, ConfigBodies bodies) : Binding(binding)
    {
        internal override void AddDeletion(AtomicWrite write, bool hasDelay)
        {
            base.AddDeletion(write, hasDelay);
            key.AddChangeTo(write, default, keyPath);
            foreach (string body in key.Content!.BodiesMissingIn(null))
            {
                bodies.AddDeletion(write, body);
            }
        }
    }
}
