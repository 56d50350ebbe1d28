using LockService.Recipes.Leases.Model;

namespace LockService.Recipes.Leases.Waiting;

/// <summary>
/// Returns the function that takes the place of <see cref="Acquirer.AcquireAsync"/> for locks that other programs also take directly on
/// ZooKeeper, or null for other resources. That function creates the idempotency record later than the lease, so the record is read first.
/// </summary>
internal delegate AcquireHandler? AcquireOverride(LeaseResource resource);
