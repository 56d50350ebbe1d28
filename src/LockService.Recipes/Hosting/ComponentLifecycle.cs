using System.Diagnostics.Metrics;
using LockService.Recipes.Leases.Expiry;
using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Leases.Waiting;
using LockService.Recipes.Queues.Cleanup;
using LockService.Recipes.Queues.Expiry;
using LockService.Store.Background;
using LockService.Store.Commit;
using LockService.Store.Idempotency;
using LockService.Store.Instances;
using LockService.Store.Sessions;
using LockService.Store.Sweeping;
using LockService.Store.Turns;
using Microsoft.Extensions.DependencyInjection;

namespace LockService.Recipes.Hosting;

#pragma warning disable RS0030 // This class starts and stops the components behind ZnodeStore.

/// <summary>Starts and stops the components of one instance, in the order in which they are listed here.</summary>
/// <remarks>
/// The container constructs the components in any order, so a constructor must not start a loop or register a sweep. Give the component a
/// <c>Start</c> method, and add the component to this class.
/// </remarks>
internal sealed class ComponentLifecycle(ServiceProvider container)
{
    /// <summary>Starts the loops that requests depend on.</summary>
    internal void StartServing()
    {
        foreach (SweepSetup addSweeps in container.GetServices<SweepSetup>())
        {
            addSweeps(Get<SweepRunner>());
        }

        Get<InstanceMetrics>().AddTo(Get<Meter>());

        SessionManager sessions = Get<SessionManager>();
        Get<InstanceLifetime>().Start(() => sessions.IsReady, () => sessions.IsSlow);
        Get<LeaseExpiryMonitor>().Start();
        Get<CommitPipelines>().Start();
        Get<TurnTaking>().Start();
        Get<RemoteGrantWatcher>().Start();
    }

    /// <summary>
    /// Starts the work that belongs to no request. Most of it runs only on the elected instance (<see cref="InstanceRegistry"/>).
    /// </summary>
    internal void StartBackgroundTasks()
    {
        InstanceRegistry registry = Get<InstanceRegistry>();
        Get<TrackedLeasePoller>().Start();
        Get<ExternalDeletionMonitor>().Start();
        Get<SweepRunner>().Start(() => registry.IsElected);
        registry.Start();
        Get<RecordSweeper>().Start(() => registry.IsElected);
        Get<SharedClock>().Start(() => registry.IsElected);
    }

    /// <summary>Stops the instance. Each step may still use the components of the later steps.</summary>
    internal async Task StopAsync()
    {
        // 1. End the waiting requests.
        Get<InstanceLifetime>().Stop();

        // 2. Save the remaining TTLs of long leases, so that the elected instance does not restart their countdowns. The times of an
        // unready instance are too short, because its current outage has not extended them yet.
        SessionManager sessions = Get<SessionManager>();
        if (Get<InstanceCount>().IsKnown && sessions.IsReady)
        {
            await Task.WhenAll(
                Get<RemainingTtlSaver>().SaveAtShutdownAsync(),
                container.GetRequiredKeyedService<RemainingTtlSaver>(DeliverySweep.TimesZnode).SaveAtShutdownAsync()
            );
        }

        // 3. Stop the loops and timers that start new work.
        await Get<RecordSweeper>().DisposeAsync();
        await Get<InstanceRegistry>().DisposeAsync();
        await Get<SweepRunner>().StopAsync();
        await Get<ExternalDeletionMonitor>().DisposeAsync();
        await Get<TrackedLeasePoller>().DisposeAsync();
        await Get<RemoteGrantWatcher>().DisposeAsync();
        await Get<TtlTimers>().DisposeAsync();
        await Get<DelayTimers>().DisposeAsync();
        await Get<LeaseExpiryMonitor>().DisposeAsync();

        // 4. Finish the pending cleanups, such as removing the waiters of step 1 from their queues.
        await Get<BackgroundCleanups>().DisposeAsync();

        // 5. Stop writing.
        await Get<TurnTaking>().DisposeAsync();
        await Get<SharedClock>().DisposeAsync();
        await Get<CommitPipelines>().DisposeAsync();

        // 6. Close the event feeds and directory indexes that requests have opened, and then the session.
        await container.DisposeAsync();
        await sessions.DisposeAsync();
    }

    private T Get<T>()
        where T : notnull => container.GetRequiredService<T>();
}
