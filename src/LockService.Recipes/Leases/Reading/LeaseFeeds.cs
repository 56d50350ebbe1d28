using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Tracking;
using LockService.Store.Feeds;

namespace LockService.Recipes.Leases.Reading;

/// <summary>The event feeds of one recipe: one <see cref="LeaseFeed{TEvent}"/> for each resource with subscribers.</summary>
internal sealed class LeaseFeeds<TEvent>(
    FeedRegistry<TEvent> feeds,
    LeaseStore leaseStore,
    LeaseReader leaseReader,
    LeaseExpiryTable expiryTable
)
    where TEvent : CoordinationEvent
{
    /// <summary>Subscribes to the events of a resource, starting after the given event or else with a snapshot.</summary>
    internal async Task<Subscription<TEvent>> SubscribeAsync(
        LeaseResource resource,
        Func<LeaseEvent, TEvent?> translate,
        string? lastEventId,
        CancellationToken cancellationToken
    )
    {
        FeedRegistry<TEvent>.Listener listener = await ListenAsync(resource, translate, cancellationToken);
        var feed = (LeaseFeed<TEvent>)listener.Feed;
        return new Subscription<TEvent>(listener, feed.CatchUpAsync, feed.ReadSnapshotAsync, lastEventId);
    }

    internal Task<FeedRegistry<TEvent>.Listener> ListenAsync(
        LeaseResource resource,
        Func<LeaseEvent, TEvent?> translate,
        CancellationToken cancellationToken
    ) => feeds.ListenAsync(resource.Path, () => NewFeed(resource, translate), cancellationToken);

    /// <summary>Reads a resource after each of its events, until its state is the wanted one or the wait has elapsed.</summary>
    internal Task<LeaseResourceState> WaitUntilAsync(
        LeaseResource resource,
        Func<LeaseEvent, TEvent?> translate,
        Func<LeaseResourceState, bool> isWanted,
        TimeSpan wait,
        CancellationToken cancellationToken
    ) =>
        feeds.WaitUntilAsync(
            resource.Path,
            () => NewFeed(resource, translate),
            token => leaseReader.ReadAsync(resource, token),
            isWanted,
            wait,
            cancellationToken
        );

    private LeaseFeed<TEvent> NewFeed(LeaseResource resource, Func<LeaseEvent, TEvent?> translate) =>
        new(leaseStore, leaseReader, expiryTable, resource, translate);
}
