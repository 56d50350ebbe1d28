using System.Text;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Preview.Bridges;

/// <summary>
/// A lease's <em>contender</em>: the sequential znode that represents the lease in the queue of a Curator or kazoo lock. A child of the
/// lease's znode, called the <em>binding</em>, names the contender. ZooKeeper does not delete a znode that has children, so the write that
/// ends the lease cannot overlook the contender.
/// </summary>
/// <param name="binding">The path of the binding, which is the child of the lease's znode that names the contender.</param>
/// <param name="prefix">
/// The binding's data: the contender's path without its sequence number. The number is not known when the binding is written, because the
/// same transaction creates the contender.
/// </param>
/// <param name="contender">The contender's path; null if the contender was deleted directly in ZooKeeper.</param>
internal sealed class BoundContender(string binding, string prefix, string? contender) : Binding(binding)
{
    /// <summary>
    /// The first character of a contender's binding. No resource name starts with a dot, so these bindings cannot collide with the bindings
    /// of configuration keys, which are also children of the lease's znode.
    /// </summary>
    internal const char Mark = '.';

    /// <summary>Without the contender, a Curator or kazoo client could take the lock while the lease is still held.</summary>
    internal override bool MayEndEarly => false;

    /// <summary>The path of the binding znode below a lease (or below its lock delay) for the bridged lock at the given path.</summary>
    internal static string BindingOf(string lease, string path) => $"{lease}/{Mark}{NameOf(path)}";

    /// <inheritdoc/>
    internal override void AddDeletion(AtomicWrite write, bool hasDelay)
    {
        if (contender is not null && !hasDelay)
        {
            write.Delete(contender, -1);
        }

        base.AddDeletion(write, hasDelay);
    }

    /// <summary>
    /// Binds the contender to the lock delay that follows the lease. The contender then stays in the Curator or kazoo queue until the delay
    /// ends, so that those clients wait for the delay too.
    /// </summary>
    internal override void PassTo(AtomicWrite write, string delay) =>
        write.CreateReplaySafe(BindingOf(delay, LeaseResource.ParentOf(prefix)), Encoding.UTF8.GetBytes(prefix));

    private static string NameOf(string path) => path[(path.LastIndexOf('/') + 1)..];
}

/// <summary>Finds the contenders that must be deleted together with a lease.</summary>
internal sealed class BoundContenderReader : IBindingReader
{
    public async Task<IEnumerable<Binding>> ReadAsync(
        StoreSession session,
        string lease,
        IReadOnlyList<string> children,
        CancellationToken cancellationToken
    )
    {
        string[] paths = [.. children.Where(name => name[0] == BoundContender.Mark).Select(name => $"{lease}/{name}")];
        NodeData?[] nodes = await session.GetDataAsync(paths, Freshness.Session, cancellationToken);
        (string Path, string Prefix)[] bindings =
        [
            .. paths
                .Zip(nodes)
                .Where(pair => pair.Second is not null)
                .Select(pair => (pair.First, Encoding.UTF8.GetString(pair.Second!.Data.Span))),
        ];
        string[] directories = [.. bindings.Select(binding => LeaseResource.ParentOf(binding.Prefix))];
        DirectoryListing?[] listings = await session.ListAsync(directories, Freshness.Session, cancellationToken);
        return bindings.Select(
            (binding, i) =>
            {
                string? contender = listings[i]
                    ?.Names.Select(name => $"{directories[i]}/{name}")
                    .FirstOrDefault(path => path.StartsWith(binding.Prefix, StringComparison.Ordinal));
                return new BoundContender(binding.Path, binding.Prefix, contender);
            }
        );
    }
}
