using LockService.Recipes.Leases;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using Xunit;

namespace LockService.Recipes.Tests.Leases;

/// <summary>Holders and waiters at an instance that loses ZooKeeper for a while.</summary>
public sealed class LeaseOutageTests
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private static readonly AcquireOptions s_try = new() { Owner = "holder", Ttl = 30 * s_second };
    private static readonly AcquireOptions s_wait = new()
    {
        Owner = "bob",
        Ttl = 600 * s_second,
        Wait = 600 * s_second,
    };

    [Fact]
    public Task Repeated_short_outages_extend_the_lease_of_a_dead_holder_only_by_their_length() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination instance = site.Start(network: network);
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("a", s_try, default));
            TimeSpan granted = site.Now;
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("a", s_wait, default);

            for (int i = 0; i < 6 && await Task.WhenAny(waiting, site.PassAsync(20 * s_second)) != waiting; i++)
            {
                Disconnect(network, 1.3 * s_second);
            }

            Assert.IsType<AcquireResult.Granted>(await waiting);
            Assert.InRange((site.Now - granted).TotalSeconds, 31.3, 34);
        });

    /// <summary>A stall is detected only after two thirds of the session timeout, and that time must count as outage too.</summary>
    [Theory]
    [InlineData(false, 10, 19)]
    [InlineData(true, 10, 19)]
    [InlineData(false, 29.9, 4)]
    [InlineData(true, 29.9, 4)]
    public Task After_an_outage_a_lease_has_the_time_that_it_had_before_and_at_least_a_few_seconds(
        bool isSilent,
        double age,
        double left
    ) =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination instance = site.Start(network: network);
            LeaseGrant renewed = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("a", s_try, default));
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("abandoned", s_try, default));
            await site.PassAsync(age * s_second);
            if (isSilent)
            {
                network.Stall(60 * s_second);
            }
            else
            {
                Disconnect(network, 60 * s_second);
            }

            // The outage counts from the first request that gets no reply.
            Task read = Assert.ThrowsAsync<StoreUnavailableException>(() => instance.Locks.GetAsync("a", default));
            await Task.WhenAll(read, site.PassAsync((60 + left) * s_second));
            Assert.NotNull(await instance.Locks.RenewAsync("a", renewed.LeaseId, null, default));

            await site.PassAsync(5 * s_second);
            Assert.Empty(await site.Observer.ContendersAsync("abandoned"));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Waiter_without_a_key_that_cannot_leave_the_queue_reports_an_unknown_outcome(bool drains) =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            (Coordination cutOff, Coordination healthy) = (site.Start(network: network), site.Start());
            LeaseGrant held = await TestInstances.GrantedAsync(healthy.Locks.AcquireAsync("a", s_try, default));
            Task<AcquireResult> waiting = cutOff.Locks.AcquireAsync("a", s_wait with { Wait = 2 * s_second }, default);
            await site.PassAsync(s_second);
            Disconnect(network, 8 * s_second);
            await healthy.Locks.ReleaseAsync("a", held.LeaseId);
            if (drains)
            {
                cutOff.Drain();
            }

            await Assert.ThrowsAsync<OutcomeUnknownException>(() => waiting);
            Assert.Equal("bob", Assert.Single((await healthy.Locks.GetAsync("a", default)).Holders).Owner);
            await site.Observer.QueueIsAsync("a", 0);
        });

    [Fact]
    public Task Keyed_wait_that_ends_just_before_the_store_deadline_is_rejected_as_held() =>
        Scenario.RunAsync(async site =>
        {
            Coordination instance = site.StartDistant(1, latencyMs: 10)[0];
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("a", s_wait, default));
            for (int ms = 2_200; ms < 2_500; ms += 15)
            {
                AcquireOptions options = Keyed() with { Wait = TimeSpan.FromMilliseconds(ms) };
                Assert.IsType<AcquireResult.Held>(await instance.Locks.AcquireAsync("a", options, default));
            }
        });

    /// <summary>The first instance's session expires after 10 s, and the instance returns after 20 s.</summary>
    [Theory]
    [InlineData(2, 1)]
    [InlineData(8, 40)]
    [InlineData(16, 1)]
    public Task Retry_takes_over_the_position_of_a_waiter_at_a_silent_instance(int retriesAfter, int thenWaits) =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            (Coordination silent, Coordination healthy) = (site.Start(network: network), site.Start());
            LeaseGrant held = await TestInstances.GrantedAsync(healthy.Locks.AcquireAsync("a", s_wait, default));
            using var hangUp = new CancellationTokenSource();
            Task original = Record.ExceptionAsync(() => silent.Locks.AcquireAsync("a", Keyed(), hangUp.Token)).AsTask();
            await site.PassAsync(s_second);
            Task<AcquireResult> next = healthy.Locks.AcquireAsync("a", s_wait, default);
            network.Stall(20 * s_second);
            await site.PassAsync(retriesAfter * s_second);

            await hangUp.CancelAsync();
            Task<AcquireResult> retry = healthy.Locks.AcquireAsync("a", Keyed(), default);
            await site.PassAsync(thenWaits * s_second);
            await healthy.Locks.ReleaseAsync("a", held.LeaseId);
            await site.PassAsync(s_second);

            Assert.True(retry.IsCompleted);
            await site.PassAsync(40 * s_second);
            await original;
            Assert.True(await healthy.Locks.ReleaseAsync("a", (await TestInstances.GrantedAsync(retry)).LeaseId));
            await TestInstances.GrantedAsync(next);
        });

    [Fact]
    public Task Retry_takes_over_the_grant_of_a_silent_instance_and_keeps_it_when_that_instance_returns() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            (Coordination silent, Coordination healthy) = (site.Start(network: network), site.Start());
            LeaseGrant held = await TestInstances.GrantedAsync(healthy.Locks.AcquireAsync("a", s_try, default));
            Task original = Record.ExceptionAsync(() => silent.Locks.AcquireAsync("a", Keyed(), default)).AsTask();
            await site.PassAsync(s_second);
            network.Stall(20 * s_second);
            await healthy.Locks.ReleaseAsync("a", held.LeaseId);

            TimeSpan retried = site.Now;
            LeaseGrant grant = await TestInstances.GrantedAsync(healthy.Locks.AcquireAsync("a", Keyed(), default));

            Assert.InRange(site.Now - retried, TimeSpan.Zero, s_second);
            await site.PassAsync(40 * s_second);
            await original;
            Assert.True(await healthy.Locks.VerifyAsync("a", grant.FencingToken, default));
        });

    [Fact]
    public Task Abandoned_attempt_that_arrives_late_does_not_displace_its_retry() =>
        Scenario.RunAsync(async site =>
        {
            (Coordination thawed, Coordination healthy) = (site.Start(), site.Start());
            LeaseGrant held = await TestInstances.GrantedAsync(healthy.Locks.AcquireAsync("a", s_try, default));
            Task<AcquireResult> retry = healthy.Locks.AcquireAsync("a", Keyed(), default);
            await site.PassAsync(s_second);
            using var hangUp = new CancellationTokenSource(s_second, site.Clock);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => thawed.Locks.AcquireAsync("a", Keyed(), hangUp.Token));
            await site.PassAsync(s_second);

            await healthy.Locks.ReleaseAsync("a", held.LeaseId);

            await TestInstances.GrantedAsync(retry);
        });

    [Fact]
    public Task Retry_that_times_out_also_withdraws_its_earlier_attempt_at_a_silent_instance() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            (Coordination silent, Coordination healthy) = (site.Start(network: network), site.Start());
            LeaseGrant held = await TestInstances.GrantedAsync(healthy.Locks.AcquireAsync("a", s_try, default));
            Task original = Record.ExceptionAsync(() => silent.Locks.AcquireAsync("a", Keyed(), default)).AsTask();
            await site.PassAsync(s_second);
            network.Stall(20 * s_second);

            Assert.IsType<AcquireResult.Held>(await healthy.Locks.AcquireAsync("a", Keyed() with { Wait = s_second }, default));
            await healthy.Locks.ReleaseAsync("a", held.LeaseId);

            await original;
            await site.PassAsync(20 * s_second);
            Assert.Empty((await healthy.Locks.GetAsync("a", default)).Holders);
        });

    [Fact]
    public Task Waiter_that_arrives_late_in_a_shutdown_is_rejected_as_not_applied() =>
        Scenario.RunAsync(async site =>
        {
            Coordination instance = site.Start();
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("a", s_try, default));
            instance.Drain();
            await site.PassAsync(2 * s_second);

            await Assert.ThrowsAsync<DrainingException>(() => instance.Locks.AcquireAsync("a", s_wait, default));
        });

    [Fact]
    public Task Keyed_waiter_of_a_dead_instance_is_skipped_and_then_removed() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            (Coordination dead, Coordination healthy) = (site.Start(network: network), site.Start());
            LeaseGrant held = await TestInstances.GrantedAsync(healthy.Locks.AcquireAsync("a", s_wait, default));
            Task original = Record.ExceptionAsync(() => dead.Locks.AcquireAsync("a", Keyed(), default)).AsTask();
            await site.PassAsync(s_second);
            Disconnect(network, 600 * s_second);
            await site.PassAsync(15 * s_second);
            await healthy.Locks.ReleaseAsync("a", held.LeaseId);

            LeaseGrant next = await TestInstances.GrantedAsync(
                healthy.Locks.AcquireAsync("a", s_wait with { Wait = 15 * s_second }, default)
            );
            await healthy.Locks.ReleaseAsync("a", next.LeaseId);

            await Task.WhenAll(original, site.PassAsync(30 * s_second));
            Assert.Null(await site.Observer.GetDataAsync("/lockservice/locks/a"));
        });

    [Fact]
    public Task Waiter_that_was_drained_in_an_outage_is_not_granted_the_lock_afterwards() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            (Coordination cutOff, Coordination healthy) = (site.Start(network: network), site.Start());
            LeaseGrant held = await TestInstances.GrantedAsync(healthy.Locks.AcquireAsync("a", s_try, default));
            Task original = cutOff.Locks.AcquireAsync("a", Keyed(), default);
            await site.PassAsync(s_second);
            Disconnect(network, 7 * s_second);
            await Assert.ThrowsAsync<OutcomeUnknownException>(() => original);
            await site.PassAsync(6 * s_second);

            await healthy.Locks.ReleaseAsync("a", held.LeaseId);

            await TestInstances.GrantedAsync(cutOff.Locks.AcquireAsync("a", s_try, default));
        });

    [Theory]
    [InlineData(100)]
    [InlineData(10_000)]
    public Task Delayed_short_renewal_at_a_reconnecting_instance_does_not_shorten_a_later_one(int maxHold) =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            (Coordination slow, Coordination healthy) = (site.Start(network: network), site.Start());
            AcquireOptions options = s_try with { MaxHold = maxHold * s_second };
            LeaseGrant held = await TestInstances.GrantedAsync(slow.Locks.AcquireAsync("a", options, default));
            await site.PassAsync(20 * s_second);
            network.Stall(1.2 * s_second);
            network.Cut();
            Task delayed = slow.Locks.RenewAsync("a", held.LeaseId, 2 * s_second, default);
            TimeSpan promised = site.Now + (await healthy.Locks.RenewAsync("a", held.LeaseId, 90 * s_second, default))!.Ttl;
            await delayed;

            Assert.IsType<AcquireResult.Granted>(await slow.Locks.AcquireAsync("a", s_wait, default));

            Assert.InRange(site.Now - promised, TimeSpan.Zero, 15 * s_second);
        });

    private static AcquireOptions Keyed() => s_wait with { Owner = "ann", Key = TestKeys.Request("k") };

    private static void Disconnect(VirtualNetwork network, TimeSpan time)
    {
        network.Refuse(time);
        network.Cut();
    }
}
