using System.Globalization;
using LockService.Cli.Commands;
using Xunit;

namespace LockService.Cli.Tests.Commands;

/// <summary>The names of the periods of <c>--once-per</c>.</summary>
public sealed class PeriodTests
{
    private const int Day = 24 * 60;

    [Theory]
    [InlineData(5, "2026-12-31T23:35:00Z")]
    [InlineData(60, "2026-12-31T23:00:00Z")]
    [InlineData(360, "2027-01-01T00:00:00")]
    [InlineData(Day, "2027-01-01")]
    [InlineData(7 * Day, "2026-W53")]
    [InlineData(30 * Day, "2027-01")]
    public void Periods_above_an_hour_follow_the_local_calendar(int minutes, string expected)
    {
        var instant = DateTimeOffset.Parse("2026-12-31T23:39:59Z", CultureInfo.InvariantCulture);

        Assert.Equal(expected, PeriodOf(minutes, Zone(60)).NameAt(instant));
    }

    [Theory]
    [InlineData(15)]
    [InlineData(60)]
    [InlineData(180)]
    [InlineData(360)]
    [InlineData(Day)]
    public void Every_scheduled_run_of_a_year_gets_a_later_name_despite_daylight_saving_time(int minutes)
    {
        var newYear = new DateTimeOffset(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);
        foreach (TimeZoneInfo zone in new[] { Zone(-360), Zone(0), Zone(570) })
        {
            string[] names =
            [
                .. Enumerable
                    .Range(0, 365 * Day / 15)
                    .Select(quarter => TimeZoneInfo.ConvertTime(newYear.AddMinutes(15 * quarter), zone))
                    .Where(local => local.TimeOfDay.TotalMinutes % minutes == 0)
                    .Select(local => PeriodOf(minutes, zone).NameAt(local)),
            ];

            Assert.Equal(365 * Day / minutes, names.Length);
            Assert.DoesNotContain(names.Zip(names.Skip(1)), pair => string.CompareOrdinal(pair.First, pair.Second) >= 0);
        }
    }

    [Theory]
    [InlineData(-1.0 / 60_000)]
    [InlineData(0)]
    [InlineData(0.025)]
    [InlineData(7)]
    [InlineData(2 * Day)]
    [InlineData(32 * Day)]
    public void Duration_that_does_not_fit_the_calendar_is_rejected(double minutes) =>
        Assert.Throws<ArgumentException>(() => PeriodOf(minutes, TimeZoneInfo.Utc));

    private static Period PeriodOf(double minutes, TimeZoneInfo zone) => new(new Duration(TimeSpan.FromMinutes(minutes), ""), zone);

    /// <summary>A zone that skips the hour from 02:00 in March, and repeats it in October.</summary>
    private static TimeZoneInfo Zone(int offsetMinutes)
    {
        var rule = TimeZoneInfo.AdjustmentRule.CreateAdjustmentRule(
            DateTime.MinValue,
            DateTime.MaxValue.Date,
            TimeSpan.FromHours(1),
            TimeZoneInfo.TransitionTime.CreateFixedDateRule(DateTime.MinValue.AddHours(2), 3, 28),
            TimeZoneInfo.TransitionTime.CreateFixedDateRule(DateTime.MinValue.AddHours(3), 10, 31)
        );
        return TimeZoneInfo.CreateCustomTimeZone("test", TimeSpan.FromMinutes(offsetMinutes), "", "", "", [rule]);
    }
}
