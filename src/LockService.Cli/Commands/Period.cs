using System.Globalization;

namespace LockService.Cli.Commands;

/// <summary>The period of <c>--once-per</c>. Scripts derive the same names with <c>date</c>, as docs/reference/lockctl.md shows.</summary>
internal sealed class Period
{
    internal const string Choices = "1d, 7d (a calendar week), 30d or 31d (a calendar month), or a time that divides a day, such as 15m";

    private readonly TimeZoneInfo _zone;

    /// <param name="duration">One of the <see cref="Choices"/>.</param>
    /// <param name="zone">The job's time zone, which only a period above an hour needs.</param>
    /// <exception cref="ArgumentException">The duration is not one of the choices, or the zone is missing.</exception>
    internal Period(Duration duration, TimeZoneInfo? zone)
    {
        Length = duration.Time switch
        {
            { TotalDays: 30 or 31 } => TimeSpan.FromDays(31),
            { TotalDays: 7 } => duration.Time,
            { Ticks: > 0, Milliseconds: 0 } when TimeSpan.TicksPerDay % duration.Time.Ticks == 0 => duration.Time,
            _ => throw new ArgumentException($"--once-per must be {Choices}, but is '{duration}'."),
        };

        // This machine's zone would be a guess: the scheduler, or another machine, may have a different one.
        if (zone is null && !FollowsUtc)
        {
            throw new ArgumentException(
                $"--once-per {duration} needs --zone. Name the time zone of the job's scheduler, the same on every machine. {ZoneNames}"
            );
        }

        _zone = zone ?? TimeZoneInfo.Utc;
    }

    /// <summary>The nominal length. A month counts as 31 days.</summary>
    internal TimeSpan Length { get; }

    private bool FollowsUtc => Length.TotalHours <= 1;

    private static string ZoneNames =>
        OperatingSystem.IsWindows() ? "'tzutil /l' lists the names." : "Names have the form Area/City, and need the package tzdata.";

    /// <exception cref="ArgumentException">This machine does not know the zone.</exception>
    internal static TimeZoneInfo FindZone(string name) =>
        TimeZoneInfo.TryFindSystemTimeZoneById(name, out TimeZoneInfo? zone)
            ? zone
            : throw new ArgumentException($"the time zone '{name}' in --zone is unknown. {ZoneNames}");

    /// <summary>Names the period that contains an instant. The names sort in the order of their periods.</summary>
    /// <remarks>
    /// A run is skipped if it gets the same name as the run before it, and daylight saving time can cause that in two ways. The local
    /// clock repeats an hour in autumn, so periods of up to an hour follow UTC. And runs at fixed local times come an hour closer together
    /// in spring, so longer periods follow the local clock.
    /// </remarks>
    internal string NameAt(DateTimeOffset instant)
    {
        DateTime local = TimeZoneInfo.ConvertTime(instant, _zone).DateTime;
        return Length switch
        {
            _ when FollowsUtc => $"{StartOf(instant.UtcDateTime):s}Z",
            { TotalDays: < 1 } => $"{StartOf(local):s}",
            { TotalDays: 1 } => $"{local:yyyy-MM-dd}",
            { TotalDays: 7 } => $"{ISOWeek.GetYear(local)}-W{ISOWeek.GetWeekOfYear(local):00}",
            _ => $"{local:yyyy-MM}",
        };
    }

    private DateTime StartOf(DateTime time) => time.AddTicks(-(time.Ticks % Length.Ticks));
}
