namespace LockService.Api.Guards;

/// <summary>The category of an audit record. When buffer space is short, changes have priority.</summary>
internal enum AuditCategory
{
    /// <summary>A request that changed state, or may have.</summary>
    Change,

    /// <summary>A request that was rejected by authentication, authorization or a quota.</summary>
    Rejection,

    /// <summary>A read request.</summary>
    Read,
}
