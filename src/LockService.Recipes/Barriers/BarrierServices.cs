using LockService.Recipes.Engine;
using LockService.Recipes.Store;

namespace LockService.Recipes;

/// <summary>What everything about barriers shares.</summary>
internal sealed record BarrierServices : RecipeServices
{
    [System.Diagnostics.CodeAnalysis.SetsRequiredMembers]
    internal BarrierServices(RecipeServices common)
        : base(common)
    {
        Documents = new DocumentDirectory<BarrierDocument?, BarrierStep>(BarrierKind.Instance, this);
        Endings = new Endings(this);
        Seats = new WaiterSeats(Options.MaxWaiters);
    }

    /// <summary>Who is at which barrier.</summary>
    internal DocumentDirectory<BarrierDocument?, BarrierStep> Documents { get; }

    internal Endings Endings { get; }

    /// <summary>Counts the callers that wait, who have no nodes.</summary>
    internal WaiterSeats Seats { get; }

    /// <summary>Leaves out those whose places are gone.</summary>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    internal async Task<BarrierDocument> WithoutGoneAsync(BarrierDocument document, Deadline deadline)
    {
        if (document.Callers.All(caller => Presence.IsThere(caller.Place)))
        {
            return document;
        }

        IReadOnlySet<string> places = await Presence.LookAsync(deadline).ConfigureAwait(false);
        return document.Without(caller => !places.Contains(caller.Place));
    }
}
