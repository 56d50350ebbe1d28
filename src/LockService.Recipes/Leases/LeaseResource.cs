using LockService.Recipes.Store;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases;

/// <summary>Something that leases are on, such as a lock: a node whose children are its leases.</summary>
internal sealed class LeaseResource(string root, LeaseKind kind, string name)
{
    internal LeaseKind Kind => kind;

    /// <summary>What callers call it.</summary>
    internal string Name => name;

    internal string Path { get; } = $"{root}/{kind.Folder}/{ResourceName.ToNode(name)}";

    internal static string Parent(string root, LeaseKind kind) => $"{root}/{kind.Folder}";

    /// <summary>Another one of the same kind.</summary>
    internal LeaseResource Beside(string other) => new(root, kind, other);

    internal string Child(string node) => $"{Path}/{node}";

    /// <summary>The resource of a lease's node.</summary>
    internal static string PathOf(string lease) => lease[..lease.LastIndexOf('/')];

    /// <summary>The name of a resource, or of a lease's node.</summary>
    internal static string NameOf(string path) => ResourceName.OfNode(path[(path.LastIndexOf('/') + 1)..]);

    /// <summary>Makes the node above; it is never removed, so that doing it twice is no harm.</summary>
    internal Task<bool> EnsureParentAsync(ZooKeeperClient client, CancellationToken cancellation) =>
        NodeTree.EnsureAsync(client, Parent(root, kind), default, cancellation);
}
