using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using LockService.Contracts.Validation;

namespace LockService.Contracts.Locks;

/// <summary>A request to release a lock.</summary>
public sealed record ReleaseLockRequest
{
    /// <summary>The lease id returned by acquire.</summary>
    [Required, LeaseId]
    public string LeaseId { get; set; } = "";

    /// <summary>
    /// If true, the lock becomes available immediately even if `minHoldMs` has not elapsed. Use it when the job failed and another client
    /// should run it.
    /// </summary>
    [DefaultValue(false)]
    public bool Reopen { get; set; }
}
