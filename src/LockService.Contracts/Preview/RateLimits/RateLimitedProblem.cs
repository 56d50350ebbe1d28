using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts.Preview.RateLimits;

/// <summary>The error codes that are specific to rate limits.</summary>
public static class RateLimitErrorCodes
{
    /// <summary>429. Too few tokens are available, and none were taken. The body is a <see cref="RateLimitedProblem"/>.</summary>
    public const string RateLimited = "rate-limited";
}

/// <summary>A rate limit has too few tokens. Nothing was taken.</summary>
public sealed record RateLimitedProblem : Problem
{
    /// <summary>The name of the limit that has too few tokens.</summary>
    [Required]
    public string? Name { get; init; }

    /// <summary>Always false.</summary>
    [Required]
    public bool? Allowed { get; init; }

    /// <summary>The number of tokens that can be taken without waiting.</summary>
    [Required]
    public long? Remaining { get; init; }

    /// <summary>The time in milliseconds until the whole limit is available again, if nothing more is taken.</summary>
    [Required]
    public long? ResetMs { get; init; }
}
