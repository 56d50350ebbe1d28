using LockService.Recipes.Engine;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>Limits without a burst, as a calculation: times are milliseconds.</summary>
public sealed class SlidingWindowTests
{
    private const long Window = 1_000;

    private static readonly TakeOptions s_ten = new() { Limit = 10, Window = TimeSpan.FromMilliseconds(Window) };

    /// <summary>Callers with random costs, of whom some wait, some leave meanwhile and some give back what they took; now and then the limit is removed.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    public void No_window_ever_has_more_than_the_limit_wherever_it_begins(int seed)
    {
        var random = new Random(seed);
        for (int round = 0; round < 300; round++)
        {
            var options = new TakeOptions
            {
                Limit = random.Next(1, round % 2 == 0 ? 10 : 200),
                Window = TimeSpan.FromMilliseconds(random.Next(100, 3_000)),
            };
            int pause = random.Next(2, 200);
            var limit = new Play(options);
            for (int i = 0; i < 300; i++)
            {
                limit.Now += random.Next(pause);
                switch (random.Next(20))
                {
                    case 0:
                        limit.LeaveOne(random);
                        break;
                    case 1:
                        limit.GiveBackOne(random);
                        break;
                    case 2 when random.Next(10) == 0:
                        limit.Remove();
                        break;
                    default:
                        limit.Take(random.Next(1, (int)Math.Min(5, options.Limit) + 1), random.Next(3) == 0 ? random.Next(5_000) : 0);
                        break;
                }
            }

            limit.AssertNeverMoreThanTheLimit();
        }
    }

    [Fact]
    public void All_of_the_limit_can_be_taken_at_once_and_again_when_exactly_a_window_has_passed()
    {
        var limit = new Play(s_ten);
        Assert.Equal((true, 0, Window), (limit.Take(10, 0), limit.Level!.Remaining, limit.Level.ResetMs));

        limit.Now = Window - 1;
        Assert.False(limit.Take(1, 0));
        limit.Now = Window;
        Assert.True(limit.Take(10, 0));
    }

    /// <summary>A million callers with nothing but a few numbers to remember them by.</summary>
    [Fact]
    public void Of_a_limit_that_is_always_used_up_nearly_all_is_had_and_its_state_stays_small()
    {
        var limit = new Play(s_ten with { Limit = 1_000 });
        int taken = 0;
        int most = 0;
        for (; limit.Now < 100 * Window; limit.Now++)
        {
            for (int i = 0; i < 3 && limit.Take(1, 0); i++)
            {
                taken++;
            }

            most = Math.Max(most, RateLimitKind.Instance.Write(limit.Level).Length);
        }

        Assert.InRange(taken, 100_000 * 32 / 33, 100_000);
        Assert.InRange(most, 1, 500);
    }

    [Fact]
    public void Who_waits_in_a_long_queue_is_served_in_order_and_the_state_stays_small()
    {
        var limit = new Play(s_ten);
        for (int i = 0; i < 2_500; i++)
        {
            limit.Now += i < 100 ? 17 : 1;
            Assert.True(limit.Take(1 + (i % 3), 600_000));
        }

        Assert.Equal(limit.Granted.Select(one => one.At).Order(), limit.Granted.Select(one => one.At));
        Assert.InRange(RateLimitKind.Instance.Write(limit.Level).Length, 1, 1_000);
        limit.AssertNeverMoreThanTheLimit();
    }

    /// <summary>Each of them has their turn at another time.</summary>
    [Fact]
    public void The_state_stays_small_when_all_who_wait_ask_under_other_figures()
    {
        var limit = new Play(s_ten with { Limit = 1_000_000, Window = TimeSpan.FromMinutes(5) });
        Assert.True(limit.Take(1_000_000, 0));
        for (int i = 1; i < 2_000; i++)
        {
            limit.Options = limit.Options with { Window = TimeSpan.FromMilliseconds(300_000 + i) };
            Assert.True(limit.Take(1, 600_000));
        }

        Assert.InRange(RateLimitKind.Instance.Write(limit.Level).Length, 1, 2_000);
    }

    [Fact]
    public void What_had_come_back_does_not_count_again_when_a_burst_is_asked_for_or_no_more()
    {
        foreach (long? burst in new long?[] { null, 10 })
        {
            var limit = new Play(s_ten with { Burst = burst });
            Assert.True(limit.Take(10, 0));
            limit.Now += Window;
            limit.Options = s_ten with { Burst = burst is null ? 10 : null };
            Assert.True(limit.Take(10, 0));
        }
    }

    [Fact]
    public void Who_had_used_up_a_limit_can_take_at_once_what_it_was_raised_by()
    {
        foreach (long? burst in new long?[] { null, 10 })
        {
            var limit = new Play(s_ten with { Burst = burst });
            Assert.True(limit.Take(10, 0));
            Assert.False(limit.Take(1, 0));

            limit.Options = limit.Options with { Limit = 15, Burst = burst + 5 };
            Assert.True(limit.Take(5, 0));
            Assert.False(limit.Take(1, 0));

            // Whoever still asks under the old one does not make the new one full again.
            limit.Options = limit.Options with { Limit = 10, Burst = burst };
            Assert.False(limit.Take(1, 0));
            limit.Options = limit.Options with { Limit = 15, Burst = burst + 5 };
            Assert.False(limit.Take(1, 0));
        }
    }

    [Fact]
    public void What_is_given_back_can_be_taken_again_and_first_by_who_waits()
    {
        foreach (long? burst in new long?[] { null, 10 })
        {
            var limit = new Play(s_ten with { Burst = burst });
            Assert.True(limit.Take(10, 0));
            limit.GiveBack(4);
            Assert.True(limit.Take(4, 0));
            Assert.False(limit.Take(1, 0));

            Assert.True(limit.Take(2, 5_000));
            Assert.True(limit.Granted[^1].At > limit.Now);
            limit.GiveBack(2);
            Assert.Equal(limit.Now, limit.Granted[^1].At);
            Assert.False(limit.Take(1, 0));
        }
    }

    [Fact]
    public void More_than_was_taken_cannot_be_given_back()
    {
        foreach (long? burst in new long?[] { null, 10 })
        {
            var limit = new Play(s_ten with { Burst = burst });
            Assert.True(limit.Take(3, 0));
            limit.GiveBack(1_000_000_000);
            Assert.True(limit.Take(10, 0));
            Assert.False(limit.Take(1, 0));
        }
    }

    [Fact]
    public void Who_asks_with_a_burst_and_without_one_by_turns_has_no_more_than_either_allows()
    {
        var limit = new Play(s_ten);
        for (int i = 0; i < 100; i++)
        {
            limit.Options = s_ten with { Burst = i % 2 == 0 ? 10 : null };
            limit.Take(1, 0);
        }

        Assert.Equal(10, limit.Granted.Count);
    }

    [Fact]
    public void The_state_is_read_as_it_was_written()
    {
        foreach (
            TakeOptions options in (TakeOptions[])
                [s_ten, s_ten with { Burst = 5 }, new() { Limit = 10, Period = CalendarPeriod.Of("month", "Europe/Berlin") }]
        )
        {
            var limit = new Play(options) { Now = 1_800_000_000_000 };
            limit.Take(3, 0);
            limit.Now += 20;
            limit.Take(5, 600_000);
            limit.GiveBack(1);
            ReadOnlyMemory<byte> written = RateLimitKind.Instance.Write(limit.Level);

            RateLimitLevel? read = RateLimitKind.Instance.Read(written);

            Assert.Equal(
                (limit.Level!.GetType(), limit.Level.Remaining, limit.Level.ResetMs),
                (read!.GetType(), read.Remaining, read.ResetMs)
            );
            Assert.Equal(written.ToArray(), RateLimitKind.Instance.Write(read).ToArray());
        }
    }

    /// <summary>One limit, and what its callers had when.</summary>
    private sealed class Play(TakeOptions options)
    {
        private readonly List<(TakeOutcome Outcome, long Cost)> _taken = [];
        private readonly List<(long At, long Cost)> _before = [];
        private long _from;

        internal TakeOptions Options { get; set; } = options;

        internal long Now { get; set; }

        internal RateLimitLevel? Level { get; private set; }

        /// <summary>Since the last removal; whoever should have had it before is served then.</summary>
        internal List<(long At, long Cost)> Granted => [.. _taken.Select(one => (Math.Max(_from, one.Outcome.DueAtIn(Level!)), one.Cost))];

        internal bool Take(long cost, long waitMs)
        {
            TakeOptions taking = Options with { Cost = cost, Wait = TimeSpan.FromMilliseconds(waitMs) };
            Applied<RateLimitLevel?, TakeOutcome> applied = taking.ApplyTo(Level, Now);
            Level = applied.Content;
            if (applied.IsEffective)
            {
                _taken.Add((applied.Outcome, cost));
            }

            return applied.IsEffective;
        }

        /// <summary>One who waits leaves.</summary>
        internal void LeaveOne(Random random)
        {
            (TakeOutcome Outcome, long Cost)[] waiting = [.. _taken.Where(one => one.Outcome.DueAtIn(Level!) > Now)];
            if (waiting.Length > 0)
            {
                (TakeOutcome Outcome, long Cost) one = waiting[random.Next(waiting.Length)];
                _taken.Remove(one);
                Level = (Options with { Cost = one.Cost }).Undo(Level, one.Outcome) is { IsEffective: true } left ? left.Content : Level;
            }
        }

        /// <summary>One who had something has not used it.</summary>
        internal void GiveBackOne(Random random)
        {
            (TakeOutcome Outcome, long Cost)[] had =
            [
                .. _taken.Where(one =>
                    one.Outcome.DueAtIn(Level!) is var due && due <= Now && due > Now - Options.Window.TotalMilliseconds
                ),
            ];
            if (had.Length > 0)
            {
                (TakeOutcome Outcome, long Cost) one = had[random.Next(had.Length)];
                _taken.Remove(one);
                GiveBack(one.Cost);
            }
        }

        internal void GiveBack(long cost)
        {
            Settle();
            Level = Level!.Later(Now, Level.Figures).GivenBack(cost);
        }

        internal void Remove()
        {
            AssertNeverMoreThanTheLimit();
            RateLimitLevel? present = Level?.Later(Now, Level.Figures);
            _taken.RemoveAll(one => one.Outcome.DueAtIn(Level!) <= Now);
            _before.Clear();
            Level = present is { IsWaitedFor: true } ? present.GivenBack(long.MaxValue) : null;
            _from = Now;
        }

        internal void AssertNeverMoreThanTheLimit()
        {
            (long At, long Cost)[] all = [.. _before, .. Level is null ? [] : Granted];
            Array.Sort(all);
            long within = 0;
            for (int first = 0, last = 0; last < all.Length; last++)
            {
                within += all[last].Cost;
                for (; all[last].At - all[first].At >= Options.Window.TotalMilliseconds; first++)
                {
                    within -= all[first].Cost;
                }

                Assert.InRange(within, 0, Options.Limit);
            }
        }

        /// <summary>What was had stays had, however much sooner others have their turns from now on.</summary>
        private void Settle()
        {
            foreach ((TakeOutcome Outcome, long Cost) one in _taken.Where(one => one.Outcome.DueAtIn(Level!) <= Now).ToArray())
            {
                _before.Add((Math.Max(_from, one.Outcome.DueAtIn(Level!)), one.Cost));
                _taken.Remove(one);
            }
        }
    }
}
