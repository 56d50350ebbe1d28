using LockService.Recipes.Leases;
using LockService.Recipes.Locks;
using LockService.Recipes.Preview.Transactions;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Instances;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Leases;

/// <summary>Minimum hold times, which keep a lock unavailable for a while after its grant even if it is released.</summary>
public sealed class MinHoldTests
{
    /// <summary>The tolerance, which covers the lag of the shared clock after faults and the time of a restart.</summary>
    private static readonly TimeSpan s_apart = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_rest = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan s_hold = TimeSpan.FromMinutes(5);
    private static readonly AcquireOptions s_try = new() { Owner = "late" };
    private static readonly AcquireOptions s_wait = s_try with { Wait = TimeSpan.FromMinutes(10) };
    private static readonly AcquireOptions s_once = new()
    {
        Owner = "first",
        MinHold = s_hold,
        Ttl = TimeSpan.FromHours(1),
    };

    [Fact]
    public Task Released_lock_stays_unavailable_until_the_minimum_hold_ends_and_then_goes_to_the_waiter() =>
        Scenario.RunAsync(async site =>
        {
            LockRecipe locks = site.Start().Locks;
            LockRecipe other = site.Start().Locks;
            TimeSpan begin = site.Now;
            LockGrant first = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_once, default));
            await site.PassAsync(s_hold - s_rest);
            Assert.True(await other.ReleaseAsync("report", first.LeaseId));

            var refused = Assert.IsType<AcquireResult.Held>(await other.AcquireAsync("report", s_try, default));
            LockState state = await locks.GetAsync("report", default);
            LockGrant next = await TestInstances.GrantedAsync(other.AcquireAsync("report", s_wait, default));

            Assert.Empty(refused.State.Holders);
            Assert.Empty(state.Holders);
            Assert.Equal("first", state.LastOwner);
            Assert.InRange(state.Closed!.Value, s_rest - s_apart, s_rest + s_apart);
            Assert.InRange(site.Now - begin, s_hold, s_hold + s_apart);
            Assert.True(next.FencingToken > first.FencingToken);
        });

    [Fact]
    public Task Minimum_hold_is_not_restarted_when_all_instances_restart() =>
        Scenario.RunAsync(async site =>
        {
            Coordination before = site.Start();
            TimeSpan begin = site.Now;
            LockGrant first = await TestInstances.GrantedAsync(before.Locks.AcquireAsync("report", s_once, default));
            await before.Locks.ReleaseAsync("report", first.LeaseId);
            await site.PassAsync(s_hold - s_rest);
            await before.DisposeAsync();

            LockRecipe after = site.Start().Locks;
            await TestInstances.GrantedAsync(after.AcquireAsync("report", s_wait, default));

            Assert.InRange(site.Now - begin, s_hold, s_hold + s_apart);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Minimum_hold_ends_on_time_despite_repeated_crashes(bool isAskedFor) =>
        Scenario.RunAsync(async site =>
        {
            const int Crashes = 9;
            VirtualNetwork network = site.NewNetwork();
            Coordination instance = site.Start(network: network);
            TimeSpan begin = site.Now;
            await instance.Locks.ReleaseAsync(
                "report",
                (await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_once, default))).LeaseId
            );
            for (int i = 0; i < Crashes; i++)
            {
                await site.PassAsync(TimeSpan.FromSeconds(30));
                Crash(network);
                // Stop its retries, which cost CPU time. Nothing of the shutdown reaches ZooKeeper.
                _ = instance.DisposeAsync().AsTask();
                network = site.NewNetwork();
                instance = site.Start(network: network);
                if (isAskedFor)
                {
                    // This request arrives before the new instance has synchronized its shared clock.
                    Assert.IsType<AcquireResult.Held>(await instance.Locks.AcquireAsync("report", s_try, default));
                }
            }

            Assert.IsType<AcquireResult.Granted>(await instance.Locks.AcquireAsync("report", s_wait, default));

            Assert.InRange(site.Now - begin, s_hold, s_hold + (Crashes * SharedClock.MaxLead));
        });

    [Fact]
    public Task Minimum_hold_keeps_running_during_an_outage() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            LockRecipe locks = site.Start(network: network).Locks;
            TimeSpan begin = site.Now;
            LockGrant first = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_once, default));
            await locks.ReleaseAsync("report", first.LeaseId);
            await site.PassAsync(s_hold / 2);

            network.Refuse(TimeSpan.FromMinutes(1));
            network.Cut();
            await site.PassAsync((s_hold / 2) - s_rest);
            await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_wait, default));

            Assert.InRange(site.Now - begin, s_hold, s_hold + s_apart);
        });

    [Fact]
    public Task Minimum_hold_keeps_running_during_an_outage_of_the_instance_that_took_over() =>
        Scenario.RunAsync(async site =>
        {
            (VirtualNetwork crashing, VirtualNetwork network) = (site.NewNetwork(), site.NewNetwork());
            LockRecipe before = site.Start(network: crashing).Locks;
            TimeSpan begin = site.Now;
            await before.ReleaseAsync("report", (await TestInstances.GrantedAsync(before.AcquireAsync("report", s_once, default))).LeaseId);
            await site.PassAsync(TimeSpan.FromSeconds(110));
            Crash(crashing);
            LockRecipe after = site.Start(network: network).Locks;
            await site.PassAsync(TimeSpan.FromMinutes(1));

            network.Refuse(TimeSpan.FromSeconds(100));
            network.Cut();
            await site.PassAsync(TimeSpan.FromSeconds(110));
            Assert.IsType<AcquireResult.Granted>(await after.AcquireAsync("report", s_wait, default));

            Assert.InRange(site.Now - begin, s_hold, s_hold + s_apart);
        });

    [Theory]
    [InlineData("looks")]
    [InlineData("releases")]
    public Task Minimum_hold_ends_on_time_when_first_seen_by_an_instance_with_an_unsynchronized_clock(string meets) =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork crashing = site.NewNetwork();
            LockRecipe before = site.Start(network: crashing).Locks;
            await site.PassAsync(TimeSpan.FromSeconds(1));
            await TestInstances.GrantedAsync(before.AcquireAsync("starts-the-clock", s_once, default));
            await site.PassAsync(TimeSpan.FromSeconds(1));
            TimeSpan begin = site.Now;
            LockGrant first = await TestInstances.GrantedAsync(before.AcquireAsync("report", s_once, default));
            Assert.True(meets == "releases" || await before.ReleaseAsync("report", first.LeaseId));
            await site.PassAsync(s_hold - s_rest);
            Crash(crashing);

            await using Coordination after = site.StartWithoutUpkeep();
            Assert.True(meets != "releases" || await after.Locks.ReleaseAsync("report", first.LeaseId));
            Assert.NotNull((await after.Locks.GetAsync("report", default)).Closed);
            after.Get<SharedClock>().Start(() => true);
            await TestInstances.GrantedAsync(after.Locks.AcquireAsync("report", s_wait, default));

            Assert.InRange(site.Now - begin, s_hold, s_hold + s_apart);
        });

    [Fact]
    public Task Minimum_hold_applies_to_a_grant_written_by_another_instance() =>
        Scenario.RunAsync(async site =>
        {
            LockRecipe releasing = site.Start().Locks;
            LockRecipe waiting = site.Start().Locks;
            LockGrant held = await TestInstances.GrantedAsync(releasing.AcquireAsync("report", s_try, default));
            Task<AcquireResult> second = waiting.AcquireAsync("report", s_once with { Wait = TimeSpan.FromMinutes(10) }, default);
            await site.PassAsync(TimeSpan.FromSeconds(5));
            TimeSpan begin = site.Now;
            await releasing.ReleaseAsync("report", held.LeaseId);
            await waiting.ReleaseAsync("report", (await TestInstances.GrantedAsync(second)).LeaseId);

            await site.PassAsync(s_hold - s_rest);
            await TestInstances.GrantedAsync(releasing.AcquireAsync("report", s_wait, default));

            Assert.InRange(site.Now - begin, s_hold, s_hold + s_apart);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Minimum_hold_starts_at_the_grant_even_if_the_granting_instance_was_partitioned(bool allCrash) =>
        Scenario.RunAsync(async site =>
        {
            (VirtualNetwork network, VirtualNetwork other) = (site.NewNetwork(), site.NewNetwork());
            LockRecipe releasing = site.Start(network: network).Locks;
            LockRecipe waiting = site.Start(network: other).Locks;
            LockGrant held = await TestInstances.GrantedAsync(
                releasing.AcquireAsync("report", s_try with { Ttl = TimeSpan.FromHours(1) }, default)
            );
            Task<AcquireResult> second = waiting.AcquireAsync("report", s_once with { Wait = TimeSpan.FromMinutes(10) }, default);
            await site.PassAsync(TimeSpan.FromSeconds(5));
            network.Refuse(s_hold - s_rest);
            network.Cut();
            while (!second.IsCompleted)
            {
                try
                {
                    await releasing.ReleaseAsync("report", held.LeaseId);
                    await second;
                }
                catch (CoordinationException)
                {
                    // The instance is still partitioned.
                }
            }

            TimeSpan begin = site.Now;
            await waiting.ReleaseAsync("report", (await TestInstances.GrantedAsync(second)).LeaseId);
            await site.PassAsync(s_hold - s_rest);
            if (allCrash)
            {
                Crash(network);
                Crash(other);
                waiting = site.Start().Locks;
            }

            await TestInstances.GrantedAsync(waiting.AcquireAsync("report", s_wait, default));

            Assert.InRange(site.Now - begin, s_hold - TimeSpan.FromSeconds(1), s_hold + s_apart);
        });

    [Theory]
    [InlineData("reopened")]
    [InlineData("force-released")]
    [InlineData("force-released later")]
    [InlineData("expired")]
    [InlineData("held for longer")]
    public Task Lock_is_free_at_once_if_reopened_force_released_expired_or_held_beyond_its_minimum_hold(string how) =>
        Scenario.RunAsync(async site =>
        {
            LockRecipe locks = site.Start().Locks;
            AcquireOptions options = how == "expired" ? s_once with { Ttl = TimeSpan.FromSeconds(1) } : s_once;
            LockGrant first = await TestInstances.GrantedAsync(locks.AcquireAsync("report", options, default));
            switch (how)
            {
                case "reopened":
                    Assert.True(await locks.ReleaseAsync("report", first.LeaseId, reopens: true));
                    break;
                case "force-released":
                    await locks.ForceReleaseAsync("report", new ForceReleaseOptions { Caller = "admin" });
                    break;
                case "force-released later":
                    await locks.ReleaseAsync("report", first.LeaseId);
                    Assert.IsType<AcquireResult.Held>(await locks.AcquireAsync("report", s_try, default));
                    await locks.ForceReleaseAsync("report", new ForceReleaseOptions { Caller = "admin" });
                    break;
                case "expired":
                    await site.PassAsync(TimeSpan.FromSeconds(1.2));
                    break;
                default:
                    await site.PassAsync(s_hold + s_apart);
                    await locks.ReleaseAsync("report", first.LeaseId);
                    break;
            }

            await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
        });

    [Fact]
    public Task Minimum_hold_applies_to_releases_in_transactions_and_batches() =>
        Scenario.RunAsync(async site =>
        {
            Coordination service = site.Start();
            LockGrant[] held = await Task.WhenAll(
                ((string[])["a", "b", "c"]).Select(name => TestInstances.GrantedAsync(service.Locks.AcquireAsync(name, s_once, default)))
            );

            Assert.IsType<TransactionAnswer.Done>(
                await service.Transactions.RunAsync([], [new TransactionOperation.Release(held[0].LeaseId)], [], null, default)
            );
            Assert.Empty((await service.Leases.ReleaseAsync([held[1].LeaseId])).Lost);
            Assert.True(await service.Locks.ReleaseAsync("c", held[2].LeaseId));

            foreach (LockGrant one in held)
            {
                Assert.IsType<AcquireResult.Held>(await service.Locks.AcquireAsync(one.Name, s_try, default));
            }
        });

    [Theory]
    [InlineData(nameof(VirtualNetwork.DropNextReply))]
    [InlineData(nameof(VirtualNetwork.CutBeforeForwarding))]
    [InlineData(nameof(VirtualNetwork.ResetInMidReply))]
    public Task Release_with_a_lost_reply_starts_the_minimum_hold_once(string fault) =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            LockRecipe locks = site.Start(network: network).Locks;
            TimeSpan begin = site.Now;
            LockGrant first = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_once, default));
            network.Strike(fault, RequestKind.Multi);

            Assert.True(await locks.ReleaseAsync("report", first.LeaseId));

            Assert.False(network.IsFaultWaiting);
            Assert.True(Assert.Single((await site.Observer.QueueAsync("report")).Holders).IsDelay);
            await site.PassAsync(s_hold - s_rest);
            await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_wait, default));
            Assert.InRange(site.Now - begin, s_hold, s_hold + s_apart);
        });

    [Fact]
    public Task Lock_without_a_minimum_hold_does_not_start_the_shared_clock() =>
        Scenario.RunAsync(async site =>
        {
            LockRecipe locks = site.Start().Locks;

            await locks.ReleaseAsync("report", (await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default))).LeaseId);

            Assert.Null(await site.Observer.ExistsAsync("/lockservice/clock"));
        });

    /// <summary>Simulates a crash by cutting the instance off permanently.</summary>
    private static void Crash(VirtualNetwork network)
    {
        network.Refuse(TimeSpan.FromDays(1));
        network.Cut();
    }
}
