using System.Collections.Concurrent;
using LockService.Store.Background;
using LockService.Testing;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.Store.Tests.Background;

/// <summary>Tests when <see cref="Alarm"/> runs its callback.</summary>
public sealed class AlarmTests
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(25);

    private readonly FakeLogger<BackgroundWork> _log = new();

    [Fact]
    public async Task Callback_runs_once_at_the_earliest_requested_time()
    {
        var turns = new ConcurrentQueue<long>();
        await using var alarm = NewAlarm(TimeProvider.System, now =>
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
    public async Task Consecutive_runs_are_separated_by_the_minimum_interval()
    {
        int turns = 0;
        long began = TimeProvider.System.GetTimestamp();
        await using var alarm = NewAlarm(TimeProvider.System, now => ++turns < 5 ? now : null);

        alarm.SetFor(0);

        await Eventually.TrueAsync("all runs have finished", () => turns == 5);
        Assert.True(TimeProvider.System.GetElapsedTime(began) >= 4 * s_pause, "a run began before the minimum interval had elapsed");
    }

    [Fact]
    public async Task Exception_is_reported_and_the_callback_runs_again()
    {
        int turns = 0;
        await using var alarm = NewAlarm(TimeProvider.System, _ => ++turns == 1 ? throw new InvalidOperationException("ours") : null);

        alarm.SetFor(0);

        await Eventually.TrueAsync("the callback runs again", () => turns == 2);
        Assert.Equal("ours", _log.LatestRecord.Exception?.Message);
    }

    /// <summary>The late timer callback must not throw, because an exception in a timer callback would end the process.</summary>
    [Fact]
    public async Task Timer_callback_that_arrives_after_the_run_does_nothing()
    {
        var clock = new CallbackClock();
        var ran = new TaskCompletionSource();
        await using var alarm = NewAlarm(clock, _ =>
        {
            ran.SetResult();
            return null;
        });
        alarm.SetFor(0);
        await Eventually.CompletesAsync("the callback has run", ran.Task);

        Assert.Null(Record.Exception(() => clock.Callback!(null)));
    }

    [Fact]
    public async Task Run_can_be_scheduled_beyond_the_longest_delay_of_a_timer()
    {
        await using var alarm = NewAlarm(TimeProvider.System, _ => null);

        Assert.Null(Record.Exception(() => alarm.SetFor(In(TimeSpan.FromDays(60)))));
    }

    private Alarm NewAlarm(TimeProvider clock, Func<long, long?> work) => new(new BackgroundWork(clock, _log), "testing", s_pause, work);

    private static long In(TimeSpan time) => Deadline.After(time, TimeProvider.System).Timestamp;

    /// <summary>The system clock, with access to the callback of the timer that was created last.</summary>
    private sealed class CallbackClock : TimeProvider
    {
        internal TimerCallback? Callback { get; private set; }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Callback = callback;
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
