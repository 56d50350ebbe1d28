namespace LockService.Recipes;

/// <summary>How many permits a semaphore has, who holds them and who waits.</summary>
/// <param name="Name">The semaphore.</param>
/// <param name="Limit">How many permits there are.</param>
/// <param name="Available">How many of them nobody holds.</param>
/// <param name="Members">The members of a pool; null for any other semaphore.</param>
/// <param name="Holders">The first 100 holders.</param>
/// <param name="Waiters">The first 100 waiters in the order in which they will be served.</param>
/// <param name="QueueLength">Number of all waiters.</param>
public sealed record SemaphoreState(
    string Name,
    int Limit,
    int Available,
    IReadOnlyList<string>? Members,
    IReadOnlyList<PermitHolder> Holders,
    IReadOnlyList<PermitWaiter> Waiters,
    int QueueLength
)
{
    /// <summary>The transaction that set the limit or the members; null if nobody did.</summary>
    public long? Version { get; init; }

    internal static SemaphoreState Of(LockState state) =>
        new(
            state.Name,
            state.Limit?.Permits ?? 0,
            Math.Max(0, (state.Limit?.Permits ?? 0) - state.Held),
            state.Limit?.Members,
            [
                .. state.Holders.Select(one => new PermitHolder(
                    one.Owner,
                    one.Permits,
                    one.PoolMembers,
                    one.FencingToken,
                    one.AcquiredAt,
                    one.Remaining ?? TimeSpan.Zero,
                    one.Metadata
                )),
            ],
            [.. state.Waiters.Select(one => new PermitWaiter(one.Position, one.Owner, one.Permits, one.Waiting))],
            state.QueueLength
        )
        {
            Version = state.Limit is { IsSet: true } set ? set.SetBy : null,
        };
}

/// <summary>Who holds permits.</summary>
/// <param name="Owner">The holder's name, for people to read.</param>
/// <param name="Permits">How many.</param>
/// <param name="Members">Of a pool, which members; null for any other semaphore.</param>
/// <param name="FencingToken">The holder's token.</param>
/// <param name="AcquiredAt">Since when.</param>
/// <param name="Remaining">About how much is left of the lease, as this instance sees it.</param>
/// <param name="Metadata">What the owner wanted others to see.</param>
public sealed record PermitHolder(
    string Owner,
    int Permits,
    IReadOnlyList<string>? Members,
    long FencingToken,
    DateTimeOffset AcquiredAt,
    TimeSpan Remaining,
    IReadOnlyDictionary<string, string> Metadata
);

/// <summary>Who waits for permits.</summary>
/// <param name="Position">Place in the queue, from 1.</param>
/// <param name="Owner">The waiter's name, for people to read.</param>
/// <param name="Permits">How many.</param>
/// <param name="Waiting">About how long already.</param>
public sealed record PermitWaiter(int Position, string Owner, int Permits, TimeSpan Waiting);

/// <summary>Something that happened to a semaphore.</summary>
/// <param name="Type">What happened: the same as can happen to a lock.</param>
/// <param name="Name">The semaphore.</param>
public sealed record SemaphoreEvent(LockEventType Type, string Name) : CoordinationEvent
{
    /// <inheritdoc/>
    public override bool IsResync => Type == LockEventType.Resync;

    /// <summary>The name of the holder or waiter; null for <see cref="LockEventType.Resync"/>.</summary>
    public string? Owner { get; init; }

    /// <summary>How many permits it is about; 0 for <see cref="LockEventType.Resync"/>.</summary>
    public int Permits { get; init; }

    /// <summary>Of a pool, which members the holder has or had.</summary>
    public IReadOnlyList<string>? Members { get; init; }

    /// <summary>The holder's token.</summary>
    public long? FencingToken { get; init; }

    /// <summary>About how much is left of the lease, for grants, renewals and <see cref="LockEventType.ExpiringSoon"/>.</summary>
    public TimeSpan? Remaining { get; init; }

    /// <summary>The whole state; only for <see cref="LockEventType.Resync"/>.</summary>
    public SemaphoreState? State { get; init; }

    internal static SemaphoreEvent Of(LockEvent next) =>
        new(next.Type, next.Name)
        {
            Owner = next.Owner,
            Permits = next.Permits,
            Members = next.PoolMembers,
            FencingToken = next.FencingToken,
            Remaining = next.Remaining,
        };
}
