using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts.Locks;

/// <summary>A granted or renewed lease on a lock.</summary>
/// <param name="Name">The lock's name.</param>
/// <param name="LeaseId">
/// The lease id, needed to renew and release the lease. Keep it secret; the service does not show it to other clients.
/// </param>
/// <param name="FencingToken">
/// Every exclusive grant of the lock carries a higher token than the one before. Send it with your writes, so that your storage can reject
/// a client that stalled and lost its lease. Shared holders that were granted the lock together have the same token.
/// </param>
/// <param name="Mode">The lock mode: `exclusive` or `shared`.</param>
/// <param name="Owner">The `owner` sent with the request, or the client's IP address if none was sent.</param>
/// <param name="TtlMs">
/// The lease's time to live, in milliseconds. The lease is valid for `waitedMs` + `ttlMs`, counted from when you sent the request.
/// </param>
/// <param name="WaitedMs">How long the request waited before the grant, in milliseconds, rounded down. Always 0 for a renewal.</param>
/// <param name="AcquiredAt">When the lock was granted (wall-clock time, for display).</param>
/// <param name="ExpiresAt">
/// When the lease expires unless it is renewed. This is the server's wall-clock time, for display only; use `ttlMs` to decide when to stop
/// work.
/// </param>
public sealed record LeaseReply(
    [property: Required] string Name,
    [property: Required] string LeaseId,
    [property: Required] long FencingToken,
    [property: Required] LockMode Mode,
    [property: Required] string Owner,
    [property: Required] long TtlMs,
    [property: Required] long WaitedMs,
    [property: Required] DateTimeOffset AcquiredAt,
    [property: Required] DateTimeOffset ExpiresAt
);
