using LockService.Recipes.Engine;
using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>Rate limits for which callers wait: in virtual time.</summary>
public sealed class RateLimitTimeTests
{
    private static readonly TimeSpan s_window = TimeSpan.FromSeconds(2);

    /// <summary>Two come each two seconds.</summary>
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
    public Task After_a_removal_those_who_wait_are_served_sooner_and_never_more_than_the_limit_and_the_burst(int cost) =>
        Scenario.PlayAsync(async site =>
        {
            RateLimits one = site.Start().RateLimits;
            RateLimits two = site.Start().RateLimits;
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

            async Task TakeAsync(RateLimits limits, string who)
            {
                Assert.True((await limits.TakeAsync("a", options, null, default)).IsAllowed);
                granted.Add((site.Now, who));
            }
        });

    [Fact]
    public Task Whoever_waits_has_his_turn_in_time_although_ZooKeeper_is_away() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            RateLimits limits = site.Start(network: network).RateLimits;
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
    public Task A_repeated_request_that_waits_hears_of_a_removal_between_the_two() =>
        Scenario.PlayAsync(async site =>
        {
            RateLimits limits = site.Start().RateLimits;
            await limits.TakeAsync("a", s_two with { Cost = 2 }, null, default);
            using var leaving = new CancellationTokenSource();
            Task<TakeResult> first = limits.TakeAsync("a", s_two with { Cost = 2 }, IdempotentRequestsTests.Request("k"), leaving.Token);
            await site.PassAsync(TimeSpan.FromMilliseconds(100));
            await leaving.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
            await limits.RemoveAsync("a", null, default);
            TimeSpan asked = site.Now;

            Assert.True((await limits.TakeAsync("a", s_two with { Cost = 2 }, IdempotentRequestsTests.Request("k"), default)).IsAllowed);

            site.AssertTook(asked, TimeSpan.Zero);
        });

    [Fact]
    public Task Whoever_has_waited_is_told_how_long_it_takes_from_now_on_until_the_limit_is_full() =>
        Scenario.PlayAsync(async site =>
        {
            RateLimits limits = site.Start().RateLimits;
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

    /// <summary>Callers with random costs wait, and the limit is refilled now and then: from each refill on the promise holds anew.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void From_a_removal_on_any_window_has_at_most_the_limit_and_the_burst(int seed)
    {
        var random = new Random(seed);
        for (int round = 0; round < 2_000; round++)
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
            RateLimitLevel? level = null;
            var taken = new List<(TakeOutcome Outcome, long Cost)>();
            long removed = 0;
            for (int i = 0; i < 40; i++)
            {
                now += random.Next(300);
                if (i == 20 && level!.Later(now, level.Figures) is { IsWaitedFor: true } present)
                {
                    taken.RemoveAll(one => one.Outcome.DueAt <= now);
                    (level, removed) = (present.GivenBack(long.MaxValue), now);
                }

                TakeOptions taking = options with { Cost = unit * random.Next(1, most + 1) };
                Applied<RateLimitLevel?, TakeOutcome> applied = taking.ApplyTo(level, now);
                if (applied.IsEffective)
                {
                    level = applied.Content;
                    taken.Add((applied.Outcome, taking.Cost));
                }
            }

            // Whose turn would have been before the removal has it then.
            (long At, long Cost)[] granted = [.. taken.Select(one => (Math.Max(one.Outcome.DueAtIn(level!), removed), one.Cost))];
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
