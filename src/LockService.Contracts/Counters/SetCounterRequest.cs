using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts.Counters;

/// <summary>A request to set a counter's value.</summary>
public sealed record SetCounterRequest
{
    /// <summary>The new value.</summary>
    [Required]
    public long? Value { get; set; }
}
