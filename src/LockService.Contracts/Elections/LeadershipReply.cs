using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts.Elections;

/// <summary>The lease of an election's leader.</summary>
/// <param name="Name">The election's name.</param>
/// <param name="Candidate">The leader's candidate name.</param>
/// <param name="Value">The value that the leader publishes.</param>
/// <param name="Term">
/// The leader's term. Each new leader has a higher term, so a recipient of the leader's commands can reject those of an earlier leader.
/// </param>
/// <param name="LeaseId">
/// The lease id, needed to renew, proclaim and resign. Keep it secret; the service does not show it to other clients.
/// </param>
/// <param name="FencingToken">The same number as `term`, under the name that all other leases use.</param>
/// <param name="TtlMs">
/// The lease's time to live, in milliseconds. The lease is valid for `waitedMs` + `ttlMs`, counted from when you sent the request that
/// granted or last renewed it.
/// </param>
/// <param name="WaitedMs">
/// How long the request waited before the election, in milliseconds, rounded down. Always 0 for renew and proclaim.
/// </param>
/// <param name="AcquiredAt">When the candidate was elected (wall-clock time, for display).</param>
/// <param name="ExpiresAt">
/// When the lease expires unless it is renewed. This is the server's wall-clock time, for display only; use `ttlMs` to decide when to stop
/// work.
/// </param>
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
