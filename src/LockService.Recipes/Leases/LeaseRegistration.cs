using LockService.Recipes.Leases.Deadlocks;
using LockService.Recipes.Leases.Expiry;
using LockService.Recipes.Leases.Holding;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Reading;
using LockService.Recipes.Leases.Termination;
using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Leases.Waiting;
using LockService.Store.Requests;
using LockService.Store.Sweeping;
using Microsoft.Extensions.DependencyInjection;

namespace LockService.Recipes.Leases;

/// <summary>Registers the components of leases, on which locks, semaphores and elections are built.</summary>
internal static class LeaseRegistration
{
    internal static void AddLeases(this IServiceCollection services)
    {
        services.AddSingleton(provider => new WaiterKind("leases", provider.GetRequiredService<LocalWaiters>().Limit));
        services.AddSingleton<ExpiryReminders>();
        services.AddSingleton<LeaseTable>();
        services.AddSingleton<LeaseObserver>();
        services.AddSingleton<LeaseRefresh>();
        services.AddSingleton<DeletionWatcher>();
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<LeaseTimes>(provider, LeaseType.Resource, "lease-times"));
        services.AddSingleton<LeaseSweeps>();
        services.AddSingleton<Func<ILeaseScanner, LeaseSweep>>(provider =>
            scanner => ActivatorUtilities.CreateInstance<LeaseSweep>(provider, scanner)
        );
        services.AddSingleton<LeaseExpiry>();
        services.AddSingleton<IExpiryHandler>(provider => provider.GetRequiredService<LeaseExpiry>());
        services.AddSingleton<OverdueLeases>();
        services.AddSingleton<LeaseMetrics>();
        services.AddSingleton<LeaseRepair>();
        services.AddSingleton<LeaseStore>();
        services.AddSingleton<LeaseReader>();
        services.AddSingleton<LeaseTerminator>();
        services.AddSingleton<LeaseZnodeReader>();
        services.AddSingleton<WaiterRecovery>();
        services.AddSingleton<ConflictFindings>();
        services.AddSingleton<LeasePolicy>();
        services.AddSingleton<LeaseNodes>();
        services.AddSingleton<LeaseConflictResolver>();
        services.AddSingleton<LeaseBatches>();
        services.AddSingleton<LeaseBindingsReader>();
        services.AddSingleton<LocalWaiters>();
        services.AddSingleton<RemoteGrantWatcher>();
        services.AddSingleton<ContendedLocks>();
        services.AddSingleton<DeadlockDetector>();
        services.AddSingleton<BlockingHolders>();
        services.AddSingleton<SweepSetup>(provider => provider.GetRequiredService<BlockingHolders>().AddTo);
        services.AddSingleton<Acquirer>();
        services.AddSingleton<BlockerTracker>();
        services.AddSingleton<Rejection>();
        services.AddSingleton<Renewer>();
        services.AddSingleton<ForceRelease>();
        services.AddSingleton(typeof(LeaseFeeds<>));
        foreach (LeaseKind kind in LeaseKind.All)
        {
            services.AddKeyedSingleton(kind.Name, kind);
            services.AddKeyedSingleton<Lessor>(kind.Name);
        }

        services.AddSingleton<Func<LeaseKind, ILeaseTerminator>>(provider =>
            kind => provider.GetRequiredKeyedService<ILeaseTerminator>(kind.Name)
        );
        foreach (LeaseKind kind in LeaseKind.WithWaiters)
        {
            services.AddKeyedSingleton<ILeaseTerminator>(kind.Name, (provider, _) => provider.GetRequiredService<LeaseTerminator>());
            services.AddSingleton<ILeaseScanner>(provider => ActivatorUtilities.CreateInstance<DocumentScanner>(provider, kind));
        }

        // Lazy breaks a dependency cycle: a write that reaches the limit on grants starts another write.
        services.AddSingleton(provider => new Lazy<WaiterRecovery>(provider.GetRequiredService<WaiterRecovery>));

        // This includes the leases of disabled features, which the stable lease routes can still renew.
        services.AddSingleton<SweepSetup>(provider => provider.GetRequiredService<LeaseSweeps>().AddTo);

        // Previews replace these defaults.
        services.AddSingleton(new AcquireOverride(_ => null));
        services.AddSingleton<ExternalHolderReader>((_, _, state, _) => Task.FromResult(state));
    }
}
