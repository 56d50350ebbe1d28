using LockService.Recipes.Leases.Expiry;
using LockService.Recipes.Schedules;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Idempotency;
using LockService.Recipes.Store.Instances;
using LockService.Recipes.Store.Quotas;
using LockService.Recipes.Store.Sweeping;

namespace LockService.Recipes;

/// <summary>
/// Starts the work that an instance does for the service as a whole: registration, sweeps, the shared clock and schedules. Most of it runs
/// only on the elected instance.
/// </summary>
internal sealed class BackgroundTasks : IAsyncDisposable
{
    private readonly InstanceRegistry _registry;
    private readonly LeaseTimes _leaseTimes;

    public BackgroundTasks(
        InstanceRegistry registry,
        InstanceCount instances,
        RecordSweeper records,
        SharedClock sharedClock,
        Scheduler scheduler,
        LeaseTimes leaseTimes,
        Sweeps sweeps,
        StoreQuotas quotas,
        SequenceZnodeSweep sequenceZnodes
    )
    {
        _registry = registry;
        _leaseTimes = leaseTimes;
        sweeps.Add("the usage samples", quotas.SweepAsync);
        sweeps.Add("the sequence znodes", sequenceZnodes.RunAsync);
        instances.ReadFrom(() => registry.Count);
        registry.Start();
        records.Start(() => registry.IsElected);
        sharedClock.Start(() => registry.IsElected);
        scheduler.Start(() => registry.IsElected);
    }

    /// <summary>Saves the remaining TTLs of long leases for the next elected instance. The container stops the tasks themselves.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_registry.IsElected)
        {
            await _leaseTimes.EndAsync();
        }
    }
}
