using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Reading;
using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Instances;
using LockService.Recipes.Store.Reads;
using LockService.Recipes.Store.Sweeping;

namespace LockService.Recipes.Leases.Expiry;

/// <summary>
/// Registers the periodic sweep of each kind of lease. The sweep of <see cref="LeaseTimes"/> comes last, because it saves the times of
/// tracked leases, and the earlier sweeps start tracking them.
/// </summary>
internal sealed class LeaseSweeps(
    LeaseStore leaseStore,
    LeaseReader leaseReader,
    LeaseObserver observer,
    LeaseTimes times,
    StoreReader store,
    CommitPipelines pipelines,
    InstanceCount instances,
    PeerCommitMonitor peers,
    InstanceLiveness liveness,
    CoordinationOptions options
)
{
    internal void AddTo(Sweeps sweeps)
    {
        foreach (LeaseKind kind in LeaseKind.All)
        {
            sweeps.Add($"the {kind.Folder}", Create(kind).RunAsync);
        }

        sweeps.Add("the times of leases", times.SweepAsync);
    }

    internal LeaseSweep Create(LeaseKind kind) =>
        new(leaseStore, leaseReader, observer, store, pipelines, instances, peers, liveness, options, kind);
}
