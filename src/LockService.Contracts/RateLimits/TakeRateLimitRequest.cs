using System.ComponentModel;
using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts;

/// <summary>What to take from a rate limit, and how much that lets through. The figures of each request count; what was taken stays when they change.</summary>
public sealed record TakeRateLimitRequest : IWaitingRequest
{
    /// <summary>The largest limit and burst.</summary>
    public const long MaxLimit = 1_000_000_000;

    /// <summary>The shortest window, in milliseconds.</summary>
    public const long MinWindowMs = 100;

    /// <summary>The longest window, 31 days, in milliseconds.</summary>
    public const long MaxWindowMs = 2_678_400_000;

    /// <summary>The periods that a limit can have instead of a window.</summary>
    public const string PeriodPattern = "^(day|month)$";

    /// <summary>The time zone that counts if none is given.</summary>
    public const string DefaultTimeZone = "UTC";

    /// <summary>How much to take; 0 only looks.</summary>
    [Range(0, MaxLimit), DefaultValue(1L)]
    public long Cost { get; set; } = 1;

    /// <summary>How much may be taken in each window, or in each period.</summary>
    [Required, Range(1, MaxLimit)]
    public long? Limit { get; set; }

    /// <summary>The window. Either this or `period` is required.</summary>
    [Range(MinWindowMs, MaxWindowMs)]
    public long? WindowMs { get; set; }

    /// <summary>`day` or `month`: the limit is full again when the next one begins in `timeZone`.</summary>
    [RegularExpression(PeriodPattern)]
    public string? Period { get; set; }

    /// <summary>With `period`: a time zone by its IANA name, such as `Europe/Berlin`.</summary>
    [StringLength(100, MinimumLength = 1), DefaultValue(DefaultTimeZone)]
    public string? TimeZone { get; set; }

    /// <summary>With `windowMs`: the most that can be taken at once after a pause. The limit then refills steadily, and a window can have as much more.</summary>
    [Range(1, MaxLimit)]
    public long? Burst { get; set; }

    /// <summary>How long to wait if there is not enough; 0 to be refused at once. Callers are served in the order in which they came.</summary>
    [Range(0, LeaseLimits.MaxWaitMs), DefaultValue(0)]
    public long WaitMs { get; set; }

    /// <inheritdoc/>
    public void Check(RequestErrors errors) => Check(errors, "");

    /// <summary>The same for one of several; its members are named with what is before them.</summary>
    internal void Check(RequestErrors errors, string before)
    {
        Require(errors, $"{before}limit", Limit, 1, MaxLimit);
        if (Period is null)
        {
            Require(errors, $"{before}windowMs", WindowMs, MinWindowMs, MaxWindowMs);
            Refuse($"{before}timeZone", TimeZone, "needs a period.");
        }
        else
        {
            Refuse($"{before}period", Period is "day" or "month" ? null : Period, "must be day or month.");
            Refuse($"{before}windowMs", WindowMs, "cannot be beside a period.");
            Refuse($"{before}burst", Burst, "cannot be beside a period.");
            if (
                TimeZone is not null
                && !(SetScheduleRequest.ZoneName().IsMatch(TimeZone) && TimeZoneInfo.TryFindSystemTimeZoneById(TimeZone, out _))
            )
            {
                errors.Add($"{before}timeZone", "is no time zone that the service knows.");
            }
        }

        errors.RequireRange($"{before}burst", Burst ?? 1, 1, MaxLimit);
        errors.RequireRange($"{before}waitMs", WaitMs, 0, LeaseLimits.MaxWaitMs);
        errors.RequireRange($"{before}cost", Cost, 0, MaxLimit);
        if ((Burst ?? Limit) is { } most && Cost > most)
        {
            errors.Add($"{before}cost", FormattableString.Invariant($"must not be above {most}: there can never be as much at once."));
        }

        void Refuse(string member, object? value, string message)
        {
            if (value is not null)
            {
                errors.Add(member, message);
            }
        }
    }

    private static void Require(RequestErrors errors, string member, long? value, long min, long max)
    {
        if (value is { } given)
        {
            errors.RequireRange(member, given, min, max);
        }
        else
        {
            errors.Add(member, "is required.");
        }
    }
}
