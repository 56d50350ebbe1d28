using LockService.Recipes.Leases.Model;
using LockService.Store;
using LockService.Store.Idempotency;

namespace LockService.Recipes.Leases.Termination;

/// <summary>Ends the leases of one kind. It is a keyed service, whose key is the <see cref="LeaseKind.Name"/>.</summary>
internal interface ILeaseTerminator
{
    /// <summary>Ends a lease, and deletes what is bound to it in the same transaction.</summary>
    /// <param name="removal">The reason and the expected version.</param>
    /// <param name="record">The idempotency record to create, or null.</param>
    /// <returns>False if the lease has already ended, or if its znode was renewed.</returns>
    Task<bool> EndAsync(LeaseId leaseId, HolderRemoval removal, Deadline deadline, IdempotencyRecord? record = null);
}
