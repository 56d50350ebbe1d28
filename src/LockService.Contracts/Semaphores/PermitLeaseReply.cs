using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts;

/// <summary>A lease on permits, granted or renewed.</summary>
/// <param name="Name">The semaphore.</param>
/// <param name="Permits">How many permits it is for.</param>
/// <param name="Members">Of a pool: which members are yours alone for as long as the lease lasts. Left out otherwise.</param>
/// <param name="LeaseId">The secret that renews and releases the lease. Nobody else is shown it.</param>
/// <param name="FencingToken">
/// Rises with every grant of one member of a pool: hand it to that member, to refuse older ones. Holders of the permits of other semaphores may have the same one.
/// </param>
/// <param name="Owner">As given, or the caller's address.</param>
/// <param name="TtlMs">The lease ends this long after the request was sent, plus `waitedMs`.</param>
/// <param name="WaitedMs">How much of the request's duration was waiting, rounded down; 0 for a renewal.</param>
/// <param name="AcquiredAt">When the permits were granted; for people to read, never for safety.</param>
/// <param name="ExpiresAt">When the lease ends if it is not renewed; for people to read, never for safety.</param>
public sealed record PermitLeaseReply(
    [property: Required] string Name,
    [property: Required] int Permits,
    IReadOnlyList<string>? Members,
    [property: Required] string LeaseId,
    [property: Required] long FencingToken,
    [property: Required] string Owner,
    [property: Required] long TtlMs,
    [property: Required] long WaitedMs,
    [property: Required] DateTimeOffset AcquiredAt,
    [property: Required] DateTimeOffset ExpiresAt
);
