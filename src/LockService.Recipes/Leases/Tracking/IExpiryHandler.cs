using LockService.Store;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Tracking;

/// <summary>Parses and expires one type of lease for the <see cref="LeaseExpiryMonitor"/>.</summary>
internal interface IExpiryHandler
{
    ExpiryCategory Category { get; }

    /// <summary>Returns the TTL stored in the znode, or null if the znode no longer represents a lease.</summary>
    TimeSpan? ReadTtl(NodeData node);

    /// <summary>
    /// Ends the lease if its znode still has the version of <paramref name="node"/>. Completes normally if the lease was renewed or has
    /// already ended.
    /// </summary>
    Task ExpireAsync(StoreSession session, string path, NodeData node, CancellationToken cancellationToken);
}
