using Medallion.Threading;
using Microsoft.Extensions.Logging;

namespace LockService.Client.Adapters;

/// <summary>Adapts a lease to the DistributedLock library's handle.</summary>
/// <remarks>Unlike the library's own handles, it has no finalizer: the collector can take a handle whose holder is still working.</remarks>
internal sealed class ServiceHandle(LeaseHandle lease, ILogger logger) : IDistributedSynchronizationHandle
{
    private volatile bool _disposed;

    public CancellationToken HandleLostToken
    {
        get
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            return lease.Lost;
        }
    }

    public void Dispose() => Blocking.Wait(DisposeAsync().AsTask(), logger);

    public ValueTask DisposeAsync()
    {
        _disposed = true;
        return lease.DisposeAsync();
    }
}
