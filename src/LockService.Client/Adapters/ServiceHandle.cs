using Medallion.Threading;

namespace LockService.Client.Adapters;

/// <summary>Adapts a lease to the DistributedLock library's handle.</summary>
internal sealed class ServiceHandle(LeaseHandle lease) : IDistributedSynchronizationHandle
{
    private volatile bool _disposed;

    /// <summary>The library guarantees that a garbage-collected handle releases its lock.</summary>
    ~ServiceHandle() => lease.Abandon();

    public CancellationToken HandleLostToken
    {
        get
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            return lease.Lost;
        }
    }

    public void Dispose()
    {
        DisposeAsync().AsTask().GetAwaiter().GetResult();
        GC.SuppressFinalize(this);
    }

    public ValueTask DisposeAsync()
    {
        _disposed = true;
        GC.SuppressFinalize(this);
        return lease.DisposeAsync();
    }
}
