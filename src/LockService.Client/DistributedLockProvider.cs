using LockService.Client.Adapters;
using Medallion.Threading;

namespace LockService.Client;

/// <summary>
/// Locks, reader-writer locks and semaphores for programs that use the library <c>DistributedLock</c>: all that changes for them is the provider. Any name will do; one
/// that the service cannot have is replaced by a digest.
/// </summary>
/// <param name="client">The client that holds them.</param>
/// <param name="ttl">How long others wait for a lock whose holder has crashed; 30 s if left out. Living holders renew theirs.</param>
public sealed class DistributedLockProvider(LockServiceClient client, TimeSpan? ttl = null)
    : IDistributedLockProvider,
        IDistributedReaderWriterLockProvider,
        IDistributedSemaphoreProvider
{
    private readonly TimeSpan _ttl = ttl ?? TimeSpan.FromSeconds(30);

    /// <inheritdoc/>
    public IDistributedLock CreateLock(string name) => new ServiceLock(client.Locks, name, _ttl);

    /// <inheritdoc/>
    public IDistributedReaderWriterLock CreateReaderWriterLock(string name) => new ServiceReaderWriterLock(client.Locks, name, _ttl);

    /// <inheritdoc/>
    public IDistributedSemaphore CreateSemaphore(string name, int maxCount) =>
        new ServiceSemaphore(client.Semaphores, name, maxCount, _ttl);
}
