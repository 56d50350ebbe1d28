using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Queues.Transitions;
using LockService.Store;
using LockService.Store.Instances;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Deliveries;

/// <summary>Ends the expired leases of messages. Thread-safe.</summary>
/// <remarks>
/// An expiry is a small write, and would overtake the ack of a batch that waits in a backlog. The consumer would then lose leases that it
/// had acknowledged in time. So an expiry waits for the requests for its lease that this instance is already serving.
/// </remarks>
internal sealed class DeliveryExpiryHandler(
    DeliveryOperations operations,
    DeliveryLifecycle deliveries,
    QueueStore store,
    SharedClock sharedClock
) : IExpiryHandler
{
    public ExpiryCategory Category => ExpiryCategory.Message;

    public TimeSpan? ReadTtl(NodeData node) =>
        DeliveryRecord.Parse(node.Data) is { State: DeliveryState.Leased } record ? TimeSpan.FromMilliseconds(record.LeaseMs) : null;

    public Task ExpireAsync(StoreSession session, string path, NodeData node, CancellationToken cancellationToken)
    {
        (QueueTree tree, MessageName name) = QueueTree.OfDelivery(store.Root, path);
        var lease = new DeliveryId(DeliveryRecord.Parse(node.Data)?.Secret ?? "", tree.Incarnation, name);
        return operations.RunAfterRequestsAsync(
            lease,
            () => EndAsync(session, path, node.Stat.Version, cancellationToken),
            cancellationToken
        );
    }

    private async Task EndAsync(StoreSession session, string path, int version, CancellationToken cancellationToken)
    {
        var found = await store.FindDeliveryAsync(session, path, version, DeliveryState.Leased, cancellationToken);
        if (found is not (VersionedTail tail, VersionedDelivery leased))
        {
            return;
        }

        // An expiry does not wait for the shared clock. This instance times the backoff itself, and the due time serves only an instance that
        // takes over the timer.
        DeliveryRecord ended = leased.Record.Ended(
            tail.Record.Settings,
            DeliveryEnd.Expired,
            reason: null,
            delay: null,
            sharedClock.Latest
        );
        DeliveryTransition transition = new DeliveryTransition(leased, ended).OrRemovalIfExpired(sharedClock.Now);
        await deliveries.TryCommitAsync(tail.Tree, [transition], cancellationToken);
    }
}
