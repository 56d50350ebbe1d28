using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts.Leases;

/// <summary>The result of renewing several leases.</summary>
/// <param name="Renewed">The leases that were renewed.</param>
/// <param name="Lost">The ids of the leases that have ended or never existed. Stop the work that they protected.</param>
public sealed record RenewLeasesReply(
    [property: Required] IReadOnlyList<RenewedLeaseReply> Renewed,
    [property: Required] IReadOnlyList<string> Lost
);

/// <summary>A lease that was renewed.</summary>
/// <param name="LeaseId">The lease id.</param>
/// <param name="TtlMs">The lease's time to live in milliseconds, counted from when you sent the renewal.</param>
/// <param name="ExpiresAt">
/// When the lease expires unless it is renewed. This is the server's wall-clock time, for display only; use `ttlMs` to decide when to stop
/// work.
/// </param>
public sealed record RenewedLeaseReply(
    [property: Required] string LeaseId,
    [property: Required] long TtlMs,
    [property: Required] DateTimeOffset ExpiresAt
);

/// <summary>The result of releasing several leases.</summary>
/// <param name="Released">The number of leases released.</param>
/// <param name="Lost">The ids of the leases that had already ended or never existed.</param>
public sealed record ReleaseLeasesReply([property: Required] int Released, [property: Required] IReadOnlyList<string> Lost);
