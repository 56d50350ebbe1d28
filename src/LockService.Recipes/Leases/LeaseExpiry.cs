using LockService.ZooKeeper;

namespace LockService.Recipes.Leases;

/// <summary>The leases of holders, and the times of lock delays and of queues without a holder, for the <see cref="LeaseObserver"/>.</summary>
internal sealed class LeaseExpiry(LeaseServices services) : ILeaseKind
{
    public TimeSpan? ReadTtl(NodeData node) => LeaseRecord.Parse(node.Data) is { TtlMs: > 0 } record ? record.Lease : null;

    /// <summary>Refused if it was released, expired by another instance, or renewed: the change that came first has decided.</summary>
    public async Task ExpireAsync(ZooKeeperClient client, string path, NodeData node, CancellationToken cancellation)
    {
        string resource = LeaseResource.PathOf(path);
        string folder = LeaseResource.NameOf(LeaseResource.PathOf(resource));
        var lease = new Lease(
            new LeaseResource(services.Options.Root, LeaseKind.All.First(kind => kind.Folder == folder), LeaseResource.NameOf(resource)),
            LeaseResource.NameOf(path)
        );
        if (Keeper.IsTimed(lease.Node))
        {
            await services.Of(lease.Resource.Kind).ReviveAsync(lease.Resource.Name, services.Lanes.NewDeadline()).ConfigureAwait(false);
        }
        else if (
            !await services
                .EndAsync(
                    lease,
                    LeaseRecord.Parse(node.Data)!,
                    new Ending("", LockEventType.Expired, node.Stat.Version),
                    services.Lanes.NewDeadline()
                )
                .ConfigureAwait(false)
            && lease.Resource.Kind != LeaseKind.Group
        )
        {
            await services.Of(lease.Resource.Kind).RemoveStrayAsync(lease, node.Stat.Version).ConfigureAwait(false);
        }
    }
}
