using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts;

/// <summary>A leader's lease.</summary>
/// <param name="Name">The election.</param>
/// <param name="Candidate">Who leads.</param>
/// <param name="Value">What everybody sees of it.</param>
/// <param name="Term">Rises with every leader. Whoever takes commands from leaders refuses those of an older term.</param>
/// <param name="LeaseId">The secret that renews the lease, changes the value and resigns. Nobody else is shown it.</param>
/// <param name="FencingToken">The term under the name that it has in all leases.</param>
/// <param name="TtlMs">The lease ends this long after the request was sent that granted or last renewed it, plus `waitedMs`.</param>
/// <param name="WaitedMs">How much of the request's duration was waiting, rounded down; 0 for everything but a campaign.</param>
/// <param name="AcquiredAt">When the candidate was elected; for people to read, never for safety.</param>
/// <param name="ExpiresAt">When the lease ends if it is not renewed; for people to read, never for safety.</param>
public sealed record LeadershipReply(
    [property: Required] string Name,
    [property: Required] string Candidate,
    [property: Required] JsonText Value,
    [property: Required] long Term,
    [property: Required] string LeaseId,
    [property: Required] long FencingToken,
    [property: Required] long TtlMs,
    [property: Required] long WaitedMs,
    [property: Required] DateTimeOffset AcquiredAt,
    [property: Required] DateTimeOffset ExpiresAt
);
