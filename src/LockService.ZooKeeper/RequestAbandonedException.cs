namespace LockService.ZooKeeper;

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
