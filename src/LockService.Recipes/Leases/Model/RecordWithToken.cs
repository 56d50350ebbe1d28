namespace LockService.Recipes.Leases.Model;

/// <summary>A lease's record and its fencing token. The instance caches this, so that a renewal need not read the lease's znode.</summary>
internal sealed record RecordWithToken(LeaseRecord Record, long Token);
