using Cronos;

namespace LockService.Recipes;

/// <summary>The times of a schedule: those of a cron expression in a time zone, or one after each interval.</summary>
public sealed record ScheduleTimes
{
    /// <summary>The cron expression; null for an interval.</summary>
    public string? Cron { get; init; }

    /// <summary>The time zone of the cron expression, by its name in the IANA database; null for an interval.</summary>
    public string? TimeZone { get; init; }

    /// <summary>The interval; null for a cron expression.</summary>
    public TimeSpan? Interval { get; init; }

    /// <summary>Whether this machine knows a time zone.</summary>
    public static bool IsTimeZone(string name) => TimeZoneInfo.TryFindSystemTimeZoneById(name, out _);

    /// <summary>What is wrong with a cron expression; null if it has a next time.</summary>
    public static string? MistakeIn(string cron)
    {
        try
        {
            return Parse(cron).GetNextOccurrence(DateTime.UnixEpoch) is null ? "It never comes to that." : null;
        }
        catch (CronFormatException e)
        {
            return e.Message;
        }
    }

    /// <summary>Whether this machine can tell the next one.</summary>
    internal bool HaveNext =>
        Interval is { } interval
            ? interval > TimeSpan.Zero
            : Cron is { } cron && TimeZone is { } zone && IsTimeZone(zone) && MistakeIn(cron) is null;

    /// <summary>The first time after another one. An hour that the clocks skip or repeat neither loses a time nor has it twice.</summary>
    internal DateTimeOffset After(DateTimeOffset time) =>
        Interval is { } interval
            ? time + interval
            : Parse(Cron!).GetNextOccurrence(time, TimeZoneInfo.FindSystemTimeZoneById(TimeZone!)) ?? DateTimeOffset.MaxValue;

    /// <summary>From where to count on when all times up to now are dealt with. An interval keeps its step.</summary>
    /// <param name="due">One of its times.</param>
    /// <param name="now">Not before that.</param>
    internal DateTimeOffset Passed(DateTimeOffset due, DateTimeOffset now) =>
        Interval is { } interval ? now - new TimeSpan((now - due).Ticks % interval.Ticks) : now;

    /// <summary>Five fields, or six with seconds first.</summary>
    private static CronExpression Parse(string cron) =>
        CronExpression.Parse(
            cron,
            cron.Split((char[])[' ', '\t'], StringSplitOptions.RemoveEmptyEntries).Length == 6
                ? CronFormat.IncludeSeconds
                : CronFormat.Standard
        );
}
