using LockService.Recipes.Engine.Documents;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Instances;

namespace LockService.Recipes.Barriers;

/// <summary>The barriers' documents, and the limit on the requests that wait at them.</summary>
internal sealed class BarrierStore(DocumentDirectoryFactory directories, InstanceLiveness liveness, CoordinationOptions options)
{
    internal DocumentDirectory<BarrierDocument?, BarrierStep> Documents { get; } = directories.Create(BarrierKind.Instance);

    internal WaiterLimit Seats { get; } = new(options.MaxWaiters);

    /// <summary>Removes the participants whose instances have died.</summary>
    /// <exception cref="StoreUnavailableException">ZooKeeper is unavailable.</exception>
    internal async Task<BarrierDocument> WithoutGoneAsync(BarrierDocument document, Deadline deadline)
    {
        if (document.Callers.All(caller => liveness.WasRecentlyAlive(caller.Place)))
        {
            return document;
        }

        IReadOnlySet<string> places = await liveness.ListAliveAsync(deadline);
        return document.Without(caller => !places.Contains(caller.Place));
    }
}
