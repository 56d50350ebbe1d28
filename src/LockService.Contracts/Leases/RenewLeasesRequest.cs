using System.ComponentModel.DataAnnotations;
using LockService.Contracts.Validation;

namespace LockService.Contracts.Leases;

/// <summary>A request to renew several leases.</summary>
public sealed record RenewLeasesRequest
{
    /// <summary>The maximum number of leases in one request.</summary>
    public const int MaxLeases = 1_000;

    /// <summary>The lease ids. All kinds of lease are accepted except leases on queue messages.</summary>
    [Required, ItemCount(1, MaxLeases), LeaseId]
    public IReadOnlyList<string> LeaseIds { get; set; } = [];

    /// <summary>
    /// The new time to live in milliseconds, counted from when you send this request. If this is omitted or shorter than the
    /// lease's current TTL, the lease is renewed for its current TTL. Rely on the TTL in the response, which is shorter when a lock
    /// nears its `maxHoldMs`.
    /// </summary>
    [Range(LeaseLimits.MinTtlMs, LeaseLimits.MaxTtlMs)]
    public long? TtlMs { get; set; }
}

/// <summary>A request to release several leases.</summary>
public sealed record ReleaseLeasesRequest
{
    /// <summary>The lease ids. All kinds of lease are accepted except leases on queue messages.</summary>
    [Required, ItemCount(1, RenewLeasesRequest.MaxLeases), LeaseId]
    public IReadOnlyList<string> LeaseIds { get; set; } = [];
}
