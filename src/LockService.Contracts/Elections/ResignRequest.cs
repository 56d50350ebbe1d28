using System.ComponentModel.DataAnnotations;
using LockService.Contracts.Validation;

namespace LockService.Contracts.Elections;

/// <summary>A request to give up leadership.</summary>
public sealed record ResignRequest
{
    /// <summary>The lease id returned by campaign.</summary>
    [Required, LeaseId]
    public string LeaseId { get; set; } = "";

    /// <summary>
    /// The candidate that should become the next leader. If this is omitted or that candidate is not waiting, the first waiting candidate
    /// is elected.
    /// </summary>
    [Name]
    public string? Successor { get; set; }
}
