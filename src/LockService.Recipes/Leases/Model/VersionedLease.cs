namespace LockService.Recipes.Leases.Model;

/// <summary>A lease as it was read from ZooKeeper.</summary>
/// <param name="Id">The lease's identity.</param>
/// <param name="Content">Its record and fencing token.</param>
internal sealed record VersionedLease(LeaseId Id, int Version, RecordWithToken Content);
