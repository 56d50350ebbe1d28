using LockService.Recipes.Leases.Model;

namespace LockService.Recipes.Leases.Persistence;

/// <summary>A committed decision about a document.</summary>
/// <remarks>
/// Changes are batched, so a decision can see grants that the same write is only about to store, and that have no fencing token yet. Both
/// states have those tokens filled in, and may be shown to a client. No write takes one of its own grants back
/// (<c>Acquisition.CleanUpAbandonedAsync</c>), so every holder in them really got its lease.
/// </remarks>
/// <param name="Before">The document that the decision saw.</param>
/// <param name="After">The document that the decision produced. A later change in the same write may have changed it again.</param>
/// <param name="Zxid">The zxid of the write; 0 if nothing was written.</param>
internal readonly record struct LeaseChange(LeaseDocument Before, LeaseDocument After, long Zxid);
