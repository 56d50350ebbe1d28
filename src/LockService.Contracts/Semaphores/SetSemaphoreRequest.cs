using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts.Semaphores;

/// <summary>The settings of a semaphore.</summary>
public sealed record SetSemaphoreRequest
{
    /// <summary>The maximum number of permits.</summary>
    public const long MaxLimit = 1_000_000;

    /// <summary>The total number of permits.</summary>
    [Required, Range(1, MaxLimit)]
    public long? Limit { get; set; }
}
