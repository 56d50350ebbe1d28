namespace LockService.ZooKeeper;

/// <summary>The request was not sent, because the client's queue is full. Nothing was changed.</summary>
public sealed class RequestNotSentException : ZooKeeperException
{
    internal RequestNotSentException(string reason)
        : base(RequestOutcome.NotSent, $"The request was not sent: {reason}", null) { }
}
