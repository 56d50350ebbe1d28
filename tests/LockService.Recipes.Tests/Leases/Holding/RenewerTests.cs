using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Holding;
using LockService.Recipes.Locks;
using LockService.Recipes.Preview.Groups;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Testing;
using Xunit;
using static LockService.Recipes.Tests.Leases.LockRequests;

namespace LockService.Recipes.Tests.Leases.Holding;

/// <summary>Tests <see cref="Renewer"/> with renewals that are late, concurrent or based on a stale cache.</summary>
public sealed class RenewerTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private TestInstances _instances = null!;

    public async ValueTask InitializeAsync() => _instances = await TestInstances.OnAsync(zooKeeper);

    public async ValueTask DisposeAsync() => await _instances.DisposeAsync();

    [Fact]
    public Task Renewal_after_the_expiry_does_not_revive_the_lease() =>
        Scenario.RunAsync(async cluster =>
        {
            LockRecipe locks = cluster.Start().Locks;
            LeaseGrant grant = await TestInstances.GrantedAsync(
                locks.AcquireAsync("report", s_try with { Ttl = TimeSpan.FromMilliseconds(500) }, default)
            );
            await cluster.Observer.WaitForHoldersAndWaitersAsync("report", 0);

            Assert.Null(await locks.RenewAsync("report", grant.LeaseId, null, default));

            Assert.Empty(await cluster.Observer.ReadHoldersAndWaitersAsync("report"));
        });

    [Fact]
    public async Task Concurrent_renewals_through_two_instances_all_succeed()
    {
        LockRecipe one = _instances.Start().Locks;
        LockRecipe two = _instances.Start().Locks;
        LeaseGrant grant = await TestInstances.GrantedAsync(one.AcquireAsync("report", s_try, default));

        LeaseGrant?[] renewals = await Task.WhenAll(
            Enumerable
                .Range(0, 20)
                .Select(i => (i % 2 == 0 ? one : two).RenewAsync("report", grant.LeaseId, TimeSpan.FromSeconds(40), default))
        );

        Assert.All(renewals, renewal => Assert.Equal(grant.FencingToken, renewal!.FencingToken));
    }

    [Fact]
    public Task Renewal_that_has_waited_counts_its_expiry_from_its_own_arrival() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            LockRecipe locks = cluster.Start(network: network).Locks;
            LeaseGrant held = await TestInstances.GrantedAsync(locks.AcquireAsync("l", s_try, default));
            network.Stall(s_second);
            DateTimeOffset sentAt = cluster.Clock.GetUtcNow();

            LeaseGrant?[] renewed = await Task.WhenAll(
                Enumerable.Range(0, 2).Select(_ => locks.RenewAsync("l", held.LeaseId, null, default))
            );

            Assert.All(renewed, grant => Assert.Equal(sentAt + held.Ttl, grant!.ExpiresAt));
        });

    [Fact]
    public Task Waiting_renewals_with_different_ttls_each_get_their_own_ttl() =>
        Scenario.RunAsync(async cluster =>
        {
            LockRecipe locks = cluster.Start().Locks;
            LeaseGrant held = await TestInstances.GrantedAsync(locks.AcquireAsync("l", s_try, default));
            TimeSpan[] ttls = [40 * s_second, 50 * s_second, 60 * s_second];

            LeaseGrant?[] renewed = await Task.WhenAll(ttls.Select(ttl => locks.RenewAsync("l", held.LeaseId, ttl, default)));

            Assert.Equal(ttls, renewed.Select(grant => grant!.Ttl));
        });

    [Fact]
    public Task Waiting_batch_renewals_of_one_lease_do_not_delay_another_lease() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            LeaseGrant busy = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("busy", s_hourTry, default));
            LeaseGrant other = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("other", s_hourTry, default));

            // These are more than the slots of batch requests, and their different terms keep them from sharing a write.
            Task[] queued =
            [
                .. Enumerable.Range(1, 1_200).Select(i => instance.BulkLeases.RenewAsync([busy.LeaseId], i * s_second, default)),
            ];
            await instance.BulkLeases.RenewAsync([other.LeaseId], null, default);

            Assert.InRange(queued.Count(renewal => renewal.IsCompleted), 0, 20);
            await Task.WhenAll(queued);
        });

    [Fact]
    public Task Renewal_of_a_cached_lease_that_another_instance_released_fails_after_one_write_and_one_read() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork far = cluster.NewNetwork();
            await using CoordinationInstance stale = cluster.StartWithoutSweeps(network: far);
            LeaseGrant grant = await TestInstances.GrantedAsync(stale.Locks.AcquireAsync("l", s_hourTry, default));
            await cluster.Start().Locks.ReleaseAsync("l", grant.LeaseId);
            far.Latency = TimeSpan.FromMilliseconds(200);
            TimeSpan sent = cluster.Now;

            Assert.Null(await stale.Locks.RenewAsync("l", grant.LeaseId, null, default));

            cluster.AssertTook(sent, 4 * far.Latency);
        });

    [Fact]
    public Task Conflicting_renewals_retry_without_backing_off() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = cluster.StartDistant(12, latencyMs: 0.1);
            LeaseGrant held = await TestInstances.GrantedAsync(instances[0].Locks.AcquireAsync("report", new() { Owner = "me" }, default));
            foreach (CoordinationInstance instance in instances)
            {
                await RenewAsync(instance);
            }

            TimeSpan start = cluster.Now;
            LeaseGrant?[] renewed = await Task.WhenAll(instances.Select(RenewAsync));

            // One renewal wins each round, so the last one needs twelve attempts of 1 ms in virtual time. A backoff would add at least
            // 10 ms to each attempt after the fourth.
            Assert.All(renewed, Assert.NotNull);
            Assert.InRange((cluster.Now - start).TotalMilliseconds, 0, 25);

            Task<LeaseGrant?> RenewAsync(CoordinationInstance instance) => instance.Locks.RenewAsync("report", held.LeaseId, null, default);
        });

    [Theory]
    [InlineData(45, true)]
    [InlineData(55, false)]
    public Task Renewal_whose_reply_takes_more_than_half_the_ttl_reports_an_unknown_outcome(int percent, bool succeeds) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(network: network);
            var ttl = TimeSpan.FromSeconds(2);
            LeaseGrant held = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try with { Ttl = ttl }, default));
            network.Stall(ttl * percent / 100, ProxyDirections.ToClient);

            Task<LeaseGrant?> renewing = instance.Locks.RenewAsync("report", held.LeaseId, ttl, default);

            if (succeeds)
            {
                Assert.NotNull(await renewing);
            }
            else
            {
                await Assert.ThrowsAsync<OutcomeUnknownException>(() => renewing);
            }
        });

    [Fact]
    public Task Delayed_renewal_with_a_short_ttl_does_not_undo_a_later_renewal_with_a_long_ttl() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            (CoordinationInstance one, CoordinationInstance two) = (cluster.Start(network: network), cluster.Start());
            LeaseGrant held = await TestInstances.GrantedAsync(
                one.Locks.AcquireAsync("l", s_tenMinuteTry with { Ttl = 2 * s_second }, default)
            );
            network.Stall(0.3 * s_second, ProxyDirections.ToServer);
            Task<LeaseGrant?> heartbeat = one.Locks.RenewAsync("l", held.LeaseId, 2 * s_second, default);

            TimeSpan renewed = cluster.Now;
            await two.Locks.RenewAsync("l", held.LeaseId, 60 * s_second, default);

            Assert.IsType<AcquireResult.Granted>(await two.Locks.AcquireAsync("l", s_tenMinuteWait, default));
            Assert.InRange(cluster.Now - renewed, 60 * s_second, 61 * s_second);
            Assert.Equal(60 * s_second, (await heartbeat)!.Ttl);
        });

    [Fact]
    public Task Renewal_of_a_group_member_with_a_shorter_ttl_keeps_the_current_ttl() =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance one, CoordinationInstance two) = (cluster.Start(), cluster.Start());
            MemberLease member = (await one.Groups.JoinAsync("g", new JoinOptions { Member = "ann", Ttl = s_tenMinuteTry.Ttl }, default))!;

            Assert.Equal(
                s_tenMinuteTry.Ttl,
                Assert.Single((await two.BulkLeases.RenewAsync([member.LeaseId], s_second, default)).Renewed).Ttl
            );

            await cluster.PassAsync(5 * s_second);
            Assert.NotNull(await one.Locks.GetLeaseAsync(member.LeaseId, default));
        });

    [Theory]
    [InlineData(100)]
    [InlineData(10_000)]
    public Task Delayed_short_renewal_at_a_reconnecting_instance_does_not_shorten_a_later_one(int maxHold) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            (CoordinationInstance slow, CoordinationInstance healthy) = (cluster.Start(network: network), cluster.Start());
            AcquireOptions options = s_holderTry with { MaxHold = maxHold * s_second };
            LeaseGrant held = await TestInstances.GrantedAsync(slow.Locks.AcquireAsync("a", options, default));
            await cluster.PassAsync(20 * s_second);
            network.Stall(1.2 * s_second);
            network.Cut();
            Task delayed = slow.Locks.RenewAsync("a", held.LeaseId, 2 * s_second, default);
            TimeSpan promised = cluster.Now + (await healthy.Locks.RenewAsync("a", held.LeaseId, 90 * s_second, default))!.Ttl;
            await delayed;

            Assert.IsType<AcquireResult.Granted>(await slow.Locks.AcquireAsync("a", s_bobWait, default));

            Assert.InRange(cluster.Now - promised, TimeSpan.Zero, 15 * s_second);
        });

    /// <summary>A write from a stale version would take three round trips, and would fail the other writes in its batch.</summary>
    [Theory]
    [InlineData(2, 0.34, false, 1)]
    [InlineData(2, 0.67, true, 2)]
    [InlineData(2, 0.67, false, 2)]
    [InlineData(1, 0.9, false, 1)]
    public Task Renewal_reads_first_if_its_cached_version_is_older_than_half_of_the_ttl_and_other_instances_exist(
        int instanceCount,
        double ageInTtls,
        bool isRenewedElsewhere,
        int roundTrips
    ) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(network: network);
            CoordinationInstance? other = instanceCount > 1 ? cluster.Start() : null;
            await cluster.PassAsync(s_second);
            LeaseGrant grant = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("a", s_holderTry, default));
            await cluster.PassAsync(grant.Ttl * ageInTtls / 2);
            if (isRenewedElsewhere)
            {
                await RenewAsync(other!);
            }

            await cluster.PassAsync(grant.Ttl * ageInTtls / 2);

            Assert.Equal(roundTrips, await cluster.CountRoundTripsAsync(network, () => RenewAsync(instance)));

            async Task RenewAsync(CoordinationInstance at) =>
                Assert.Single((await at.BulkLeases.RenewAsync([grant.LeaseId], null, default)).Renewed);
        });
}
