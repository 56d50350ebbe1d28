using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Instances;
using LockService.Recipes.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Waiting;

/// <summary>Reads the queues of a local waiter, and notifies the waiter of what other instances have decided.</summary>
internal sealed class RemoteGrantReader(
    LeaseStore leaseStore,
    LocalWaiters localWaiters,
    BatchedReads reads,
    CommitPipelines pipelines,
    InstanceLiveness liveness,
    TimeProvider clock
)
{
    private static readonly TimeSpan s_retryPause = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Reads a waiter's queues for notifications that it may have missed. If the session has changed, also points the waiter to the new
    /// session's ephemeral znode (<see cref="Waiter.Session"/>), so that it is not removed as dead. Retries until it succeeds or the waiter
    /// has left, because nothing else would report a missed grant.
    /// </summary>
    internal async Task ResynchronizeAsync(LocalWaiter waiter, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested && localWaiters.Find(waiter.Request.Node) == waiter)
        {
            try
            {
                Deadline deadline = pipelines.NewDeadline();
                string session = await liveness.GetOwnIdAsync(deadline);
                foreach (LeaseResource resource in waiter.Request.Resources.TakeWhile(_ => waiter is { Lease: null, IsDropped: false }))
                {
                    (LeaseDocument document, _, _) = await leaseStore.ChangeOneAsync(
                        resource,
                        current => Rebind(current, waiter.Request.Node, session),
                        deadline,
                        cancellationToken: stop
                    );
                    waiter.NotifyFrom(document, pipelines.SendTimes);
                }

                return;
            }
            catch (Exception e) when (e is CoordinationException or OperationCanceledException)
            {
                await Task.Delay(s_retryPause, clock, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>
    /// Reads the waiter's queues after a watch event has named the waiter. No sync is needed: the read goes to the ZooKeeper server that
    /// sent the event, and that server has already applied the transaction.
    /// </summary>
    internal async Task ReadAfterNoticeAsync(ZooKeeperClient client, LocalWaiter waiter, CancellationToken stop)
    {
        try
        {
            string[] paths = [.. waiter.Request.Resources.Select(resource => resource.Path)];
            NodeData?[] nodes = await reads.GetDataAsync(client, paths, latest: false, stop);
            foreach ((LeaseResource resource, NodeData? node) in waiter.Request.Resources.Zip(nodes))
            {
                waiter.NotifyFrom(
                    leaseStore.Of(resource.Kind).Documents.UpdateCache(resource.Name, node) ?? LeaseDocument.Empty,
                    pipelines.SendTimes
                );
            }
        }
        catch (Exception e) when (e is ZooKeeperException or OperationCanceledException)
        {
            await ResynchronizeAsync(waiter, stop);
        }
    }

    /// <returns>Null unless the waiter still refers to an earlier session of this instance.</returns>
    private static LeaseDocument? Rebind(LeaseDocument document, string node, string session)
    {
        bool isOutdated = document.WaiterOf(node) is { Session: not ParkedWaiters.ParkedSession } stored && stored.Session != session;
        return isOutdated ? document.Update(node, waiter => waiter with { Session = session }) : null;
    }
}
