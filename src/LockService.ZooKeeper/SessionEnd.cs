namespace LockService.ZooKeeper;

/// <summary>Why a session ended.</summary>
public enum SessionEnd
{
    /// <summary>The client was disposed.</summary>
    Closed,

    /// <summary>A server reported that the session has expired. No request sent on it can take effect any more.</summary>
    Expired,

    /// <summary>
    /// The server rejected the credentials, or requires authentication that the client lacks. The client never continues unauthenticated.
    /// </summary>
    AuthenticationFailed,
}
