using System.ComponentModel.DataAnnotations;
using LockService.Contracts.Validation;

namespace LockService.Contracts;

/// <summary>A request to release a lease.</summary>
public sealed record ReleaseRequest
{
    /// <summary>The lease id that was returned when the lease was granted.</summary>
    [Required, LeaseId]
    public string LeaseId { get; set; } = "";
}
