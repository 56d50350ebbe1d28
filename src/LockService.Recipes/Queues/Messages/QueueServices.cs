using LockService.Recipes.Engine;
using LockService.Recipes.Store;

namespace LockService.Recipes.Queueing;

/// <summary>What the steps of the queue recipe share.</summary>
internal sealed record QueueServices : RecipeServices, IAsyncDisposable
{
    [System.Diagnostics.CodeAnalysis.SetsRequiredMembers]
    internal QueueServices(RecipeServices common)
        : base(common)
    {
        Writer = new QueueWriter(Lanes);
        Delays = new Delays(common);
        Seats = new WaiterSeats(Options.MaxWaiters);
        Metrics = new QueueMetrics(Lanes.Metrics.Meter);
        Feeds = new OpenFeeds<QueueEvent>(common);
    }

    /// <summary>Changes of queues; none that may make a directory is made past it.</summary>
    internal QueueWriter Writer { get; }

    /// <summary>Times delays.</summary>
    internal Delays Delays { get; }

    /// <summary>Counts the callers that wait for messages, which have no nodes.</summary>
    internal WaiterSeats Seats { get; }

    internal QueueMetrics Metrics { get; }

    /// <summary>Tell callers of dead letters.</summary>
    internal OpenFeeds<QueueEvent> Feeds { get; }

    public async ValueTask DisposeAsync()
    {
        await Feeds.DisposeAsync().ConfigureAwait(false);
        await Delays.DisposeAsync().ConfigureAwait(false);
    }
}
