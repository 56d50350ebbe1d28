namespace LockService.ZooKeeper;

/// <summary>
/// The connection was lost after the request may have been sent, so it may have been applied. The client never resends it, because only the
/// caller can determine the outcome, for example from a unique znode name or an expected version.
/// </summary>
public sealed class ConnectionLossException : ZooKeeperException
{
    internal ConnectionLossException(string reason, Exception? inner = null)
        : base(RequestOutcome.Unknown, $"The outcome of the request is unknown: {reason}", inner) { }
}
