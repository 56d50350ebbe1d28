using LockService.Store.Background;
using LockService.Store.Commit;
using LockService.Store.Documents;
using LockService.Store.Feeds;
using LockService.Store.Idempotency;
using LockService.Store.Instances;
using LockService.Store.Pages;
using LockService.Store.Quotas;
using LockService.Store.Reads;
using LockService.Store.Sessions;
using LockService.Store.Sweeping;
using LockService.Store.Transactions;
using LockService.Store.Turns;
using Microsoft.Extensions.DependencyInjection;

namespace LockService.Store;

/// <summary>Registers the components of the store, which all recipes share.</summary>
internal static class StoreRegistration
{
    internal static void AddStore(this IServiceCollection services)
    {
        services.AddSingleton<InstanceLifetime>();
        services.AddSingleton<RequestSizeLimit>();
        services.AddSingleton<RetryPipelines>();
        services.AddSingleton<StoreClient>();
        services.AddSingleton(provider => new BatchedReads(
            provider.GetRequiredService<BackgroundWork>(),
            StoreLimits.ReplyBytes(provider.GetRequiredService<CoordinationOptions>())
        ));
        services.AddSingleton<ZnodeStore>();
        services.AddSingleton<DirectoryIndexes>();
        services.AddSingleton<UnreadableDataLogger>();
        services.AddSingleton<StoreQuotas>();
        services.AddSingleton(provider =>
        {
            StoreQuotas quotas = provider.GetRequiredService<StoreQuotas>();
            return new WriteAdmission(quotas.AdmitAsync, quotas.OnCommitted, instances => quotas.Limits.RecentTransactionBytes(instances));
        });
        services.AddSingleton<BatchSender>();
        services.AddSingleton<CommitMetrics>();
        services.AddSingleton<CongestionDetector>();
        services.AddSingleton<CommitPipelines>();
        services.AddSingleton(provider => provider.GetRequiredService<CommitMetrics>().Meter);
        services.AddSingleton<SequenceZnodeSweep>();
        services.AddSingleton<IdempotentRequests>();
        services.AddSingleton<RecordSweeper>();
        services.AddSingleton<InstanceCount>();
        services.AddSingleton<InstanceRegistry>();
        services.AddSingleton<InstanceLiveness>();
        services.AddSingleton<PeerCommitMonitor>();
        services.AddSingleton<SharedClock>();
        services.AddSingleton<BackgroundCleanups>();
        services.AddSingleton<SweepRunner>();
        services.AddSweep<StoreQuotas>("the usage samples", quotas => quotas.SweepAsync);
        services.AddSweep<SequenceZnodeSweep>("the sequence znodes", sweep => sweep.RunAsync);

        services.AddSingleton<DocumentRepositories>();
        services.AddSingleton<PageReader>();
        services.AddSingleton<DocumentReader>();
        services.AddSingleton<DocumentCleanup>();
        services.AddSingleton<TransactionRunner>();
        services.AddSingleton<TurnTaking>();

        // Transient, so that each recipe has its own limit on listeners.
        services.AddTransient(typeof(FeedRegistry<>));
    }
}
