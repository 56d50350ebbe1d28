namespace LockService.Recipes.Store;

/// <summary>What one caller asks for, to be served together with others; completes with the answer to that caller.</summary>
internal abstract class SharedCall<TAnswer>() : TaskCompletionSource<TAnswer>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    /// <summary>Waits for the answer. A caller that leaves gets none, but what it asked for may happen all the same.</summary>
    internal Task<TAnswer> AnswerAsync(CancellationToken cancellation) =>
        cancellation.CanBeCanceled ? AnswerUntilAsync(cancellation) : Task;

    private async Task<TAnswer> AnswerUntilAsync(CancellationToken cancellation)
    {
        using (cancellation.UnsafeRegister(static (call, token) => ((SharedCall<TAnswer>)call!).TrySetCanceled(token), this))
        {
            return await Task.ConfigureAwait(false);
        }
    }
}
