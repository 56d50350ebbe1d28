namespace LockService.ZooKeeper;

/// <summary>The session had ended before the request was sent. Nothing was changed; a new client is needed.</summary>
public sealed class SessionEndedException : ZooKeeperException
{
    internal SessionEndedException(SessionEnd end, string? reason)
        : base(RequestOutcome.NotSent, $"The request was not sent: the session has ended ({end}). {reason}".TrimEnd(), null) { }
}
