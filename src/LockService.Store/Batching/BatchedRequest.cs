namespace LockService.Store.Batching;

/// <summary>A request that is served as part of a batch, and the task that completes with its result.</summary>
internal class BatchedRequest<TResult>() : TaskCompletionSource<TResult>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    /// <summary>Waits for the result. Cancellation ends the wait, but the request may still be executed.</summary>
    /// <remarks>An idle queue starts on a request as soon as it is added, so check the token before adding a request that writes.</remarks>
    internal Task<TResult> WaitAsync(CancellationToken cancellationToken)
    {
        if (!cancellationToken.CanBeCanceled)
        {
            return Task;
        }

        return WaitOrCancelAsync(cancellationToken);
    }

    private async Task<TResult> WaitOrCancelAsync(CancellationToken cancellationToken)
    {
        using (cancellationToken.UnsafeRegister(static (request, token) => ((BatchedRequest<TResult>)request!).TrySetCanceled(token), this))
        {
            return await Task;
        }
    }
}
