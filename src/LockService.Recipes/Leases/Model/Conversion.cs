using LockService.Recipes.Store;

namespace LockService.Recipes.Leases.Model;

/// <summary>
/// A request to convert a held lease between shared and exclusive mode. The converting transaction rewrites the lease's znode, which also
/// renews the lease.
/// </summary>
internal sealed class Conversion(Lease lease, Rewrite? rewrite, Func<Deadline, Task<Rewrite?>> reload)
{
    internal Lease Lease => lease;

    /// <summary>The new content of the lease's znode; null if the lease has ended or has reached its maximum hold time.</summary>
    internal Rewrite? Rewrite { get; private set; } = rewrite;

    /// <summary>Reads the lease again, because it may have been renewed or come closer to its maximum hold time during the wait.</summary>
    internal async Task ReloadAsync(Deadline deadline) => Rewrite = await reload(deadline);
}
