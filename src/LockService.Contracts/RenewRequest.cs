using System.ComponentModel.DataAnnotations;
using LockService.Contracts.Validation;

namespace LockService.Contracts;

/// <summary>A request to renew a lease.</summary>
public sealed record RenewRequest
{
    /// <summary>The lease id that was returned when the lease was granted.</summary>
    [Required, LeaseId]
    public string LeaseId { get; set; } = "";

    /// <summary>
    /// The new time to live in milliseconds, counted from when you send this request. If this is omitted or shorter than the
    /// lease's current TTL, the lease is renewed for its current TTL. Rely on the TTL in the response, which is shorter when a lock
    /// nears its `maxHoldMs`.
    /// </summary>
    [Range(LeaseLimits.MinTtlMs, LeaseLimits.MaxTtlMs)]
    public long? TtlMs { get; set; }
}
