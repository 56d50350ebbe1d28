using LockService.Recipes.Leases.Model;
using LockService.Store.Commit;
using LockService.Store.Idempotency;

namespace LockService.Recipes.Leases.Holding;

/// <summary>The parameters of a renewal.</summary>
/// <param name="Ttl">The TTL to raise the lease to. Null or a shorter time keeps the current TTL.</param>
/// <param name="Waited">
/// The time between the request's arrival and this renewal. The response reports it, and the client treats the lease as valid for this time
/// plus the TTL, counted from when it sent the request.
/// </param>
internal readonly record struct RenewTerms(TimeSpan? Ttl, TimeSpan Waited = default)
{
    /// <summary>Adds further operations to the renewal's transaction; null for none. Such a renewal is never shared.</summary>
    internal Action<AtomicWrite>? ExtraOperations { get; init; }

    /// <summary>Adds the idempotency record, if any, of a request that does more than renew the lease.</summary>
    internal RenewTerms WithRecord(IdempotencyRecord? record, LeaseId leaseId)
    {
        if (record is null)
        {
            return this;
        }

        return this with
        {
            ExtraOperations = ExtraOperations + (write => record.AddTo(write, LeaseId.ToOutcome(leaseId.Text))),
        };
    }
}
