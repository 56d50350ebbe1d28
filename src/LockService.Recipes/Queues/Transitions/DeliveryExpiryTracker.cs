using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;

namespace LockService.Recipes.Queues.Transitions;

/// <summary>Starts and stops the countdowns of message leases in the <see cref="LeaseExpiryTable"/>. Thread-safe.</summary>
internal sealed class DeliveryExpiryTracker(LeaseExpiryTable expiryTable)
{
    /// <summary>Makes the version check and the removal in <see cref="Forget"/> atomic with respect to <see cref="Track"/>.</summary>
    private readonly Lock _gate = new();

    internal void Track(string path, int version, DeliveryRecord record, long writtenAtMs = 0)
    {
        lock (_gate)
        {
            expiryTable.TrackVersion(
                path,
                version,
                TimeSpan.FromMilliseconds(record.LeaseMs),
                ExpiryCategory.Message,
                record,
                writtenAtMs: writtenAtMs
            );
        }
    }

    /// <summary>Tracks a lease that was just read, and returns its <see cref="LeaseExpiryTable.RemainingForDisplay"/>.</summary>
    internal TimeSpan TrackForDisplay(string path, VersionedDelivery leased)
    {
        Track(path, leased.Version, leased.Record, leased.WrittenAtMs);
        return expiryTable.RemainingForDisplay(path) ?? TimeSpan.Zero;
    }

    /// <summary>
    /// Stops tracking a message's lease, which was ended by the write that gave its delivery znode the version <paramref name="version"/>.
    /// The message may already have been leased again, so a tracked lease with that version or a later one is kept.
    /// </summary>
    internal void Forget(string path, int version)
    {
        lock (_gate)
        {
            if (expiryTable.VersionOf(path) < version)
            {
                expiryTable.Forget(path);
            }
        }
    }
}
