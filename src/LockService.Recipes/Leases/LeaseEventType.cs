namespace LockService.Recipes.Leases;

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
