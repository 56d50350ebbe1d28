using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Queues.Storage;

namespace LockService.Recipes.Queues.Transitions;

/// <summary>Starts and stops the countdowns of message leases in the <see cref="LeaseTable"/>. Thread-safe.</summary>
internal sealed class LeaseTimers(LeaseTable leases)
{
    /// <summary>Makes the version check and the removal in <see cref="Forget"/> atomic with respect to <see cref="Observe"/>.</summary>
    private readonly Lock _gate = new();

    internal void Observe(string path, int version, DeliveryRecord record)
    {
        lock (_gate)
        {
            leases.Observe(path, version, TimeSpan.FromMilliseconds(record.LeaseMs), LeaseType.Message, record);
        }
    }

    /// <summary>
    /// Stops tracking a message's lease, which was ended by the write that gave its delivery znode the version <paramref name="version"/>.
    /// The message may already have been leased again, so a tracked lease with that version or a later one is kept.
    /// </summary>
    internal void Forget(string path, int version)
    {
        lock (_gate)
        {
            if (leases.Known(path) is { } known && known.Version < version)
            {
                leases.Forget(path);
            }
        }
    }
}
