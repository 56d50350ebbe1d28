using System.ComponentModel;
using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts;

/// <summary>What to take from several rate limits: from all of them, or from none.</summary>
public sealed record TakeRateLimitsRequest : ICheckedRequest
{
    /// <summary>The most limits of one request.</summary>
    public const int MaxLimits = 100;

    /// <summary>1 to 100 limits, each once.</summary>
    [Required, MinLength(1), MaxLength(MaxLimits)]
    public IReadOnlyList<RateLimitToTake> Limits { get; set; } = [];

    /// <inheritdoc/>
    public void Check(RequestErrors errors)
    {
        if (Limits.Count is 0 or > MaxLimits)
        {
            errors.Add("limits", $"must have 1 to {MaxLimits} items.");
            return;
        }

        var seen = new HashSet<string>(StringComparer.Ordinal);
        for (int i = 0; i < Limits.Count; i++)
        {
            if (Limits[i] is not { } one)
            {
                errors.Add($"limits[{i}]", "must be an object.");
            }
            else if (errors.RequireName($"limits[{i}].name", one.Name))
            {
                one.WithoutName.Check(errors, $"limits[{i}].");
                if (!seen.Add(one.Name))
                {
                    errors.Add($"limits[{i}].name", $"is '{one.Name}' a second time: each limit can be named once.");
                }
            }
        }
    }
}

/// <summary>What to take from one of several rate limits; the same as in a request for one.</summary>
public sealed record RateLimitToTake
{
    /// <summary>The limit.</summary>
    [Required, StringLength(ResourceNames.MaxLength, MinimumLength = 1), RegularExpression(ResourceNames.Pattern)]
    public string Name { get; set; } = "";

    /// <inheritdoc cref="TakeRateLimitRequest.Cost"/>
    [Range(0, TakeRateLimitRequest.MaxLimit), DefaultValue(1L)]
    public long Cost { get; set; } = 1;

    /// <inheritdoc cref="TakeRateLimitRequest.Limit"/>
    [Required, Range(1, TakeRateLimitRequest.MaxLimit)]
    public long? Limit { get; set; }

    /// <inheritdoc cref="TakeRateLimitRequest.WindowMs"/>
    [Range(TakeRateLimitRequest.MinWindowMs, TakeRateLimitRequest.MaxWindowMs)]
    public long? WindowMs { get; set; }

    /// <inheritdoc cref="TakeRateLimitRequest.Period"/>
    [RegularExpression(TakeRateLimitRequest.PeriodPattern)]
    public string? Period { get; set; }

    /// <inheritdoc cref="TakeRateLimitRequest.TimeZone"/>
    [StringLength(100, MinimumLength = 1), DefaultValue(TakeRateLimitRequest.DefaultTimeZone)]
    public string? TimeZone { get; set; }

    /// <inheritdoc cref="TakeRateLimitRequest.Burst"/>
    [Range(1, TakeRateLimitRequest.MaxLimit)]
    public long? Burst { get; set; }

    /// <inheritdoc cref="TakeRateLimitRequest.WaitMs"/>
    [Range(0, LeaseLimits.MaxWaitMs), DefaultValue(0)]
    public long WaitMs { get; set; }

    /// <summary>The same as a request for this limit alone.</summary>
    [System.Text.Json.Serialization.JsonIgnore]
    public TakeRateLimitRequest WithoutName =>
        new()
        {
            Cost = Cost,
            Limit = Limit,
            WindowMs = WindowMs,
            Period = Period,
            TimeZone = TimeZone,
            Burst = Burst,
            WaitMs = WaitMs,
        };
}
