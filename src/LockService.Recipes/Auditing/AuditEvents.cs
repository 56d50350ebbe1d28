namespace LockService.Recipes.Auditing;

/// <summary>
/// Reports the changes that a host cannot learn from a request and its response, so that the host can log them. Only the instance that
/// commits a change reports it. Handlers run on the committing thread, and must neither block nor throw.
/// </summary>
internal sealed class AuditEvents
{
    internal event Action<LeaseAuditEvent>? LeaseEnded;

    internal event Action<DeadLetter>? MessageDied;

    internal void Report(LeaseAuditEvent lease) => LeaseEnded?.Invoke(lease);

    internal void Report(DeadLetter letter) => MessageDied?.Invoke(letter);
}

/// <summary>A lease that has ended.</summary>
/// <param name="Kind">The kind of resource, such as <c>locks</c>.</param>
/// <param name="Name">The resource's name.</param>
/// <param name="Owner">The former holder.</param>
/// <param name="FencingToken">The lease's fencing token.</param>
/// <param name="Reason">How the lease ended.</param>
/// <param name="GrantedAt">The time of the grant, on the wall clock of the granting instance.</param>
/// <param name="EndZxid">The transaction that ended the lease. Fencing tokens are zxids too, so it orders the end among the grants.</param>
internal readonly record struct LeaseAuditEvent(
    string Kind,
    string Name,
    string Owner,
    long FencingToken,
    LeaseEndReason Reason,
    DateTimeOffset GrantedAt,
    long EndZxid
);

/// <summary>How a lease ended.</summary>
internal enum LeaseEndReason
{
    Released,
    Expired,
    Revoked,

    /// <summary>The lease expired at its maximum hold time, which no renewal could have prevented.</summary>
    MaxHold,
}

/// <summary>A message that has become a dead letter.</summary>
/// <param name="Queue">The queue's name.</param>
/// <param name="MessageId">The message's id.</param>
/// <param name="Deliveries">How often it was delivered.</param>
/// <param name="Owner">The consumer of the last delivery; null if it gave no name.</param>
/// <param name="WasNacked">True if that consumer nacked the message, and false if its lease expired.</param>
internal readonly record struct DeadLetter(string Queue, string MessageId, int Deliveries, string? Owner, bool WasNacked);
