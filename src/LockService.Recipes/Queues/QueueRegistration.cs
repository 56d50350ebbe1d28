using LockService.Recipes.Leases.Expiry;
using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Queues.Administration;
using LockService.Recipes.Queues.Cleanup;
using LockService.Recipes.Queues.Deliveries;
using LockService.Recipes.Queues.Dequeueing;
using LockService.Recipes.Queues.Enqueueing;
using LockService.Recipes.Queues.Expiry;
using LockService.Recipes.Queues.Listing;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Queues.Telemetry;
using LockService.Recipes.Queues.Transitions;
using LockService.Store.Requests;
using LockService.Store.Sweeping;
using Microsoft.Extensions.DependencyInjection;

namespace LockService.Recipes.Queues;

/// <summary>Registers the components of queues.</summary>
internal static class QueueRegistration
{
    internal static void AddQueues(this IServiceCollection services)
    {
        services.AddRecipe<QueueRecipe>();
        services.AddSingleton<QueueWriter>();
        services.AddSingleton<QueueStore>();
        services.AddSingleton<GroupIdCache>();
        services.AddSingleton<BlockedGroupSearch>();
        services.AddSingleton<QueueInboxes>();
        services.AddSingleton<DeliveryExpiryTracker>();
        services.AddSingleton<TransitionWriter>();
        services.AddSingleton<QueueTransactions>();
        services.AddSingleton<DeliveryLifecycle>();
        services.AddSingleton<DeliveryExpiryHandler>();
        services.AddSingleton<IExpiryHandler>(provider => provider.GetRequiredService<DeliveryExpiryHandler>());
        services.AddSingleton<DelayTimers>();
        services.AddSingleton<TtlTimers>();
        services.AddSingleton<MessageBodyCache>();
        services.AddSingleton<LeasingLimiter>();
        services.AddSingleton<MessageLeaser>();
        services.AddSingleton<EnqueueWriter>();
        services.AddSingleton<LocalQueues>();
        services.AddSingleton<DeliveryOperations>();
        services.AddSingleton<QueueEditor>();
        services.AddSingleton<MessageEditor>();
        services.AddSingleton<BulkMessageEditor>();
        services.AddSingleton<QueueListing>();
        services.AddSingleton<MessageListing>();
        services.AddSingleton<BacklogRemoval>();
        services.AddSingleton<QueueSweep>();
        services.AddSingleton<DeliverySweep>();
        services.AddKeyedSingleton(DeliverySweep.TimesZnode, (provider, znode) =>
            ActivatorUtilities.CreateInstance<RemainingTtlSaver>(provider, ExpiryCategory.Message, znode!)
        );
        services.AddSingleton<QueueMetrics>();
        services.AddSingleton<QueueStatistics>();
        services.AddSingleton<LastAckTracker>();
        services.AddSingleton<SweepSetup>(provider => provider.GetRequiredService<LastAckTracker>().AddTo);
        services.AddSingleton<ConsumerRequestHandler>();
        services.AddSingleton<MessageAdminRecipe>();
        services.AddSingleton(provider => new WaiterKind("messages", provider.GetRequiredService<QueueRecipe>().Waiters));
        services.AddSweep<DeliverySweep>("the leases of messages", sweep => sweep.SweepAsync);
        services.AddSweep<QueueSweep>("the queues", sweep => sweep.SweepAsync);
        services.AddSweep<QueueStatistics>("the messages", statistics => statistics.CountAsync);
    }
}
