using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts;

/// <summary>What became of leases that were to be renewed.</summary>
/// <param name="Renewed">Those that last.</param>
/// <param name="Lost">The ids of those that have ended, were released, or never were: stop what they protected.</param>
public sealed record RenewLeasesReply(
    [property: Required] IReadOnlyList<RenewedLeaseReply> Renewed,
    [property: Required] IReadOnlyList<string> Lost
);

/// <summary>A lease that was renewed.</summary>
/// <param name="LeaseId">The lease.</param>
/// <param name="TtlMs">It ends this long after the request was sent that renewed it.</param>
/// <param name="ExpiresAt">When that is; for people to read, never for safety.</param>
public sealed record RenewedLeaseReply(
    [property: Required] string LeaseId,
    [property: Required] long TtlMs,
    [property: Required] DateTimeOffset ExpiresAt
);

/// <summary>What became of leases that were to be released.</summary>
/// <param name="Released">How many were ended.</param>
/// <param name="Lost">The ids of those that had ended before or never were.</param>
public sealed record ReleaseLeasesReply([property: Required] int Released, [property: Required] IReadOnlyList<string> Lost);
