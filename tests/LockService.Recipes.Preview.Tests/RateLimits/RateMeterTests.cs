using LockService.Recipes.Preview.RateLimits;
using LockService.Store.Documents;
using Xunit;

namespace LockService.Recipes.Preview.Tests.RateLimits;

/// <summary>
/// Tests the algorithms behind <see cref="RateMeter"/>, <see cref="SlidingWindow"/> and <see cref="TokenBucket"/>, as pure functions.
/// </summary>
/// <remarks>Times are in milliseconds.</remarks>
public sealed class RateMeterTests
{
    private const long Window = 1_000;

    private static readonly TakeOptions s_ten = new() { Limit = 10, Window = TimeSpan.FromMilliseconds(Window) };

    /// <summary>Random takes, waits, cancellations, refunds and resets.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    public void Sliding_window_never_exceeds_the_limit_wherever_the_window_starts(int seed)
    {
        var random = new Random(seed);
        for (int round = 0; round < 60; round++)
        {
            var options = new TakeOptions
            {
                Limit = random.Next(1, round % 2 == 0 ? 10 : 200),
                Window = TimeSpan.FromMilliseconds(random.Next(100, 3_000)),
            };
            int pause = random.Next(2, 200);
            var limit = new Driver(options);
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
    public void Whole_limit_is_available_at_once_and_again_after_exactly_one_window()
    {
        var limit = new Driver(s_ten);
        Assert.Equal((true, 0, Window), (limit.Take(10, 0), limit.Meter.Remaining, limit.Meter.ResetMs));

        limit.Now = Window - 1;
        Assert.False(limit.Take(1, 0));
        limit.Now = Window;
        Assert.True(limit.Take(10, 0));
    }

    [Fact]
    public void Saturated_sliding_window_grants_about_97_percent_of_its_limit_or_more_and_its_state_stays_small()
    {
        var limit = new Driver(s_ten with { Limit = 1_000 });
        int taken = 0;
        int most = 0;
        for (; limit.Now < 100 * Window; limit.Now++)
        {
            for (int i = 0; i < 3 && limit.Take(1, 0); i++)
            {
                taken++;
            }

            most = Math.Max(most, RateLimitFormat.Instance.Write(limit.State).Length);
        }

        Assert.InRange(taken, 100_000 * 32 / 33, 100_000);
        Assert.InRange(most, 1, 500);
    }

    [Fact]
    public void Many_waiters_are_served_in_order_and_the_state_stays_small()
    {
        var limit = new Driver(s_ten);
        for (int i = 0; i < 2_500; i++)
        {
            limit.Now += i < 100 ? 17 : 1;
            Assert.True(limit.Take(1 + (i % 3), 600_000));
        }

        Assert.Equal(limit.Granted.Select(take => take.At).Order(), limit.Granted.Select(take => take.At));
        Assert.InRange(RateLimitFormat.Instance.Write(limit.State).Length, 1, 1_000);
        limit.AssertNeverMoreThanTheLimit();
    }

    /// <summary>
    /// A sliding window stores a log with the times of taken and reserved tokens. Here every waiter's token is due at a different time,
    /// which is the worst case for the size of that log.
    /// </summary>
    [Fact]
    public void State_stays_small_when_every_waiter_uses_a_different_window()
    {
        var limit = new Driver(s_ten with { Limit = 1_000_000, Window = TimeSpan.FromMinutes(5) });
        Assert.True(limit.Take(1_000_000, 0));
        for (int i = 1; i < 2_000; i++)
        {
            limit.Options = limit.Options with { Window = TimeSpan.FromMilliseconds(300_000 + i) };
            Assert.True(limit.Take(1, 600_000));
        }

        Assert.InRange(RateLimitFormat.Instance.Write(limit.State).Length, 1, 2_000 * StoredRateLimit.MaxMeters);
    }

    [Fact]
    public void Expired_tokens_do_not_count_again_after_switching_algorithms()
    {
        foreach (long? burst in new long?[] { null, 10 })
        {
            var limit = new Driver(s_ten with { Burst = burst });
            Assert.True(limit.Take(10, 0));
            limit.Now += Window;
            limit.Options = s_ten with { Burst = burst is null ? 10 : null };
            Assert.True(limit.Take(10, 0));
        }
    }

    [Fact]
    public void Raising_an_exhausted_limit_makes_the_difference_available_at_once()
    {
        foreach (long? burst in new long?[] { null, 10 })
        {
            var limit = new Driver(s_ten with { Burst = burst });
            Assert.True(limit.Take(10, 0));
            Assert.False(limit.Take(1, 0));

            limit.Options = limit.Options with { Limit = 15, Burst = burst + 5 };
            Assert.True(limit.Take(5, 0));
            Assert.False(limit.Take(1, 0));

            // Switching back to the old limit of 10 and then to 15 again must not make another five tokens available.
            limit.Options = limit.Options with { Limit = 10, Burst = burst };
            Assert.False(limit.Take(1, 0));
            limit.Options = limit.Options with { Limit = 15, Burst = burst + 5 };
            Assert.False(limit.Take(1, 0));
        }
    }

    [Fact]
    public void Refunded_tokens_are_available_again_and_go_to_waiters_first()
    {
        foreach (long? burst in new long?[] { null, 10 })
        {
            var limit = new Driver(s_ten with { Burst = burst });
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
    public void Refund_of_more_tokens_than_were_taken_does_not_raise_the_limit()
    {
        foreach (long? burst in new long?[] { null, 10 })
        {
            var limit = new Driver(s_ten with { Burst = burst });
            Assert.True(limit.Take(3, 0));
            limit.GiveBack(1_000_000_000);
            Assert.True(limit.Take(10, 0));
            Assert.False(limit.Take(1, 0));
        }
    }

    [Fact]
    public void Alternating_between_algorithms_grants_no_more_than_either_allows()
    {
        var limit = new Driver(s_ten);
        for (int i = 0; i < 100; i++)
        {
            limit.Options = s_ten with { Burst = i % 2 == 0 ? 10 : null };
            limit.Take(1, 0);
        }

        Assert.Equal(10, limit.Granted.Count);
    }

    [Fact]
    public void Exhausted_limit_stays_exhausted_after_takes_with_a_different_window_or_burst()
    {
        var hourly = new TakeOptions { Limit = 3, Window = TimeSpan.FromHours(1) };
        TakeOptions[] slow = [hourly, hourly with { Burst = 3 }];
        TakeOptions[] other = [s_ten, s_ten with { Burst = 3 }, hourly with { Burst = 100 }];
        foreach ((TakeOptions first, TakeOptions second) in slow.SelectMany(first => other.Select(second => (first, second))))
        {
            var limit = new Driver(first) { Now = 1_800_000_000_000 };
            Assert.True(limit.Take(3, 0));
            limit.Options = second;
            for (int i = 0; i < 3; i++)
            {
                limit.Now += 1_200;
                Assert.True(limit.Take(1, 0), $"{second} after {first}");
            }

            limit.Now += 1_200;
            limit.Options = first;
            Assert.False(limit.Take(1, 0), $"{first} after {second}");
        }
    }

    [Fact]
    public void Many_different_short_windows_do_not_evict_an_hourly_count()
    {
        var hourly = new TakeOptions { Limit = 3, Window = TimeSpan.FromHours(1) };
        var limit = new Driver(hourly);
        Assert.True(limit.Take(3, 0));
        for (int i = 0; i < 20; i++)
        {
            limit.Now += 200;
            limit.Options = new TakeOptions { Limit = 100, Window = TimeSpan.FromMilliseconds(5_000 + i) };
            Assert.True(limit.Take(1, 0));
        }

        limit.Now += 60_000;
        limit.Options = hourly;
        Assert.False(limit.Take(1, 0));
        limit.Options = hourly with { Window = TimeSpan.FromMinutes(59) };
        Assert.False(limit.Take(1, 0));
    }

    [Fact]
    public void Meter_of_an_abandoned_policy_is_dropped_despite_continuing_traffic()
    {
        var limit = new Driver(s_ten with { Window = TimeSpan.FromSeconds(10) });
        Assert.True(limit.Take(1, 0));
        limit.Options = s_ten;

        for (; limit.Now <= 10_000; limit.Now += 500)
        {
            Assert.True(limit.Take(1, 0));
        }

        Assert.Single(limit.State!.Meters);
    }

    [Fact]
    public void State_survives_serialization()
    {
        foreach (TakeOptions options in (TakeOptions[])[s_ten, s_ten with { Burst = 5 }])
        {
            var limit = new Driver(options) { Now = 1_800_000_000_000 };
            limit.Take(3, 0);
            limit.Now += 20;
            limit.Take(5, 600_000);
            limit.GiveBack(1);
            ReadOnlyMemory<byte> written = RateLimitFormat.Instance.Write(limit.State);

            StoredRateLimit read = RateLimitFormat.Instance.Read(written)!;

            Assert.Equal(
                (limit.Meter.GetType(), limit.Meter.Remaining, limit.Meter.ResetMs),
                (read.Meters[0].GetType(), read.Meters[0].Remaining, read.Meters[0].ResetMs)
            );
            Assert.Equal(written.ToArray(), RateLimitFormat.Instance.Write(read).ToArray());
        }
    }

    /// <summary>Waiters have random costs, and the limit is reset once in each round.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Any_window_after_a_reset_grants_at_most_limit_plus_burst(int seed)
    {
        var random = new Random(seed);
        for (int round = 0; round < 500; round++)
        {
            int most = random.Next(1, 10);
            int unit = random.Next(1, 4);
            var options = new TakeOptions
            {
                Limit = random.Next(1, 20),
                Burst = unit * random.Next(most, 30),
                Window = TimeSpan.FromMilliseconds(random.Next(1_000, 5_000)),
                Wait = TimeSpan.FromMinutes(10),
            };
            long now = 0;
            StoredRateLimit? level = null;
            var taken = new List<(TakeOutcome Outcome, long Cost)>();
            long removed = 0;
            for (int i = 0; i < 40; i++)
            {
                now += random.Next(300);
                if (i == 20 && level!.Reset(now) is { } reset)
                {
                    taken.RemoveAll(take => take.Outcome.DueAt <= now);
                    (level, removed) = (reset, now);
                }

                TakeOptions taking = options with { Cost = unit * random.Next(1, most + 1) };
                Decision<StoredRateLimit?, TakeOutcome> applied = taking.ApplyTo(level, now);
                if (applied.IsEffective)
                {
                    level = applied.Content;
                    taken.Add((applied.Outcome, taking.Cost));
                }
            }

            // A reset makes the waiters' tokens due earlier, possibly at a time in the past. No waiter can be served before the reset
            // happened, so use the time of the reset (removed) as the earliest grant time.
            (long At, long Cost)[] granted =
            [
                .. taken.Select(take => (Math.Max(take.Outcome.DueAtIn(level!.Meters[0]), removed), take.Cost)),
            ];
            foreach (long from in granted.Select(grant => grant.At))
            {
                long within = granted
                    .Where(grant => grant.At >= from && grant.At < from + options.Window.TotalMilliseconds - 2)
                    .Sum(grant => grant.Cost);
                Assert.InRange(within, 0, options.Limit + options.Burst!.Value);
            }
        }
    }

    /// <summary>Drives one limit and records when its tokens were granted.</summary>
    private sealed class Driver(TakeOptions options)
    {
        private readonly List<(TakeOutcome Outcome, long Cost)> _taken = [];
        private readonly List<(long At, long Cost)> _before = [];
        private long _from;

        internal TakeOptions Options { get; set; } = options;

        internal long Now { get; set; }

        internal StoredRateLimit? State { get; private set; }

        internal RateMeter Meter => State!.Meters[0];

        /// <summary>
        /// The grants since the last reset. If a reset moved a due time into the past, the grant is dated at the time of the reset.
        /// </summary>
        internal List<(long At, long Cost)> Granted =>
            [.. _taken.Select(take => (Math.Max(_from, take.Outcome.DueAtIn(Meter)), take.Cost))];

        internal bool Take(long cost, long waitMs)
        {
            TakeOptions taking = Options with { Cost = cost, Wait = TimeSpan.FromMilliseconds(waitMs) };
            Decision<StoredRateLimit?, TakeOutcome> applied = taking.ApplyTo(State, Now);
            State = applied.Content;
            if (applied.IsEffective)
            {
                _taken.Add((applied.Outcome, cost));
            }

            return applied.IsEffective;
        }

        /// <summary>Cancels a random reservation.</summary>
        internal void LeaveOne(Random random)
        {
            (TakeOutcome Outcome, long Cost)[] waiting = [.. _taken.Where(take => take.Outcome.DueAtIn(Meter) > Now)];
            if (waiting.Length > 0)
            {
                (TakeOutcome Outcome, long Cost) one = waiting[random.Next(waiting.Length)];
                _taken.Remove(one);
                State = (Options with { Cost = one.Cost }).Undo(State, one.Outcome) is { IsEffective: true } left ? left.Content : State;
            }
        }

        /// <summary>Refunds a random grant that still counts.</summary>
        internal void GiveBackOne(Random random)
        {
            (TakeOutcome Outcome, long Cost)[] had =
            [
                .. _taken.Where(take =>
                    take.Outcome.DueAtIn(Meter) is var due && due <= Now && due > Now - Options.Window.TotalMilliseconds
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
            State = State!.Refund(cost, Now);
        }

        internal void Remove()
        {
            AssertNeverMoreThanTheLimit();
            _taken.RemoveAll(take => take.Outcome.DueAtIn(Meter) <= Now);
            _before.Clear();
            State = State?.Reset(Now);
            _from = Now;
        }

        internal void AssertNeverMoreThanTheLimit()
        {
            (long At, long Cost)[] all = [.. _before, .. State is null ? [] : Granted];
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

        /// <summary>
        /// A refund makes waiting reservations due earlier, and <c>DueAtIn</c> would apply that shift to past grants too. So before a
        /// refund, this method moves the past grants to <see cref="_before"/>, where their times stay fixed.
        /// </summary>
        private void Settle()
        {
            foreach ((TakeOutcome Outcome, long Cost) one in _taken.Where(take => take.Outcome.DueAtIn(Meter) <= Now).ToArray())
            {
                _before.Add((Math.Max(_from, one.Outcome.DueAtIn(Meter)), one.Cost));
                _taken.Remove(one);
            }
        }
    }
}
