namespace LockService.Store.Batching;

/// <summary>A request for exclusive access to a <see cref="BatchingQueue{T}"/>, and the access once it is granted.</summary>
internal sealed class ExclusiveAccess : IDisposable
{
    private readonly TaskCompletionSource _granted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the access is granted.</summary>
    internal Task Granted => _granted.Task;

    /// <summary>Releases the access, or withdraws the request.</summary>
    public void Dispose() => _ended.TrySetResult();

    internal Task RunAsync()
    {
        _granted.TrySetResult();
        return _ended.Task;
    }
}
