using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Testing;
using Xunit;
using static LockService.Recipes.Tests.Leases.LockRequests;
using static LockService.Recipes.Tests.Leases.NetworkFaults;

namespace LockService.Recipes.Tests.Leases.Tracking;

/// <summary>Tests that the countdowns in <see cref="LeaseExpiryTable"/> ignore the wall clock and stand still during an outage.</summary>
public sealed class LeaseExpiryTableTests
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public Task Wall_clock_jump_neither_shortens_nor_extends_a_lease(int hours) =>
        Scenario.RunAsync(async cluster =>
        {
            var clock = new FaultyClock(cluster.Clock);
            await using var instance = new CoordinationInstance(cluster.Options(), clock, cluster.NewLogs());
            var ttl = TimeSpan.FromSeconds(2);
            LeaseGrant held = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try with { Ttl = ttl }, default));

            clock.WallClockError = TimeSpan.FromHours(hours);

            for (int i = 0; i < 5; i++)
            {
                await cluster.PassAsync(ttl * 0.95);
                Assert.NotNull(await instance.Locks.RenewAsync("report", held.LeaseId, null, default));
            }

            TimeSpan renewed = cluster.Now;
            Assert.Equal(held.FencingToken, Assert.Single((await instance.Locks.GetAsync("report", default)).Holders).FencingToken);
            await cluster.Observer.WaitForHoldersAndWaitersAsync("report", 0);
            cluster.AssertTook(renewed, ttl);
        });

    [Fact]
    public Task Outage_longer_than_the_ttl_does_not_expire_the_lease() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(o => o with { SessionTimeout = TimeSpan.FromSeconds(60) }, network);
            var ttl = TimeSpan.FromSeconds(6);
            LeaseGrant grant = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try with { Ttl = ttl }, default));
            network.Refuse(ttl * 2);
            network.Cut();
            await cluster.PassAsync(ttl * 2);
            await Eventually.TrueAsync("the instance is back", () => instance.Status.Connected);

            await cluster.PassAsync(ttl * 0.95);

            Assert.NotNull(await instance.Locks.RenewAsync("report", grant.LeaseId, null, default));
            Assert.Equal(grant.FencingToken, (await cluster.Observer.HolderAsync("report")).CreatedZxid);
        });

    [Fact]
    public Task Outage_that_is_detected_late_does_not_expire_a_lease_that_could_not_be_renewed() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            var ttl = TimeSpan.FromSeconds(3);
            CoordinationInstance instance = cluster.Start(
                o => o with { SessionTimeout = TimeSpan.FromSeconds(6), StoreDeadline = TimeSpan.FromSeconds(20) },
                network
            );
            LeaseGrant grant = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try with { Ttl = ttl }, default));
            network.Stall(TimeSpan.FromSeconds(4.5));
            await cluster.PassAsync(TimeSpan.FromSeconds(3.9));
            Assert.True(instance.Status.Connected, "the silence was noticed at once");
            await cluster.PassAsync(TimeSpan.FromSeconds(0.5));
            Assert.False(instance.Status.Connected, "the silence was not noticed");
            await Eventually.TrueAsync("the instance is back", () => instance.Status.Connected);

            await cluster.PassAsync(ttl * 0.95);

            Assert.NotNull(await instance.Locks.RenewAsync("report", grant.LeaseId, null, default));
        });

    [Fact]
    public Task Repeated_short_outages_extend_the_lease_of_a_dead_holder_only_by_their_length() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(network: network);
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("a", s_holderTry, default));
            TimeSpan granted = cluster.Now;
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("a", s_bobWait, default);

            for (int i = 0; i < 6 && await Task.WhenAny(waiting, cluster.PassAsync(20 * s_second)) != waiting; i++)
            {
                Disconnect(network, 1.3 * s_second);
            }

            Assert.IsType<AcquireResult.Granted>(await waiting);
            Assert.InRange((cluster.Now - granted).TotalSeconds, 31.3, 34);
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
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(network: network);
            LeaseGrant renewed = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("a", s_holderTry, default));
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("abandoned", s_holderTry, default));
            await cluster.PassAsync(age * s_second);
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
            await Task.WhenAll(read, cluster.PassAsync((60 + left) * s_second));
            Assert.NotNull(await instance.Locks.RenewAsync("a", renewed.LeaseId, null, default));

            await cluster.PassAsync(5 * s_second);
            Assert.Empty(await cluster.Observer.ReadHoldersAndWaitersAsync("abandoned"));
        });

    [Fact]
    public Task Lease_that_a_client_waits_for_is_read_first_although_earlier_leases_fill_the_batch() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            var table = instance.Get<LeaseExpiryTable>();
            foreach (string path in (string[])["/a", "/b", "/c", "/awaited"])
            {
                table.TrackVersion(path, 0, s_second, ExpiryCategory.Resource);
            }

            table.Prioritize("/awaited");

            Assert.Equal(
                ["/awaited", "/a", "/b"],
                table.TakeDue(now: long.MaxValue, maxBatchSize: 2).SelectMany(batch => batch).Select(lease => lease.Path)
            );
        });

    [Fact]
    [Trait("Category", "Integration")]
    public Task Search_for_due_leases_releases_the_table_after_10000_renewed_leases() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            var table = instance.Get<LeaseExpiryTable>();
            for (int i = 0; i < 10_000; i++)
            {
                table.TrackVersion($"/renewed-{i}", 0, s_second, ExpiryCategory.Resource);
                table.TrackVersion($"/renewed-{i}", 1, 60 * s_second, ExpiryCategory.Resource);
            }

            table.TrackVersion("/due", 0, 2 * s_second, ExpiryCategory.Resource);
            long later = cluster.Clock.GetTimestamp() + (3 * cluster.Clock.TimestampFrequency);

            Assert.Empty(table.TakeDue(later, maxBatchSize: 1));
            Assert.Equal("/due", Assert.Single(Assert.Single(table.TakeDue(later, maxBatchSize: 1))).Path);
        });
}
