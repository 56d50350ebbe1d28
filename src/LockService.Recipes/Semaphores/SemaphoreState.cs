using LockService.Recipes.Leases;

namespace LockService.Recipes.Semaphores;

/// <summary>The limit, holders and waiters of a semaphore.</summary>
/// <param name="Limit">The total number of permits.</param>
/// <param name="Holders">The first 100 holders, or 10 in a rejection.</param>
/// <param name="Waiters">The first 100 waiters in the order in which they will be served.</param>
/// <param name="QueueLength">Number of all waiters.</param>
public sealed record SemaphoreState(
    string Name,
    int Limit,
    int Available,
    IReadOnlyList<HolderSummary> Holders,
    IReadOnlyList<PermitWaiter> Waiters,
    int QueueLength
)
{
    /// <summary>The zxid of the transaction that set the limit; null if the semaphore was created implicitly.</summary>
    public long? Version { get; init; }

    /// <inheritdoc cref="LeaseResourceState.HolderCount"/>
    public int HolderCount { get; init; }

    /// <summary>The number of permits that holders and delays have. It can exceed a limit that was lowered.</summary>
    public int InUse { get; init; }

    /// <inheritdoc cref="LeaseResourceState.Delays"/>
    public IReadOnlyList<DelaySummary> Delays { get; init; } = [];

    /// <inheritdoc cref="LeaseResourceState.HasMaxHolders"/>
    public bool HasMaxHolders { get; init; }

    internal static SemaphoreState Of(LeaseResourceState state) =>
        new(
            state.Name,
            state.Limit?.Permits ?? 0,
            Math.Max(0, (state.Limit?.Permits ?? 0) - state.Held),
            state.Holders,
            [
                .. state.Waiters.Select(waiter => new PermitWaiter(waiter.Position, waiter.Owner, waiter.Permits, waiter.Waiting)
                {
                    Principal = waiter.Principal,
                }),
            ],
            state.QueueLength
        )
        {
            Version = state.Limit is { IsSet: true } set ? set.SetBy : null,
            HolderCount = state.HolderCount,
            InUse = state.Held,
            Delays = state.Delays,
            HasMaxHolders = state.HasMaxHolders,
        };
}

/// <summary>A request that waits for permits.</summary>
/// <param name="Position">The queue position, starting at 1.</param>
/// <param name="Owner">The waiter's display name.</param>
/// <param name="Waiting">The approximate time that it has waited.</param>
public sealed record PermitWaiter(int Position, string Owner, int Permits, TimeSpan Waiting)
{
    /// <inheritdoc cref="HolderSummary.Principal"/>
    public string? Principal { get; init; }
}
