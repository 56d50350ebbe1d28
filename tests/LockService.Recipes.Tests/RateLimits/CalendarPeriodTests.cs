using System.Globalization;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>Days and months of time zones, over changes of their clocks.</summary>
public sealed class CalendarPeriodTests
{
    [Theory]
    [InlineData("day", "UTC", "2026-12-24T13:00:00Z", "2026-12-24T00:00:00Z", "2026-12-25T00:00:00Z")]
    [InlineData("month", "UTC", "2026-12-31T23:59:59.999Z", "2026-12-01T00:00:00Z", "2027-01-01T00:00:00Z")]
    [InlineData("day", "Europe/Berlin", "2026-12-24T23:30:00Z", "2026-12-24T23:00:00Z", "2026-12-25T23:00:00Z")]
    // A day of 23 hours, and one of 25.
    [InlineData("day", "Europe/Berlin", "2026-03-29T12:00:00Z", "2026-03-28T23:00:00Z", "2026-03-29T22:00:00Z")]
    [InlineData("day", "Europe/Berlin", "2026-10-25T12:00:00Z", "2026-10-24T22:00:00Z", "2026-10-25T23:00:00Z")]
    [InlineData("month", "America/New_York", "2026-03-01T04:59:59Z", "2026-02-01T05:00:00Z", "2026-03-01T05:00:00Z")]
    [InlineData("month", "America/New_York", "2026-03-31T00:00:00Z", "2026-03-01T05:00:00Z", "2026-04-01T04:00:00Z")]
    // Midnight is skipped, so that the day begins at one o'clock.
    [InlineData("day", "Asia/Beirut", "2024-03-31T12:00:00Z", "2024-03-30T22:00:00Z", "2024-03-31T21:00:00Z")]
    // Midnight comes twice, and the day begins with the first one.
    [InlineData("day", "America/Havana", "2024-11-03T12:00:00Z", "2024-11-03T04:00:00Z", "2024-11-04T05:00:00Z")]
    [InlineData("day", "America/Havana", "2024-11-03T04:30:00Z", "2024-11-03T04:00:00Z", "2024-11-04T05:00:00Z")]
    public void A_period_begins_at_midnight_of_its_time_zone(string name, string zone, string moment, string start, string end)
    {
        CalendarPeriod period = CalendarPeriod.Of(name, zone)!;

        Assert.Equal((start, end), (Text(period.StartOf(Ms(moment))), Text(period.EndOf(Ms(moment)))));
    }

    [Fact]
    public void A_quota_is_full_again_when_the_next_day_begins_and_not_before()
    {
        var options = new TakeOptions
        {
            Limit = 3,
            Cost = 3,
            Period = CalendarPeriod.Of("day", "Europe/Berlin"),
            Wait = TimeSpan.FromMinutes(5),
        };
        RateLimitLevel? level = options.ApplyTo(null, Ms("2026-10-25T12:00:00Z")).Content;

        Assert.False(options.ApplyTo(level, Ms("2026-10-25T22:54:00Z")).IsEffective);
        var waits = options.ApplyTo(level, Ms("2026-10-25T22:56:00Z"));
        Assert.Equal((true, 240_000), (waits.IsEffective, waits.Outcome.WaitMs));
        Assert.False(options.ApplyTo(waits.Content, Ms("2026-10-25T23:00:00Z")).IsEffective);
        Assert.Equal(0, options.ApplyTo(level, Ms("2026-10-25T23:00:00Z")).Outcome.WaitMs);
    }

    /// <summary>Otherwise whoever changes the time zone would have the quota again.</summary>
    [Theory]
    [InlineData("day", "UTC", "day", "America/New_York")]
    [InlineData("month", "UTC", "day", "UTC")]
    public void What_was_taken_counts_when_the_period_is_another_one_and_is_over_with_it(
        string name,
        string zone,
        string nextName,
        string nextZone
    )
    {
        var options = new TakeOptions
        {
            Limit = 3,
            Cost = 3,
            Period = CalendarPeriod.Of(name, zone),
        };
        RateLimitLevel? level = options.ApplyTo(null, Ms("2026-11-30T23:30:00Z")).Content;

        TakeOptions next = options with { Period = CalendarPeriod.Of(nextName, nextZone) };
        Assert.False(next.ApplyTo(level, Ms("2026-11-30T23:30:00Z")).IsEffective);
        Assert.True(next.ApplyTo(level, Ms("2026-12-02T00:00:00Z")).IsEffective);
    }

    [Theory]
    [InlineData("year", "UTC")]
    [InlineData("day", "Nowhere/Land")]
    [InlineData("day", "")]
    public void What_is_no_period_is_none(string name, string zone) => Assert.Null(CalendarPeriod.Of(name, zone));

    private static long Ms(string moment) => DateTimeOffset.Parse(moment, CultureInfo.InvariantCulture).ToUnixTimeMilliseconds();

    private static string Text(long ms) =>
        DateTimeOffset.FromUnixTimeMilliseconds(ms).UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
}
