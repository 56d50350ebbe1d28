using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts.Locks;

/// <summary>Another client has run the job: it held the lock with a `minHoldMs`, and released it without `reopen`. Skip the job.</summary>
public sealed record AlreadyRanProblem : Problem
{
    /// <summary>The `owner` of the client that ran the job.</summary>
    [Required]
    public string? Owner { get; init; }

    /// <summary>The fencing token of that run.</summary>
    [Required]
    public long? FencingToken { get; init; }

    /// <summary>The approximate rest of that run's minimum hold, in milliseconds. 0 if the job took longer than the hold.</summary>
    [Required]
    public long? AvailableInMs { get; init; }
}
