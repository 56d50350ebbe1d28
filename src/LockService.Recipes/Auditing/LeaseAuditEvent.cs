namespace LockService.Recipes.Auditing;

/// <summary>A lease that has ended.</summary>
/// <param name="Kind">The kind of resource, such as <c>locks</c>.</param>
/// <param name="Owner">The former holder.</param>
/// <param name="Reason">How the lease ended.</param>
/// <param name="GrantedAt">The time of the grant, on the wall clock of the granting instance.</param>
/// <param name="EndZxid">The transaction that ended the lease. Fencing tokens are zxids too, so it orders the end among the grants.</param>
internal readonly record struct LeaseAuditEvent(
    string Kind,
    string Name,
    string Owner,
    long FencingToken,
    LeaseEndReason Reason,
    DateTimeOffset GrantedAt,
    long EndZxid
);
