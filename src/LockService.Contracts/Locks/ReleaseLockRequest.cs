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
    /// For a lease with a `minHoldMs`. If false, the job counts as done: the lock stays unavailable until that time has elapsed, and
    /// waiters that also have a `minHoldMs` fail with `already-ran`. If true, the lock becomes available immediately. Use it when the job
    /// failed and another client should run it.
    /// </summary>
    [DefaultValue(false)]
    public bool Reopen { get; set; }
}
