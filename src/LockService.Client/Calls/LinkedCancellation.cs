namespace LockService.Client.Calls;

/// <summary>Cancels an operation when its caller cancels or the client is disposed.</summary>
internal sealed class LinkedCancellation(CancellationToken caller, CancellationToken disposal) : IDisposable
{
    private readonly CancellationTokenSource _source = CancellationTokenSource.CreateLinkedTokenSource(caller, disposal);

    internal CancellationToken Token => _source.Token;

    /// <summary>Returns the exception that the caller expects: one with its own token, or an <see cref="ObjectDisposedException"/>.</summary>
    internal Exception Translate(OperationCanceledException cancelled) =>
        cancelled switch
        {
            _ when !caller.IsCancellationRequested => new ObjectDisposedException(typeof(LockServiceClient).FullName),
            CancelledInQueueException => new CancelledInQueueException(caller),
            _ => new TaskCanceledException(cancelled.Message, cancelled.InnerException, caller),
        };

    public void Dispose() => _source.Dispose();
}
