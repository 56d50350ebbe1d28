namespace LockService.Recipes.Leases.Model;

/// <summary>A lease as it was read from ZooKeeper.</summary>
/// <param name="Lease">The lease's identity.</param>
/// <param name="Version">The version of its znode.</param>
/// <param name="Held">Its record and fencing token.</param>
internal sealed record SeenLease(Lease Lease, int Version, HeldLease Held);
