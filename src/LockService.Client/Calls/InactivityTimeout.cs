namespace LockService.Client.Calls;

/// <summary>Cancels one attempt when it has made no progress for some time, or when the token is cancelled.</summary>
internal sealed class InactivityTimeout(CancellationToken cancellationToken) : IDisposable
{
    private readonly CancellationTokenSource _source = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);

    internal CancellationToken Token => _source.Token;

    internal bool IsCancelledByCaller => cancellationToken.IsCancellationRequested;

    /// <summary>Starts the countdown again. Safe to call from any thread, even after disposal.</summary>
    internal void Restart(TimeSpan timeout)
    {
        try
        {
            _source.CancelAfter(timeout);
        }
        catch (ObjectDisposedException)
        {
            // The connection reported progress just after the attempt ended.
        }
    }

    public void Dispose() => _source.Dispose();
}
