namespace LockService.Recipes;

/// <summary>How much may be taken, and when it is there again.</summary>
/// <param name="Limit">So much in each window.</param>
/// <param name="WindowMs">The window; 0 if it is a period of the calendar.</param>
/// <param name="Burst">What a <see cref="TokenBucket"/> holds when it is full; null for a <see cref="SlidingWindow"/>.</param>
/// <param name="Period">The period of the calendar; null for none.</param>
internal readonly record struct RateLimitFigures(long Limit, long WindowMs, long? Burst, CalendarPeriod? Period)
{
    /// <summary>Whether times are those of the wall clock of ZooKeeper's leader, and not of the shared clock.</summary>
    internal bool IsCalendar => Period is not null;

    /// <summary>The most that can be taken at once.</summary>
    internal long Most => Burst ?? Limit;

    /// <summary>Until when something counts that was taken at some moment.</summary>
    internal long Lapse(long at) => Period?.EndOf(at) ?? at + WindowMs;
}

/// <summary>The days or months of a time zone.</summary>
/// <param name="IsMonth">False for days.</param>
/// <param name="Zone">The time zone.</param>
public sealed record CalendarPeriod(bool IsMonth, TimeZoneInfo Zone)
{
    private const string Day = "day";
    private const string Month = "month";
    private const char Separator = '@';

    /// <summary>Finds a period by its name, and its time zone by that of the IANA.</summary>
    /// <returns>Null if there is none, or this machine does not know the time zone.</returns>
    public static CalendarPeriod? Of(string name, string timeZone) =>
        name is Day or Month && TimeZoneInfo.TryFindSystemTimeZoneById(timeZone, out TimeZoneInfo? zone)
            ? new CalendarPeriod(name == Month, zone)
            : null;

    /// <summary>Reads a period that <see cref="ToString"/> has written; null if it is none.</summary>
    internal static CalendarPeriod? Parse(string text) => text.Split(Separator, 2) is [var name, var zone] ? Of(name, zone) : null;

    /// <summary>The name of the period: <c>day</c> or <c>month</c>.</summary>
    public string Name => IsMonth ? Month : Day;

    /// <inheritdoc/>
    public override string ToString() => $"{Name}{Separator}{Zone.Id}";

    /// <summary>When the period began in which a moment is. Both in milliseconds since 1970.</summary>
    internal long StartOf(long moment) => Begin(DateOf(moment));

    /// <summary>When the next one begins.</summary>
    internal long EndOf(long moment) => DateOf(moment) is var date && IsMonth ? Begin(date.AddMonths(1)) : Begin(date.AddDays(1));

    private DateTime DateOf(long moment)
    {
        DateTime date = TimeZoneInfo.ConvertTime(DateTimeOffset.FromUnixTimeMilliseconds(moment), Zone).Date;
        return IsMonth ? date.AddDays(1 - date.Day) : date;
    }

    /// <summary>
    /// A midnight that comes twice counts when it comes first. For one that is skipped .NET tells the offset before the change, which gives the moment of the change.
    /// </summary>
    private long Begin(DateTime midnight)
    {
        TimeSpan offset = Zone.IsAmbiguousTime(midnight) ? Zone.GetAmbiguousTimeOffsets(midnight).Max() : Zone.GetUtcOffset(midnight);
        return new DateTimeOffset(midnight, offset).ToUnixTimeMilliseconds();
    }
}
