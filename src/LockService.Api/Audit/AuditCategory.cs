namespace LockService.Api.Audit;

/// <summary>The category of an audit record. When buffer space is short, changes have priority.</summary>
internal enum AuditCategory
{
    /// <summary>A change of state, or a request that may have caused one.</summary>
    Change,

    /// <summary>A request that was rejected by authentication, authorization or a quota, or because its lease had ended.</summary>
    Rejection,

    /// <summary>A read.</summary>
    Read,
}
