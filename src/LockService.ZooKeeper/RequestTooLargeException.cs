namespace LockService.ZooKeeper;

/// <summary>The request is larger than <see cref="ZooKeeperOptions.MaxRequestBytes"/>. It was not sent; nothing was changed.</summary>
public sealed class RequestTooLargeException : ZooKeeperException
{
    /// <summary>Reports a request of <paramref name="size"/> bytes, where <paramref name="limit"/> bytes are allowed.</summary>
    public RequestTooLargeException(long size, int limit)
        : base(RequestOutcome.NotSent, $"The request was not sent: {size} bytes are more than the limit of {limit}.", null) =>
        Limit = limit;

    /// <summary>The size of the largest request that is allowed, in bytes.</summary>
    public int Limit { get; }
}
