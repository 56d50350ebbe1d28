namespace LockService.Store.Documents;

/// <summary>The result of removing a resource.</summary>
public enum RemoveResult
{
    /// <summary>The resource was removed.</summary>
    Removed,

    /// <summary>The resource did not exist.</summary>
    NotFound,

    /// <summary>The condition did not hold, and nothing was changed.</summary>
    ConditionFailed,

    /// <summary>The resource has holders or waiters, and nothing was changed. Does not apply to counters.</summary>
    InUse,
}
