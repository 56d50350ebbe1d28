using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace LockService.Contracts;

/// <summary>What was taken from a rate limit.</summary>
/// <param name="Name">The limit.</param>
/// <param name="Allowed">True: there was enough.</param>
/// <param name="Remaining">How much can be taken at once now.</param>
/// <param name="RetryAfterMs">0: there is nothing to wait for.</param>
/// <param name="ResetMs">When the limit is full again if nobody takes from it.</param>
public sealed record TakeRateLimitReply(
    [property: Required] string Name,
    [property: Required] bool Allowed,
    [property: Required] long Remaining,
    [property: Required] long RetryAfterMs,
    [property: Required] long ResetMs
);

/// <summary>What was taken from several rate limits.</summary>
/// <param name="Limits">In the order of the request.</param>
public sealed record TakeRateLimitsReply([property: Required] IReadOnlyList<TakeRateLimitReply> Limits);

/// <summary>A rate limit, under the figures of the last request.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Limit">How much may be taken in each window, or in each period.</param>
/// <param name="WindowMs">The window; left out with a period.</param>
/// <param name="Burst">The most that can be taken at once: what was asked for, or the limit.</param>
/// <param name="Remaining">How much can be taken at once.</param>
/// <param name="ResetMs">When it is full again.</param>
/// <param name="Period">`day` or `month`; left out with a window.</param>
/// <param name="TimeZone">With a period: where its days are those of the calendar.</param>
public sealed record RateLimitReply(
    [property: Required] string Name,
    [property: Required] long Limit,
    long? WindowMs,
    [property: Required] long Burst,
    [property: Required] long Remaining,
    [property: Required] long ResetMs,
    string? Period = null,
    string? TimeZone = null
);

/// <summary>A page of rate limits that are not full.</summary>
/// <param name="Items">The limits in the order of their names.</param>
/// <param name="Next">What to give as `after` to get the next page; null if this is the last one.</param>
/// <param name="Prefixes">With `delimiter`: how names begin that go on below this level, up to the slash. Left out without it.</param>
public sealed record RateLimitListReply(
    [property: Required] IReadOnlyList<RateLimitReply> Items,
    [property: Required, JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Next,
    IReadOnlyList<string>? Prefixes = null
);
