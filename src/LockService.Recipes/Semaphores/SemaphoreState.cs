using LockService.Recipes.Leases;
using LockService.Store.Feeds;

namespace LockService.Recipes.Semaphores;

/// <summary>The limit, holders and waiters of a semaphore.</summary>
/// <param name="Name">The semaphore.</param>
/// <param name="Limit">The total number of permits.</param>
/// <param name="Available">The number of free permits.</param>
/// <param name="Holders">The first 100 holders.</param>
/// <param name="Waiters">The first 100 waiters in the order in which they will be served.</param>
/// <param name="QueueLength">Number of all waiters.</param>
public sealed record SemaphoreState(
    string Name,
    int Limit,
    int Available,
    IReadOnlyList<PermitHolder> Holders,
    IReadOnlyList<PermitWaiter> Waiters,
    int QueueLength
)
{
    /// <summary>The zxid of the transaction that set the limit; null if the semaphore was created implicitly.</summary>
    public long? Version { get; init; }

    internal static SemaphoreState Of(LeaseResourceState state) =>
        new(
            state.Name,
            state.Limit?.Permits ?? 0,
            Math.Max(0, (state.Limit?.Permits ?? 0) - state.Held),
            [
                .. state.Holders.Select(holder => new PermitHolder(
                    holder.Owner,
                    holder.Permits,
                    holder.FencingToken,
                    holder.AcquiredAt,
                    holder.Remaining ?? TimeSpan.Zero,
                    holder.Metadata
                )),
            ],
            [.. state.Waiters.Select(waiter => new PermitWaiter(waiter.Position, waiter.Owner, waiter.Permits, waiter.Waiting))],
            state.QueueLength
        )
        {
            Version = state.Limit is { IsSet: true } set ? set.SetBy : null,
        };
}

/// <summary>A holder of permits.</summary>
/// <param name="Owner">The holder's display name.</param>
/// <param name="Permits">The number of permits.</param>
/// <param name="FencingToken">The holder's token.</param>
/// <param name="AcquiredAt">The time of the grant.</param>
/// <param name="Remaining">The approximate remaining TTL.</param>
/// <param name="Metadata">The key-value pairs from the acquire request.</param>
public sealed record PermitHolder(
    string Owner,
    int Permits,
    long FencingToken,
    DateTimeOffset AcquiredAt,
    TimeSpan Remaining,
    IReadOnlyDictionary<string, string> Metadata
);

/// <summary>A request that waits for permits.</summary>
/// <param name="Position">The queue position, starting at 1.</param>
/// <param name="Owner">The waiter's display name.</param>
/// <param name="Permits">The number of permits.</param>
/// <param name="Waiting">The approximate time that it has waited.</param>
public sealed record PermitWaiter(int Position, string Owner, int Permits, TimeSpan Waiting);

/// <summary>Something that happened to a semaphore.</summary>
/// <param name="Type">The type of event. Semaphores have the same types as locks.</param>
/// <param name="Name">The semaphore.</param>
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
