using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts;

/// <summary>The request's limit or number of partitions differs from the value that is in effect.</summary>
public sealed record LimitMismatchProblem : Problem
{
    /// <summary>The value that is in effect.</summary>
    [Required]
    public long? Limit { get; init; }
}
