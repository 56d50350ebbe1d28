using LockService.ZooKeeper;

namespace LockService.Store;

/// <summary>ZooKeeper did not respond in time. The request was not applied.</summary>
public sealed class StoreUnavailableException(string message, Exception? inner = null) : CoordinationException(message, inner)
{
    /// <summary>Whether the request needs a larger transaction than ZooKeeper accepts, so that a retry cannot succeed.</summary>
    public bool IsTooLarge => InnerException is RequestTooLargeException;

    /// <summary>ZooKeeper's limit on a request in bytes, if <see cref="IsTooLarge"/>; otherwise null.</summary>
    public int? ExceededLimit => (InnerException as RequestTooLargeException)?.Limit;

    /// <summary>Whether a hard quota that is set in ZooKeeper itself rejected the request.</summary>
    public bool IsOverQuota => InnerException is RequestRejectedException { Code: ErrorCode.QuotaExceeded };

    /// <summary>Whether ZooKeeper was reachable, but the deadline passed while the request waited for other writers.</summary>
    internal bool IsOvertaken { get; private init; }

    internal static StoreUnavailableException Overtaken(Exception? inner = null) =>
        new("The request timed out because the resource is contended or ZooKeeper is responding slowly.", inner) { IsOvertaken = true };
}
