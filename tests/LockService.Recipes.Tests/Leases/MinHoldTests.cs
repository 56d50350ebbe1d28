using LockService.Recipes.Store;
using LockService.Simulation.Scenarios;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>Locks that nobody else gets for a while, although their holder has released them: what they protect is to be done once.</summary>
public sealed class MinHoldTests
{
    /// <summary>By how much the times of two instances may differ after faults, and what a restart takes.</summary>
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
    public Task A_released_lock_is_closed_until_its_minimum_hold_is_over_since_the_grant_and_opens_to_who_waits() =>
        Scenario.PlayAsync(async site =>
        {
            Locks locks = site.Start().Locks;
            Locks other = site.Start().Locks;
            TimeSpan begin = site.Now;
            LockGrant first = await Instances.GrantedAsync(locks.AcquireAsync("report", s_once, default));
            await site.PassAsync(s_hold - s_rest);
            Assert.True(await other.ReleaseAsync("report", first.LeaseId));

            var refused = Assert.IsType<AcquireResult.Held>(await other.AcquireAsync("report", s_try, default));
            LockState state = await locks.GetAsync("report", default);
            LockGrant next = await Instances.GrantedAsync(other.AcquireAsync("report", s_wait, default));

            Assert.Empty(refused.States[0].Holders);
            Assert.Empty(state.Holders);
            Assert.Equal("first", state.LastOwner);
            Assert.InRange(state.Closed!.Value, s_rest - s_apart, s_rest + s_apart);
            Assert.InRange(site.Now - begin, s_hold, s_hold + s_apart);
            Assert.True(next.FencingToken > first.FencingToken);
        });

    [Fact]
    public Task It_goes_on_while_all_instances_restart_and_begins_no_new() =>
        Scenario.PlayAsync(async site =>
        {
            Coordination before = site.Start();
            TimeSpan begin = site.Now;
            LockGrant first = await Instances.GrantedAsync(before.Locks.AcquireAsync("report", s_once, default));
            await before.Locks.ReleaseAsync("report", first.LeaseId);
            await site.PassAsync(s_hold - s_rest);
            await before.DisposeAsync();

            Locks after = site.Start().Locks;
            await Instances.GrantedAsync(after.AcquireAsync("report", s_wait, default));

            Assert.InRange(site.Now - begin, s_hold, s_hold + s_apart);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task It_goes_on_while_one_instance_after_the_other_crashes(bool isAskedFor) =>
        Scenario.PlayAsync(async site =>
        {
            const int Crashes = 9;
            VirtualNetwork network = site.NewNetwork();
            Locks locks = site.Start(network: network).Locks;
            TimeSpan begin = site.Now;
            await locks.ReleaseAsync("report", (await Instances.GrantedAsync(locks.AcquireAsync("report", s_once, default))).LeaseId);
            for (int i = 0; i < Crashes; i++)
            {
                await site.PassAsync(TimeSpan.FromSeconds(30));
                Crash(network);
                network = site.NewNetwork();
                locks = site.Start(network: network).Locks;
                if (isAskedFor)
                {
                    // Before the new instance knows the shared time.
                    Assert.IsType<AcquireResult.Held>(await locks.AcquireAsync("report", s_try, default));
                }
            }

            Assert.IsType<AcquireResult.Granted>(await locks.AcquireAsync("report", s_wait, default));

            Assert.InRange(site.Now - begin, s_hold, s_hold + (Crashes * SharedClock.MostApart));
        });

    [Fact]
    public Task It_goes_on_while_ZooKeeper_is_away() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Locks locks = site.Start(network: network).Locks;
            TimeSpan begin = site.Now;
            LockGrant first = await Instances.GrantedAsync(locks.AcquireAsync("report", s_once, default));
            await locks.ReleaseAsync("report", first.LeaseId);
            await site.PassAsync(s_hold / 2);

            network.Refuse(TimeSpan.FromMinutes(1));
            network.Cut();
            await site.PassAsync((s_hold / 2) - s_rest);
            await Instances.GrantedAsync(locks.AcquireAsync("report", s_wait, default));

            Assert.InRange(site.Now - begin, s_hold, s_hold + s_apart);
        });

    [Fact]
    public Task It_goes_on_while_ZooKeeper_is_away_from_the_instance_that_has_taken_over_after_a_crash() =>
        Scenario.PlayAsync(async site =>
        {
            (VirtualNetwork crashing, VirtualNetwork network) = (site.NewNetwork(), site.NewNetwork());
            Locks before = site.Start(network: crashing).Locks;
            TimeSpan begin = site.Now;
            await before.ReleaseAsync("report", (await Instances.GrantedAsync(before.AcquireAsync("report", s_once, default))).LeaseId);
            await site.PassAsync(TimeSpan.FromSeconds(110));
            Crash(crashing);
            Locks after = site.Start(network: network).Locks;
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
    public Task An_instance_opens_it_in_time_although_it_does_not_know_the_shared_time_yet_when_it(string meets) =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork crashing = site.NewNetwork();
            Locks before = site.Start(network: crashing).Locks;
            await site.PassAsync(TimeSpan.FromSeconds(1));
            await Instances.GrantedAsync(before.AcquireAsync("starts-the-clock", s_once, default));
            await site.PassAsync(TimeSpan.FromSeconds(1));
            TimeSpan begin = site.Now;
            LockGrant first = await Instances.GrantedAsync(before.AcquireAsync("report", s_once, default));
            Assert.True(meets == "releases" || await before.ReleaseAsync("report", first.LeaseId));
            await site.PassAsync(s_hold - s_rest);
            Crash(crashing);

            await using Coordination after = site.StartWithoutUpkeep();
            Assert.True(meets != "releases" || await after.Locks.ReleaseAsync("report", first.LeaseId));
            Assert.NotNull((await after.Locks.GetAsync("report", default)).Closed);
            after.Services.Time.Start(() => true);
            await Instances.GrantedAsync(after.Locks.AcquireAsync("report", s_wait, default));

            Assert.InRange(site.Now - begin, s_hold, s_hold + s_apart);
        });

    [Fact]
    public Task A_waiter_is_granted_a_minimum_hold_by_whoever_releases_the_lock() =>
        Scenario.PlayAsync(async site =>
        {
            Locks releasing = site.Start().Locks;
            Locks waiting = site.Start().Locks;
            LockGrant held = await Instances.GrantedAsync(releasing.AcquireAsync("report", s_try, default));
            Task<AcquireResult> second = waiting.AcquireAsync("report", s_once with { Wait = TimeSpan.FromMinutes(10) }, default);
            await site.PassAsync(TimeSpan.FromSeconds(5));
            TimeSpan begin = site.Now;
            await releasing.ReleaseAsync("report", held.LeaseId);
            await waiting.ReleaseAsync("report", (await Instances.GrantedAsync(second)).LeaseId);

            await site.PassAsync(s_hold - s_rest);
            await Instances.GrantedAsync(releasing.AcquireAsync("report", s_wait, default));

            Assert.InRange(site.Now - begin, s_hold, s_hold + s_apart);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task It_begins_with_the_grant_although_the_instance_that_grants_it_was_cut_off_until_then(bool allCrash) =>
        Scenario.PlayAsync(async site =>
        {
            (VirtualNetwork network, VirtualNetwork other) = (site.NewNetwork(), site.NewNetwork());
            Locks releasing = site.Start(network: network).Locks;
            Locks waiting = site.Start(network: other).Locks;
            LockGrant held = await Instances.GrantedAsync(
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
                    // It is still cut off.
                }
            }

            TimeSpan begin = site.Now;
            await waiting.ReleaseAsync("report", (await Instances.GrantedAsync(second)).LeaseId);
            await site.PassAsync(s_hold - s_rest);
            if (allCrash)
            {
                Crash(network);
                Crash(other);
                waiting = site.Start().Locks;
            }

            await Instances.GrantedAsync(waiting.AcquireAsync("report", s_wait, default));

            Assert.InRange(site.Now - begin, s_hold - TimeSpan.FromSeconds(1), s_hold + s_apart);
        });

    [Theory]
    [InlineData("reopened")]
    [InlineData("force-released")]
    [InlineData("force-released later")]
    [InlineData("expired")]
    [InlineData("held for longer")]
    public Task The_lock_opens_if_it_is(string how) =>
        Scenario.PlayAsync(async site =>
        {
            Locks locks = site.Start().Locks;
            LockGrant first = await Instances.GrantedAsync(locks.AcquireAsync("report", s_once, default));
            switch (how)
            {
                case "reopened":
                    Assert.True(await locks.ReleaseAsync("report", first.LeaseId, null, reopens: true));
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
                    await locks.RenewAsync("report", first.LeaseId, TimeSpan.FromSeconds(1), default);
                    await site.PassAsync(TimeSpan.FromSeconds(1.2));
                    break;
                default:
                    await site.PassAsync(s_hold + s_apart);
                    await locks.ReleaseAsync("report", first.LeaseId);
                    break;
            }

            await Instances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
        });

    [Fact]
    public Task It_holds_for_releases_in_transactions_and_in_batches_and_for_locks_that_were_converted() =>
        Scenario.PlayAsync(async site =>
        {
            Coordination service = site.Start();
            LockGrant[] held = await Task.WhenAll(
                ((string[])["a", "b", "c"]).Select(name => Instances.GrantedAsync(service.Locks.AcquireAsync(name, s_once, default)))
            );

            Assert.IsType<TransactionAnswer.Done>(
                await service.Transactions.RunAsync([], [new TransactionOperation.Release(held[0].LeaseId)], [], null, default)
            );
            Assert.Empty((await service.Leases.ReleaseAsync([held[1].LeaseId], null)).Lost);
            await Instances.GrantedAsync(
                service.Locks.ConvertAsync("c", s_try with { LeaseId = held[2].LeaseId, Mode = LockMode.Shared }, default)
            );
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
    public Task The_lock_is_closed_once_when_the_answer_to_its_release_is_lost(string fault) =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Locks locks = site.Start(network: network).Locks;
            TimeSpan begin = site.Now;
            LockGrant first = await Instances.GrantedAsync(locks.AcquireAsync("report", s_once, default));
            network.Strike(fault, RequestKind.Multi);

            Assert.True(await locks.ReleaseAsync("report", first.LeaseId));

            Assert.False(network.IsFaultWaiting);
            Assert.True(Assert.Single((await site.Observer.QueueAsync("report")).Holders).IsDelay);
            await site.PassAsync(s_hold - s_rest);
            await Instances.GrantedAsync(locks.AcquireAsync("report", s_wait, default));
            Assert.InRange(site.Now - begin, s_hold, s_hold + s_apart);
        });

    [Fact]
    public Task A_lock_without_a_minimum_hold_needs_no_shared_time() =>
        Scenario.PlayAsync(async site =>
        {
            Locks locks = site.Start().Locks;

            await locks.ReleaseAsync("report", (await Instances.GrantedAsync(locks.AcquireAsync("report", s_try, default))).LeaseId);

            Assert.Null(await site.Observer.ExistsAsync("/lockservice/clock"));
        });

    /// <summary>The instance is never heard of again.</summary>
    private static void Crash(VirtualNetwork network)
    {
        network.Refuse(TimeSpan.FromDays(1));
        network.Cut();
    }
}
