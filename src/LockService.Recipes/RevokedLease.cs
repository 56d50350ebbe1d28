namespace LockService.Recipes;

/// <summary>Reports that a lease was revoked.</summary>
/// <param name="FencingToken">
/// The lease's fencing token; null if revocations may have been missed. Leases that were granted in the same transaction have the same
/// token.
/// </param>
public sealed record RevokedLease(long? FencingToken) : CoordinationEvent
{
    /// <inheritdoc/>
    public override bool IsResync => FencingToken is null;
}
