using LockService.Recipes.Leases.Model;

namespace LockService.Recipes.Leases.Tracking;

/// <summary>A lease that has been granted but not yet delivered to its client.</summary>
/// <param name="Content">The lease.</param>
/// <param name="SentAt">A timestamp that precedes the grant: a safe lower bound for the start of the lease.</param>
internal sealed record UndeliveredGrant(RecordWithToken Content, long SentAt);
