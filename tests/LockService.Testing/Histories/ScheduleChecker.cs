using System.Globalization;

namespace LockService.Testing.Histories;

/// <summary>
/// Schedules: each time has one message, and not before it has come. Only times that nobody could serve within the tolerance may share one, or have none if the schedule
/// skips them. So the times up to the one that the schedule tells as its next are as many as there are messages.
/// </summary>
public static class ScheduleChecker
{
    /// <summary>By how much a message may seem to come before its time: the clocks of instances run a little faster than the service's between two looks at that.</summary>
    private static readonly TimeSpan s_early = TimeSpan.FromMilliseconds(30);

    /// <summary>Checks all schedules.</summary>
    /// <param name="schedules">What is known of each.</param>
    /// <param name="tolerance">How late a message may be before its time counts as missed.</param>
    public static CheckReport Check(IReadOnlyList<ScheduleHistory> schedules, TimeSpan tolerance)
    {
        ArgumentNullException.ThrowIfNull(schedules);
        return new CheckReport(
            "schedules",
            [.. schedules.Select(one => Check(one, tolerance)).OfType<string>()],
            new Dictionary<string, double> { ["schedules"] = schedules.Count, ["messages"] = schedules.Sum(one => one.Messages.Count) }
        );
    }

    /// <summary>Follows all that the next time can be after each message.</summary>
    private static string? Check(ScheduleHistory schedule, TimeSpan tolerance)
    {
        HashSet<DateTimeOffset> next = [schedule.First];
        foreach (DateTimeOffset message in schedule.Messages)
        {
            DateTimeOffset[] due = [.. Skipped(next, message).Where(time => time <= message + s_early)];
            if (due.Length == 0)
            {
                return string.Create(
                    CultureInfo.InvariantCulture,
                    $"The message of {message:O} came although the next time is {next.Min():O}: {schedule}."
                );
            }

            next = [.. due.Select(time => time + schedule.Every)];
            next.UnionWith(schedule.SkipsMissed ? [] : due.SelectMany(time => Missed(time, message)));
        }

        return Skipped(next, schedule.ReadAt).Contains(schedule.Next)
            ? null
            : string.Create(CultureInfo.InvariantCulture, $"The next time should be {next.Min():O}, but is {schedule.Next:O}: {schedule}.");

        IEnumerable<DateTimeOffset> Skipped(IEnumerable<DateTimeOffset> times, DateTimeOffset now) =>
            schedule.SkipsMissed ? times.SelectMany(time => Missed(time, now).Prepend(time)).Distinct() : times;

        // What may be next when all times up to some moment were dealt with at once.
        IEnumerable<DateTimeOffset> Missed(DateTimeOffset time, DateTimeOffset now)
        {
            for (
                DateTimeOffset after = time + schedule.Every;
                now - time > tolerance && after <= now + schedule.Every;
                after += schedule.Every
            )
            {
                yield return after;
            }
        }
    }
}

/// <summary>What is known of a schedule with an interval.</summary>
/// <param name="First">Its first time.</param>
/// <param name="Every">The interval.</param>
/// <param name="SkipsMissed">Whether it leaves out what was missed.</param>
/// <param name="Messages">When its messages were enqueued, in order.</param>
/// <param name="Next">What it told as its next time when the last of these messages was there.</param>
/// <param name="ReadAt">When it told that, at the latest.</param>
public sealed record ScheduleHistory(
    DateTimeOffset First,
    TimeSpan Every,
    bool SkipsMissed,
    IReadOnlyList<DateTimeOffset> Messages,
    DateTimeOffset Next,
    DateTimeOffset ReadAt
)
{
    /// <inheritdoc/>
    public override string ToString() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"first {First:HH:mm:ss.fff}, every {Every}, messages {string.Join(' ', Messages.Select(one => one.ToString("HH:mm:ss.fff", CultureInfo.InvariantCulture)))}, next {Next:HH:mm:ss.fff}"
        );
}
