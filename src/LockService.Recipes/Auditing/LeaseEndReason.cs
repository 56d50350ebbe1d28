namespace LockService.Recipes.Auditing;

/// <summary>How a lease ended.</summary>
internal enum LeaseEndReason
{
    Released,
    Expired,
    Revoked,

    /// <summary>The lease expired at its maximum hold time, which no renewal could have prevented.</summary>
    MaxHold,
}
