namespace LockService.Contracts.Leases;

/// <summary>The data of an event from `/v1/leases/revoked`, which reports force-released leases.</summary>
/// <param name="FencingToken">
/// The fencing token of the revoked lease. Omitted in a `resync` event, which means that any lease may have been revoked.
/// </param>
public sealed record RevokedLeaseReply(long? FencingToken);
