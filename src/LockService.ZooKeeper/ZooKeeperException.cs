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

/// <summary>The base class of request failures. <see cref="Outcome"/> says whether the request may have taken effect.</summary>
public abstract class ZooKeeperException : Exception
{
    private protected ZooKeeperException(RequestOutcome outcome, string message, Exception? inner)
        : base(message, inner) => Outcome = outcome;

    /// <summary>Whether the request was rejected, was never sent, or has an unknown outcome.</summary>
    public RequestOutcome Outcome { get; }
}

/// <summary>The server rejected the request. Nothing was changed.</summary>
public sealed class RequestRejectedException : ZooKeeperException
{
    /// <summary>Reports an error code for a path, or for no particular path.</summary>
    public RequestRejectedException(ErrorCode code, string? path)
        : base(
            RequestOutcome.Rejected,
            path is null ? $"ZooKeeper rejected the request: {code}." : $"ZooKeeper rejected the request on '{path}': {code}.",
            null
        ) => Code = code;

    /// <summary>The server's error code.</summary>
    public ErrorCode Code { get; }
}

/// <summary>The request was not sent, because the client's queue is full. Nothing was changed.</summary>
public sealed class RequestNotSentException : ZooKeeperException
{
    internal RequestNotSentException(string reason)
        : base(RequestOutcome.NotSent, $"The request was not sent: {reason}", null) { }
}

/// <summary>
/// The connection was lost after the request may have been sent, so it may have been applied. The client never resends it, because only the
/// caller can determine the outcome, for example from a unique znode name or an expected version.
/// </summary>
public sealed class ConnectionLossException : ZooKeeperException
{
    internal ConnectionLossException(string reason, Exception? inner = null)
        : base(RequestOutcome.Unknown, $"The outcome of the request is unknown: {reason}", inner) { }
}

/// <summary>The session had ended before the request was sent. Nothing was changed; a new client is needed.</summary>
public sealed class SessionEndedException : ZooKeeperException
{
    internal SessionEndedException(SessionEnd end, string? reason)
        : base(RequestOutcome.NotSent, $"The request was not sent: the session has ended ({end}). {reason}".TrimEnd(), null) { }
}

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

/// <summary>The caller cancelled the request before its reply arrived.</summary>
public sealed class RequestAbandonedException : OperationCanceledException
{
    internal RequestAbandonedException(RequestOutcome outcome, CancellationToken cancellationToken)
        : base($"The request was cancelled ({outcome}).", cancellationToken) => Outcome = outcome;

    /// <summary>
    /// <see cref="RequestOutcome.NotSent"/> if the request was cancelled before it was sent, or <see cref="RequestOutcome.Unknown"/> if it
    /// may still be applied.
    /// </summary>
    public RequestOutcome Outcome { get; }
}
