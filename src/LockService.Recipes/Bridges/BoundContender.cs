using System.Text;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Bridges;

/// <summary>A lease's contender at a native lock. It is named by a child of the lease's node, and goes with the lease.</summary>
/// <param name="Binding">The child.</param>
/// <param name="Prefix">The child's data: the contender's path up to its number, which nobody knows before it is there.</param>
/// <param name="Path">The contender; null if somebody has removed it past the service.</param>
internal sealed record BoundContender(string Binding, string Prefix, string? Path)
{
    /// <summary>No resource can have such a name, so that a configuration key that goes with a lease never has it.</summary>
    private const char Mark = '.';

    /// <summary>The child of a lease's node, or of the lock delay behind it, that names its contender at the native lock with this path.</summary>
    internal static string BindingOf(string lease, string path) => $"{lease}/{Mark}{NameOf(path)}";

    internal static bool IsBinding(string path) => NameOf(path)[0] == Mark;

    internal static async Task<BoundContender[]> ReadAsync(
        SharedReads reads,
        ZooKeeperClient client,
        IReadOnlyList<string> bindings,
        CancellationToken cancellation
    )
    {
        NodeData?[] nodes = await reads.GetDataAsync(client, bindings, latest: false, cancellation).ConfigureAwait(false);
        (string Binding, string Prefix)[] bound =
        [
            .. bindings
                .Zip(nodes)
                .Where(one => one.Second is not null)
                .Select(one => (one.First, Encoding.UTF8.GetString(one.Second!.Data.Span))),
        ];
        DirectoryListing?[] locks = await reads
            .ListAsync(client, [.. bound.Select(one => FolderOf(one.Prefix))], latest: false, cancellation)
            .ConfigureAwait(false);
        return
        [
            .. bound.Zip(locks, (one, contenders) =>
                new BoundContender(
                    one.Binding,
                    one.Prefix,
                    contenders
                        ?.Names.Select(name => $"{FolderOf(one.Prefix)}/{name}")
                        .FirstOrDefault(path => path.StartsWith(one.Prefix, StringComparison.Ordinal))
                )
            ),
        ];
    }

    /// <summary>Adds the end of the contender.</summary>
    internal void AddEndTo(AtomicWrite unit)
    {
        if (Path is not null)
        {
            unit.Delete(Path, -1);
        }
    }

    /// <summary>Has the contender go with the lock delay behind the lease instead: native clients wait for that, too.</summary>
    internal void AddTo(AtomicWrite unit, string delay) =>
        unit.Create(BindingOf(delay, FolderOf(Prefix)), Encoding.UTF8.GetBytes(Prefix), CreateMode.Persistent);

    private static string FolderOf(string path) => path[..path.LastIndexOf('/')];

    private static string NameOf(string path) => path[(path.LastIndexOf('/') + 1)..];
}
