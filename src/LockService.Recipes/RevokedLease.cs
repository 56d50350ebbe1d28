namespace LockService.Recipes;

/// <summary>Reports that a lease was revoked.</summary>
/// <param name="FencingToken">
/// The lease's fencing token, which leases granted in the same transaction share; null if revocations may have been missed.
/// </param>
public sealed record RevokedLease(long? FencingToken) : CoordinationEvent
{
    /// <inheritdoc/>
    public override bool IsResync => FencingToken is null;
}
