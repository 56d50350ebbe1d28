using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts;

/// <summary>A member's lease.</summary>
/// <param name="Name">The group.</param>
/// <param name="Member">Who joined.</param>
/// <param name="Generation">The group's: rises with every change of its members.</param>
/// <param name="LeaseId">The secret that renews the lease, asks for work and leaves. Nobody else is shown it.</param>
/// <param name="FencingToken">Rises with everybody who joins. What a member does with its work has tokens of its own.</param>
/// <param name="TtlMs">The lease ends this long after the request was sent that granted or last renewed it, plus `waitedMs`.</param>
/// <param name="WaitedMs">How much of the request's duration was waiting, rounded down; 0 for a renewal.</param>
/// <param name="AcquiredAt">When the member joined; for people to read, never for safety.</param>
/// <param name="ExpiresAt">When the lease ends if it is not renewed; for people to read, never for safety.</param>
public sealed record MemberLeaseReply(
    [property: Required] string Name,
    [property: Required] string Member,
    [property: Required] long Generation,
    [property: Required] string LeaseId,
    [property: Required] long FencingToken,
    [property: Required] long TtlMs,
    [property: Required] long WaitedMs,
    [property: Required] DateTimeOffset AcquiredAt,
    [property: Required] DateTimeOffset ExpiresAt
);
