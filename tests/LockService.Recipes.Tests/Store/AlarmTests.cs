using System.Collections.Concurrent;
using LockService.Recipes.Store;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests;

public sealed class AlarmTests
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(25);

    [Fact]
    public async Task The_work_is_done_when_it_is_due_and_never_earlier_or_for_nothing()
    {
        var turns = new ConcurrentQueue<long>();
        await using var alarm = new Alarm(TimeProvider.System, s_pause, now =>
        {
            turns.Enqueue(now);
            return null;
        });
        long due = In(TimeSpan.FromMilliseconds(300));

        alarm.SetFor(In(TimeSpan.FromHours(1)));
        alarm.SetFor(due);
        alarm.SetFor(In(TimeSpan.FromMinutes(1)));

        await Eventually.TrueAsync("it is done", () => !turns.IsEmpty);
        Assert.InRange(Assert.Single(turns), due, long.MaxValue);
    }

    [Fact]
    public async Task What_is_due_at_almost_the_same_time_shares_a_turn()
    {
        int turns = 0;
        long began = TimeProvider.System.GetTimestamp();
        await using var alarm = new Alarm(TimeProvider.System, s_pause, now => ++turns < 5 ? now : null);

        alarm.SetFor(0);

        await Eventually.TrueAsync("all turns are over", () => turns == 5);
        Assert.True(TimeProvider.System.GetElapsedTime(began) >= 4 * s_pause, "a turn began before the pause was over");
    }

    [Fact]
    public async Task A_fault_of_ours_costs_one_turn()
    {
        string? reason = null;
        int turns = 0;
        await using var alarm = new Alarm(
            TimeProvider.System,
            s_pause,
            _ => ++turns == 1 ? throw new InvalidOperationException("ours") : null,
            told => reason = told
        );

        alarm.SetFor(0);

        await Eventually.TrueAsync("there is another turn", () => turns == 2);
        Assert.Contains("ours", reason, StringComparison.Ordinal);
    }

    private static long In(TimeSpan time) => Deadline.After(time, TimeProvider.System).Timestamp;
}
