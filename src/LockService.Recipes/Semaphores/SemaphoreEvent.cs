using LockService.Recipes.Leases;
using LockService.Store.Feeds;

namespace LockService.Recipes.Semaphores;

/// <summary>Something that happened to a semaphore.</summary>
/// <param name="Type">The type of event. Semaphores have the same types as locks.</param>
public sealed record SemaphoreEvent(LeaseEventType Type, string Name) : CoordinationEvent
{
    /// <inheritdoc/>
    public override bool IsResync => Type == LeaseEventType.Resync;

    /// <summary>The name of the holder or waiter; null for <see cref="LeaseEventType.Resync"/>.</summary>
    public string? Owner { get; init; }

    /// <summary>The number of permits held or requested; 0 for <see cref="LeaseEventType.Resync"/>.</summary>
    public int Permits { get; init; }

    /// <summary>The holder's token.</summary>
    public long? FencingToken { get; init; }

    /// <summary>The approximate remaining TTL, for grants and renewals.</summary>
    public TimeSpan? Remaining { get; init; }

    /// <summary>The whole state; only for <see cref="LeaseEventType.Resync"/>.</summary>
    public SemaphoreState? State { get; init; }

    internal static SemaphoreEvent Of(LeaseEvent next) =>
        new(next.Type, next.Name)
        {
            Owner = next.Owner,
            Permits = next.Permits,
            FencingToken = next.FencingToken,
            Remaining = next.Remaining,
            State = next.State is null ? null : SemaphoreState.Of(next.State),
        };
}
