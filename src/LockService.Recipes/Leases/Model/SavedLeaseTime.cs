using LockService.Store;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Model;

/// <summary>
/// The remaining time of a lease, saved in ZooKeeper so that a restarted instance need not count the full TTL again
/// (<c>RemainingTtlSaver</c>).
/// </summary>
/// <param name="Path">The path of the lease's znode.</param>
/// <param name="Version">The znode version to which the time applies.</param>
/// <param name="LeftMs">The remaining milliseconds when the entry was written.</param>
internal sealed record SavedLeaseTime(string Path, int Version, long LeftMs)
{
    /// <summary>Parses the saved entries. A missing or unreadable znode yields none.</summary>
    internal static SavedLeaseTime[] Parse(NodeData? node) =>
        StoredJson.Parse(node?.Data ?? default, LeaseRecordJson.Default.SavedLeaseTimeArray) ?? [];
}
