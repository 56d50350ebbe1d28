using LockService.Client.Adapters;
using Medallion.Threading;

namespace LockService.Client;

/// <summary>
/// Provides locks, reader-writer locks and semaphores through the interfaces of the DistributedLock library. Any string is accepted as a
/// name: a name that the service would reject is hashed.
/// </summary>
/// <param name="client">The client that holds the leases.</param>
/// <param name="ttl">How long a crashed holder blocks other clients. Default 30 s.</param>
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
