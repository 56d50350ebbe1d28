using LockService.Store.Feeds;

namespace LockService.Recipes.Leases;

/// <summary>An event in the stream of a lock, semaphore or election.</summary>
public sealed record LeaseEvent(LeaseEventType Type, string Name) : CoordinationEvent
{
    /// <inheritdoc/>
    public override bool IsResync => Type == LeaseEventType.Resync;

    /// <summary>
    /// The name of the holder or waiter. Null for <see cref="LeaseEventType.Resync"/>, and if this instance only found out afterwards that
    /// the lease had ended.
    /// </summary>
    public string? Owner { get; init; }

    /// <summary>Exclusive or shared; null for <see cref="LeaseEventType.Resync"/>, and for semaphores.</summary>
    public LockMode? Mode { get; init; }

    /// <summary>The holder's fencing token; null if the event is not about a lease.</summary>
    public long? FencingToken { get; init; }

    /// <summary>The lease's approximate remaining time. Set for grants and renewals.</summary>
    public TimeSpan? Remaining { get; init; }

    /// <summary>The whole state of the resource; only for <see cref="LeaseEventType.Resync"/>.</summary>
    public LeaseResourceState? State { get; init; }

    /// <summary>An election leader's value as JSON.</summary>
    internal string? Value { get; init; }

    /// <summary>The semaphore permits that are held or requested.</summary>
    internal int Permits { get; init; }

    /// <summary>
    /// The name of the lease's znode, which is a secret. In a resync event it names the one lease whose events were missed, and is null if
    /// any events may have been missed.
    /// </summary>
    internal string? Lease { get; init; }
}
