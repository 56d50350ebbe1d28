using LockService.Recipes.Preview.RateLimits;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Store.Sweeping;
using LockService.Testing.Histories;
using Xunit;

namespace LockService.Recipes.Preview.Tests.RateLimits;

/// <summary>Waiting for rate limits, and faults of the instances, in virtual time.</summary>
public sealed class RateLimitTimeTests
{
    private static readonly TimeSpan s_window = TimeSpan.FromSeconds(2);

    /// <summary>Two tokens per two seconds.</summary>
    private static readonly TakeOptions s_two = new()
    {
        Limit = 2,
        Burst = 2,
        Window = s_window,
        Wait = TimeSpan.FromMinutes(1),
    };

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public Task Reset_serves_waiters_earlier_in_order_and_within_limit_plus_burst(int cost) =>
        Scenario.RunAsync(async site =>
        {
            RateLimitRecipe one = site.Start().RateLimits;
            RateLimitRecipe two = site.Start().RateLimits;
            TakeOptions options = s_two with { Cost = cost };
            await one.TakeAsync("a", s_two with { Cost = 2 }, null, default);
            var granted = new List<(TimeSpan At, string Who)>();
            var waiting = new List<Task>();
            for (int i = 0; i < 4; i++)
            {
                waiting.Add(TakeAsync(i % 2 == 0 ? one : two, $"old {i}"));
                await site.PassAsync(TimeSpan.FromMilliseconds(50));
            }

            TimeSpan removed = site.Now;
            Assert.True(await two.RemoveAsync("a", null, default));
            waiting.Add(TakeAsync(one, "new"));
            await Task.WhenAll(waiting);

            Assert.Equal(["old 0", "old 1", "old 2", "old 3", "new"], granted.Select(grant => grant.Who));
            Assert.InRange(granted[(2 / cost) - 1].At - removed, TimeSpan.Zero, TimeSpan.FromMilliseconds(100));
            Assert.All(granted, from =>
                Assert.InRange(granted.Count(grant => grant.At >= from.At && grant.At < from.At + s_window) * cost, 1, 4)
            );
            site.AssertTook(removed, s_window * ((5 * cost) - 2) / 2);

            async Task TakeAsync(RateLimitRecipe limits, string who)
            {
                Assert.True((await limits.TakeAsync("a", options, null, default)).IsAllowed);
                granted.Add((site.Now, who));
            }
        });

    [Fact]
    public Task Waiter_is_served_on_time_while_ZooKeeper_is_unavailable() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            RateLimitRecipe limits = site.Start(network: network).RateLimits;
            await limits.GetAsync("a", default);
            TimeSpan begin = site.Now;
            await limits.TakeAsync("a", s_two with { Cost = 2 }, null, default);
            Task<TakeResult> waits = limits.TakeAsync("a", s_two with { Cost = 2 }, null, default);
            await site.PassAsync(TimeSpan.FromMilliseconds(100));

            network.Refuse(TimeSpan.FromMinutes(1));
            network.Cut();

            Assert.True((await waits).IsAllowed);
            site.AssertTook(begin, s_window);
        });

    [Fact]
    public Task Retry_with_the_same_key_notices_a_reset_that_happened_while_disconnected() =>
        Scenario.RunAsync(async site =>
        {
            RateLimitRecipe limits = site.Start().RateLimits;
            await limits.TakeAsync("a", s_two with { Cost = 2 }, null, default);
            using var leaving = new CancellationTokenSource();
            Task<TakeResult> first = limits.TakeAsync("a", s_two with { Cost = 2 }, TestKeys.Request("k"), leaving.Token);
            await site.PassAsync(TimeSpan.FromMilliseconds(100));
            await leaving.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
            await limits.RemoveAsync("a", null, default);
            TimeSpan asked = site.Now;

            Assert.True((await limits.TakeAsync("a", s_two with { Cost = 2 }, TestKeys.Request("k"), default)).IsAllowed);

            site.AssertTook(asked, TimeSpan.Zero);
        });

    [Fact]
    public Task Reset_duration_returned_to_a_waiter_is_measured_from_the_end_of_its_wait() =>
        Scenario.RunAsync(async site =>
        {
            RateLimitRecipe limits = site.Start().RateLimits;
            TakeOptions options = new()
            {
                Limit = 1,
                Burst = 1,
                Window = TimeSpan.FromSeconds(1),
                Wait = TimeSpan.FromMinutes(1),
            };
            await limits.TakeAsync("a", options, null, default);

            TakeResult[] taken = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => limits.TakeAsync("a", options, null, default)));

            Assert.All(taken, result => Assert.InRange(result.Reset, TimeSpan.FromSeconds(0.9), TimeSpan.FromSeconds(1)));
            Assert.InRange((await limits.GetAsync("a", default))!.Reset, TimeSpan.FromSeconds(0.9), TimeSpan.FromSeconds(1));
        });

    /// <summary>
    /// The shared clock is written to ZooKeeper every 750 ms. The offset varies the length of the partition, so that the instance
    /// reconnects at different times between two of those writes.
    /// </summary>
    [Theory]
    [InlineData(0)]
    [InlineData(250)]
    [InlineData(500)]
    public Task Instance_that_returns_from_a_partition_grants_no_more_than_limit_plus_burst(int offsetMs) =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination[] instances = [site.Start(), site.Start(), site.Start(network: network)];
            await Task.WhenAll(instances.Select(instance => instance.RateLimits.GetAsync("a", default)));
            var options = new TakeOptions
            {
                Limit = 6,
                Burst = 3,
                Window = s_window,
            };
            network.Refuse(TimeSpan.FromMilliseconds(13_000 + offsetMs));
            network.Cut();
            await site.PassAsync(TimeSpan.FromSeconds(12));

            var grants = new List<RateLimitGrant>();
            while (site.Now < TimeSpan.FromSeconds(20))
            {
                TimeSpan asked = site.Now;
                if (instances[2].Status.Connected && (await instances[2].RateLimits.TakeAsync("a", options, null, default)).IsAllowed)
                {
                    grants.Add(new RateLimitGrant(asked, site.Now, 1));
                }

                await site.PassAsync(TimeSpan.FromMilliseconds(10));
            }

            Assert.InRange(grants.Count, 12, 30);
            Assert.Empty(
                RateLimitChecker.Check(grants, new RateLimitTerms(6, s_window, 3), drift: 0, TimeSpan.FromMilliseconds(10)).Violations
            );
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Shutdown_reports_an_unknown_outcome_to_a_waiter_whose_reservation_stays(bool hasKey) =>
        Scenario.RunAsync(async site =>
        {
            (Coordination going, Coordination staying) = (site.Start(), site.Start());
            var bucket = new TakeOptions
            {
                Limit = 1,
                Window = TimeSpan.FromSeconds(10),
                Burst = 1,
                Wait = TimeSpan.FromMinutes(1),
            };
            await going.RateLimits.TakeAsync("r", bucket, null, default);
            Task waiting = going.RateLimits.TakeAsync("r", bucket, hasKey ? TestKeys.Request("k") : null, default);
            await site.PassAsync(TimeSpan.FromSeconds(1));

            // A token bucket can only cancel its last reservation.
            Task behind = staying.RateLimits.TakeAsync("r", bucket, null, default);
            await site.PassAsync(TimeSpan.FromSeconds(3));
            going.Drain();

            await Assert.ThrowsAsync<OutcomeUnknownException>(() => waiting);
            await behind;
        });

    [Fact]
    public Task Sweep_keeps_an_hourly_count_after_a_take_with_a_shorter_window() =>
        Scenario.RunAsync(async site =>
        {
            Coordination instance = site.Start();
            var hourly = new TakeOptions { Limit = 3, Window = TimeSpan.FromHours(1) };
            await instance.RateLimits.TakeAsync("a", hourly with { Cost = 3 }, null, default);
            await site.PassAsync(TimeSpan.FromSeconds(1.2));
            Assert.True(
                (await instance.RateLimits.TakeAsync("a", new() { Limit = 10, Window = TimeSpan.FromSeconds(1) }, null, default)).IsAllowed
            );

            await site.PassAsync(TimeSpan.FromSeconds(5));
            await instance.Get<Sweeps>().RunAsync(default);

            Assert.False((await instance.RateLimits.TakeAsync("a", hourly, null, default)).IsAllowed);
        });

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
            RateLimit? level = null;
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
                Decision<RateLimit?, TakeOutcome> applied = taking.ApplyTo(level, now);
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
}
