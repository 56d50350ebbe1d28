using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts.Counters;

/// <summary>A request to set a counter's value.</summary>
public sealed record SetCounterRequest
{
    /// <summary>The new value.</summary>
    [Required]
    public long? Value { get; set; }

    /// <summary>
    /// The time after which the counter expires, in milliseconds. It replaces the previous TTL. If omitted, the counter has no TTL.
    /// </summary>
    [Range(1, IncrementRequest.MaxTtlMs)]
    public long? TtlMs { get; set; }
}
