using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using LockService.Contracts.Validation;

namespace LockService.Contracts.Locks;

/// <summary>A request to upgrade or downgrade a lock that you hold.</summary>
public sealed record ConvertRequest : IWaitingRequest
{
    /// <summary>The lease id returned by acquire.</summary>
    [Required, LeaseId]
    public string LeaseId { get; set; } = "";

    /// <summary>The new mode: `exclusive` to upgrade, or `shared` to downgrade.</summary>
    [Required]
    public LockMode? Mode { get; set; }

    /// <summary>
    /// How long an upgrade waits for the other holders to release, in milliseconds. With 0 the request fails immediately. Keep renewing
    /// your lease while you wait. Use 50,000 or less behind a proxy.
    /// </summary>
    [Range(0, LeaseLimits.MaxWaitMs), DefaultValue(0)]
    public long WaitMs { get; set; }
}
