using LockService.Api.Problems;
using LockService.Api.Queues;
using LockService.Contracts;
using LockService.Recipes;

namespace LockService.Api.Schedules;

/// <summary>Schedules, from the terms of the recipes to those of the contract and back.</summary>
internal static class ScheduleTranslation
{
    private const string Skip = "skip";

    /// <exception cref="ProblemException">The cron expression has no next time, or the time zone is not known here.</exception>
    internal static ScheduleSettings ToRecipe(this SetScheduleRequest request)
    {
        var errors = new RequestErrors();
        if (request.Cron is { } cron && ScheduleTimes.MistakeIn(cron) is { } mistake)
        {
            errors.Add("cron", $"must be a cron expression such as '30 2 * * *'. {mistake}");
        }

        if (request.TimeZone is { } zone && !ScheduleTimes.IsTimeZone(zone))
        {
            errors.Add("timeZone", $"'{zone}' is not known here.");
        }

        return errors.None
            ? new ScheduleSettings(request.Queue, request.Message!.ToRecipe(), TimesOf(request), request.Missed == Skip)
            : throw new ProblemException(new InvalidRequest(errors));
    }

    internal static ScheduleReply ToReply(this ScheduleState schedule)
    {
        (string queue, Recipes.NewMessage message, ScheduleTimes times, bool skipsMissed) = schedule.Settings;
        return new ScheduleReply(
            schedule.Name,
            queue,
            message.ToContract(),
            times.Cron,
            times.TimeZone,
            times.Interval?.ToMilliseconds(),
            skipsMissed ? Skip : "once",
            schedule.NextAt,
            schedule.LastAt,
            schedule.LastMessageId
        );
    }

    private static ScheduleTimes TimesOf(SetScheduleRequest request) =>
        new()
        {
            Cron = request.Cron,
            TimeZone = request.Cron is null ? null : request.TimeZone ?? "UTC",
            Interval = request.EveryMs is { } every ? TimeSpan.FromMilliseconds(every) : null,
        };

    private static Contracts.NewMessage ToContract(this Recipes.NewMessage message)
    {
        var body = new Contracts.NewMessage
        {
            Body = new JsonText(message.Body),
            Priority = message.Priority,
            DelayMs = message.Delay.ToMilliseconds(),
            TtlMs = message.TimeToLive?.ToMilliseconds(),
        };
        body = message.GroupId is { } group ? body with { GroupId = group } : body;
        return message.DeduplicationKey is { } key ? body with { DeduplicationKey = key } : body;
    }
}
