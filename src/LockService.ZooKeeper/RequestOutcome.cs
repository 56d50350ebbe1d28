namespace LockService.ZooKeeper;

/// <summary>What is known about the effect of a failed request.</summary>
public enum RequestOutcome
{
    /// <summary>The server rejected the request, and nothing was changed.</summary>
    Rejected,

    /// <summary>The request was never sent. Nothing was changed, and it is safe to retry.</summary>
    NotSent,

    /// <summary>The request may have been applied, may still be applied, or may never be.</summary>
    Unknown,
}
