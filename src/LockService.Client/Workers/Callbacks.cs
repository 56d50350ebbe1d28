namespace LockService.Client.Workers;

/// <summary>Runs callbacks that the application passes to the client.</summary>
internal static class Callbacks
{
    /// <summary>
    /// Awaits a callback's task. <c>Task.Factory.StartNew(async ...)</c> returns a task that completes at the first <c>await</c> and
    /// wraps the real one. Without awaiting that too, the client would release a lock or acknowledge a message before the work is done.
    /// </summary>
    internal static async Task AwaitAsync(Task task)
    {
        await task.ConfigureAwait(false);
        if (task is Task<Task> wrapper)
        {
            await wrapper.Unwrap().ConfigureAwait(false);
        }
    }

    /// <summary>Adapts a callback without a result to the overload that takes a callback with one.</summary>
    internal static Func<THandle, CancellationToken, Task<bool>> WithResult<THandle>(Func<THandle, CancellationToken, Task> work)
    {
        ArgumentNullException.ThrowIfNull(work);
        return async (handle, cancellationToken) =>
        {
            await AwaitAsync(work(handle, cancellationToken)).ConfigureAwait(false);
            return true;
        };
    }
}
