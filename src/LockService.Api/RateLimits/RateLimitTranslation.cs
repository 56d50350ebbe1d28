using LockService.Contracts;
using LockService.Recipes;

namespace LockService.Api.RateLimits;

/// <summary>Rate limits, from the terms of the recipes to those of the contract and back.</summary>
internal static class RateLimitTranslation
{
    internal static TakeOptions ToOptions(this TakeRateLimitRequest request) =>
        new()
        {
            Cost = request.Cost,
            Limit = request.Limit!.Value,
            Window = TimeSpan.FromMilliseconds(request.WindowMs ?? 0),
            Period = request.Period is { } period
                ? CalendarPeriod.Of(period, request.TimeZone ?? TakeRateLimitRequest.DefaultTimeZone)
                : null,
            Burst = request.Burst,
            Wait = TimeSpan.FromMilliseconds(request.WaitMs),
        };

    internal static TakeRateLimitReply ToReply(this TakeResult taken) =>
        new(taken.Name, taken.IsAllowed, taken.Remaining, taken.RetryAfter.ToMilliseconds(), taken.Reset.ToMilliseconds());

    internal static RateLimitReply ToReply(this RateLimitState limit) =>
        new(
            limit.Name,
            limit.Limit,
            limit.Period is null ? limit.Window.ToMilliseconds() : null,
            limit.Burst,
            limit.Remaining,
            limit.Reset.ToMilliseconds(),
            limit.Period?.Name,
            limit.Period?.Zone.Id
        );
}
