using System.ComponentModel.DataAnnotations;
using LockService.Contracts.Validation;

namespace LockService.Contracts.Elections;

/// <summary>A request to change the value that the leader publishes.</summary>
public sealed record ProclaimRequest
{
    /// <summary>The lease id returned by campaign.</summary>
    [Required, LeaseId]
    public string LeaseId { get; set; } = "";

    /// <summary>The new value: any JSON value of at most 4 KiB, including null.</summary>
    [Required, MaxJsonBytes(CampaignRequest.MaxValueBytes)]
    public JsonText Value { get; set; }
}
