namespace LockService.ZooKeeper;

/// <summary>The base class of request failures. <see cref="Outcome"/> says whether the request may have taken effect.</summary>
public abstract class ZooKeeperException : Exception
{
    private protected ZooKeeperException(RequestOutcome outcome, string message, Exception? inner)
        : base(message, inner) => Outcome = outcome;

    /// <summary>Whether the request was rejected, was never sent, or has an unknown outcome.</summary>
    public RequestOutcome Outcome { get; }
}
