using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts.Semaphores;

/// <summary>A granted or renewed lease on permits of a semaphore.</summary>
/// <param name="Name">The semaphore's name.</param>
/// <param name="Permits">The number of permits held.</param>
/// <param name="LeaseId">
/// The lease id, needed to renew and release the lease. Keep it secret; the service does not show it to other clients.
/// </param>
/// <param name="FencingToken">The fencing token. Holders that were granted their permits together have the same token.</param>
/// <param name="Owner">The `owner` sent with the request, or the client's IP address if none was sent.</param>
/// <param name="TtlMs">
/// The lease's time to live, in milliseconds. The lease is valid for `waitedMs` + `ttlMs`, counted from when you sent the request.
/// </param>
/// <param name="WaitedMs">How long the request waited before the grant, in milliseconds, rounded down. Always 0 for a renewal.</param>
/// <param name="AcquiredAt">When the permits were granted (wall-clock time, for display).</param>
/// <param name="ExpiresAt">
/// When the lease expires unless it is renewed. This is the server's wall-clock time, for display only; use `ttlMs` to decide when to stop
/// work.
/// </param>
public sealed record PermitLeaseReply(
    [property: Required] string Name,
    [property: Required] int Permits,
    [property: Required] string LeaseId,
    [property: Required] long FencingToken,
    [property: Required] string Owner,
    [property: Required] long TtlMs,
    [property: Required] long WaitedMs,
    [property: Required] DateTimeOffset AcquiredAt,
    [property: Required] DateTimeOffset ExpiresAt
);
