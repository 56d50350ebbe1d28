using LockService.Store.Feeds;

namespace LockService.Recipes.Leases;

/// <summary>An event in the stream of a lock, semaphore or election.</summary>
/// <param name="Type">What happened.</param>
/// <param name="Name">The resource's name.</param>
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

/// <summary>The types of <see cref="LeaseEvent"/>.</summary>
public enum LeaseEventType
{
    /// <summary>
    /// Carries the current state, because earlier events may have been missed. It is the first event of every new stream.
    /// </summary>
    Resync,

    /// <summary>A client has started to wait.</summary>
    Queued,

    /// <summary>A client was granted a lease.</summary>
    Acquired,

    /// <summary>A lease was renewed.</summary>
    Renewed,

    /// <summary>A holder has released its lease.</summary>
    Released,

    /// <summary>A lease has expired.</summary>
    Expired,

    /// <summary>A lease was revoked by a force-release.</summary>
    Revoked,

    /// <summary>An election's leader has proclaimed a new value. Locks never have this event.</summary>
    Announced,
}
