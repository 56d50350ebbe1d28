using LockService.Recipes.Leases.Expiry;
using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Queues.Deliveries;
using LockService.Recipes.Queues.Expiry;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Store.Instances;
using LockService.Store.Sweeping;
using Microsoft.Extensions.DependencyInjection;

namespace LockService.Recipes.Queues.Cleanup;

/// <summary>
/// Periodically starts timers for the leases and delays that a stopped instance has left behind, which would otherwise never end.
/// </summary>
internal sealed class DeliverySweep(
    DeliveryLifecycle deliveries,
    DelayTimers delays,
    LeaseExpiryTable expiryTable,
    [FromKeyedServices(DeliverySweep.TimesZnode)] RemainingTtlSaver ttlSaver,
    QueueStore store,
    SharedClock sharedClock
)
{
    /// <summary>The znode, and the service key, of the <see cref="RemainingTtlSaver"/> of messages.</summary>
    internal const string TimesZnode = "delivery-times";

    /// <summary>The number of delivery znodes to read in one request.</summary>
    private const int ReadAtOnce = 500;

    /// <summary>
    /// The milliseconds added to a delay that is taken over from another instance. That instance's shared clock may have lagged when it
    /// computed the due time, and without the margin the delay could end early.
    /// </summary>
    private const long MarginMs = 1_000;

    private readonly QueueSweepRunner _runner = new(store);

    /// <inheritdoc cref="QueueSweepRunner.RunAsync" path="/returns"/>
    internal async Task<SweepErrors> SweepAsync(CancellationToken cancellationToken)
    {
        SweepErrors errors = await _runner.RunAsync(TrackQueueAsync, cancellationToken);
        await errors.TryAsync("the times of message leases", () => ttlSaver.AdoptAndSaveAsync(cancellationToken));
        return errors;
    }

    private async Task TrackQueueAsync(QueueTree tree, CancellationToken cancellationToken)
    {
        SegmentName[] delivered = await store.ReadAsync(
            tree,
            (reader, token) => reader.ListAsync(QueueFolder.Deliveries, token),
            cancellationToken
        );
        SegmentName[] reread = _runner.SegmentsToInspect(delivered);
        foreach (SegmentName segment in delivered)
        {
            await TrackDeliveriesAsync(tree, segment, reread.Contains(segment), cancellationToken);
        }
    }

    /// <summary>Starts tracking the leases and delays of a segment that this instance does not track yet.</summary>
    /// <param name="rereadsTracked">
    /// Whether to also re-read the delays that already have a timer here. Another instance may have shortened such a delay and then
    /// crashed, and this instance's timer would fire too late.
    /// </param>
    private async Task TrackDeliveriesAsync(QueueTree tree, SegmentName segment, bool rereadsTracked, CancellationToken cancellationToken)
    {
        SegmentContent content = await store.ReadAsync(tree, (reader, token) => reader.ReadAsync(segment, token), cancellationToken);
        // Select the leased and delayed messages that have no timer on this instance. Check only the kind of timer that matches the
        // message's current state. For example, a message that is now delayed may still have an obsolete lease timer, which would not end
        // the delay.
        IEnumerable<MessageName> untimed =
        [
            .. content.On(QueueFolder.Leased).Where(name => !expiryTable.IsTracked(tree.Delivery(name))),
            .. content.In(MessageState.Delayed).Where(name => rereadsTracked || !delays.Contains(tree.Delivery(name))),
        ];
        foreach (MessageName[] names in untimed.Chunk(ReadAtOnce))
        {
            IEnumerable<VersionedDelivery> found = await store.ReadAsync(
                tree,
                (reader, token) => reader.ReadDeliveriesAsync(names, token),
                cancellationToken
            );
            foreach ((MessageName name, int version, DeliveryRecord record) in found)
            {
                if (record.State == DeliveryState.Leased)
                {
                    deliveries.Observe(tree.Delivery(name), version, record);
                }
                else if (record.State == DeliveryState.Delayed && !sharedClock.IsUnreadable)
                {
                    // With an unreadable clock this would throw, and the remaining leases of the queue would never be tracked.
                    await sharedClock.EnsureSynchronizedAsync(cancellationToken);
                    long left = Math.Clamp(record.DueAt + MarginMs - sharedClock.Now, 0, record.LeaseMs);
                    delays.Add(tree.Delivery(name), version, TimeSpan.FromMilliseconds(left));
                }
            }
        }
    }
}
