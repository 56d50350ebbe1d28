using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts.Counters;

/// <summary>Error codes specific to counters.</summary>
public static class CounterErrorCodes
{
    /// <summary>
    /// 409. The increment would raise the counter above `max`, lower it below `min` or overflow 64 bits, or a read did not find the value in the
    /// requested range. The counter is unchanged. The body is a <see cref="CounterOutOfRangeProblem"/>.
    /// </summary>
    public const string OutOfRange = "counter-out-of-range";
}

/// <summary>The counter is, or would be, outside the requested range.</summary>
public sealed record CounterOutOfRangeProblem : Problem
{
    /// <summary>The counter's current value, which the request did not change.</summary>
    [Required]
    public long? Value { get; init; }

    /// <summary>The time until the counter expires, in milliseconds. Omitted if it has no TTL.</summary>
    public long? ExpiresInMs { get; init; }
}
