using LockService.Recipes.Leases;
using LockService.Recipes.Locks;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Feeds;
using LockService.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Recipes.Tests.Leases;

/// <summary>Known hazards of leases: thundering herds, slow replies, clock jumps and duplicate expiry.</summary>
public sealed class LeaseHazardTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private static readonly AcquireOptions s_try = new() { Owner = "me" };
    private static readonly AcquireOptions s_wait = s_try with { Wait = TimeSpan.FromMinutes(1) };
    private TestInstances _instances = null!;

    public async ValueTask InitializeAsync() => _instances = await TestInstances.OnAsync(zooKeeper);

    public async ValueTask DisposeAsync() => await _instances.DisposeAsync();

    [Fact]
    public Task Release_with_fifty_waiters_causes_no_thundering_herd_of_requests() =>
        Scenario.RunAsync(async site =>
        {
            // This instance runs no background tasks, whose requests would be counted too.
            VirtualNetwork network = site.NewNetwork();
            await using Coordination here = site.StartWithoutUpkeep(network: network);
            LockRecipe locks = here.Locks;
            LockRecipe other = site.Start().Locks;
            LeaseGrant held = await TestInstances.GrantedAsync(other.AcquireAsync("report", s_try, default));
            using var leaving = new CancellationTokenSource();
            Task<AcquireResult>[] waiting = [.. Enumerable.Range(0, 50).Select(_ => locks.AcquireAsync("report", s_wait, leaving.Token))];
            await site.Observer.QueueIsAsync("report", 51);
            int before = network.Requests;

            await other.ReleaseAsync("report", held.LeaseId);
            await TestInstances.GrantedAsync(Task.WhenAny(waiting).Unwrap());

            // The waiters' instance reads the queue once, not once per waiter. The margin allows for periodic requests.
            Assert.InRange(network.Requests - before, 1, 12);
            await leaving.CancelAsync();
            await site.Observer.QueueIsAsync("report", 1);
        });

    [Theory]
    [InlineData(45, true)]
    [InlineData(55, false)]
    public Task Renewal_whose_reply_takes_more_than_half_the_ttl_reports_an_unknown_outcome(int percent, bool succeeds) =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination instance = site.Start(network: network);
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
    public async Task Reported_wait_never_exceeds_the_time_from_request_to_grant()
    {
        LockRecipe locks = _instances.Start().Locks;
        LeaseGrant held = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
        long sent = TimeProvider.System.GetTimestamp();
        Task<AcquireResult> waiting = locks.AcquireAsync("report", s_wait, default);
        long waits = TimeProvider.System.GetTimestamp();
        await _instances.QueueIsAsync("report", 2);
        TimeSpan waitedAtLeast = TimeProvider.System.GetElapsedTime(waits);

        await locks.ReleaseAsync("report", held.LeaseId);
        LeaseGrant grant = await TestInstances.GrantedAsync(waiting);

        // The reported wait covers at least the time until the release, and at most the time until the response.
        Assert.InRange(grant.Waited, waitedAtLeast, TimeProvider.System.GetElapsedTime(sent));
    }

    [Fact]
    public Task Reply_latency_is_not_counted_as_waiting_time() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            LockRecipe locks = site.Start(network: network).Locks;
            LeaseGrant before = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
            await locks.ReleaseAsync("report", before.LeaseId);
            network.Stall(TimeSpan.FromSeconds(1), ProxyDirections.ToClient);

            LeaseGrant grant = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default));

            // A client takes send time + Waited + TTL as the end of its lease. The lease starts before the stalled reply arrives, so
            // counting the stall in Waited would make the client overestimate its lease.
            Assert.InRange(grant.Waited, TimeSpan.Zero, TimeSpan.FromMilliseconds(5));
        });

    [Fact]
    public async Task Lease_outlives_the_session_and_the_instance_that_granted_it()
    {
        Coordination granting = _instances.Start();
        LeaseGrant held = await TestInstances.GrantedAsync(granting.Locks.AcquireAsync("report", s_try, default));
        await granting.DisposeAsync();

        LeaseGrant? renewed = await _instances.Start().Locks.RenewAsync("report", held.LeaseId, null, default);

        Assert.Equal(held.FencingToken, renewed?.FencingToken);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public Task Wall_clock_jump_neither_shortens_nor_extends_a_lease(int hours) =>
        Scenario.RunAsync(async site =>
        {
            var clock = new FaultyClock(site.Clock);
            await using var instance = new Coordination(site.Options(), clock, NullLoggerFactory.Instance);
            var ttl = TimeSpan.FromSeconds(2);
            LeaseGrant held = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try with { Ttl = ttl }, default));

            clock.WallClockError = TimeSpan.FromHours(hours);

            for (int i = 0; i < 5; i++)
            {
                await site.PassAsync(ttl * 0.95);
                Assert.NotNull(await instance.Locks.RenewAsync("report", held.LeaseId, null, default));
            }

            TimeSpan renewed = site.Now;
            Assert.Equal(held.FencingToken, Assert.Single((await instance.Locks.GetAsync("report", default)).Holders).FencingToken);
            await site.Observer.QueueIsAsync("report", 0);
            site.AssertTook(renewed, ttl);
        });

    [Fact]
    public Task Lease_tracked_by_several_instances_expires_exactly_once() =>
        Scenario.RunAsync(async site =>
        {
            Coordination[] instances = [.. Enumerable.Range(0, 3).Select(_ => site.Start())];
            LeaseGrant held = await TestInstances.GrantedAsync(
                instances[0].Locks.AcquireAsync("report", s_try with { Ttl = TimeSpan.FromSeconds(1) }, default)
            );
            using Subscription<LeaseEvent> events = await instances[0].Locks.ListenAsync("report", null, default);
            Assert.Equal(LeaseEventType.Resync, Assert.Single(await events.ReadAsync(TimeSpan.FromMinutes(1), default)).Type);
            Task<AcquireResult>[] waiting = [.. instances.Select(instance => instance.Locks.AcquireAsync("report", s_wait, default))];

            LeaseGrant next = await TestInstances.GrantedAsync(Task.WhenAny(waiting).Unwrap());

            Assert.True(next.FencingToken > held.FencingToken);
            var ends = new List<LeaseEvent>();
            while (!ends.Exists(end => end.FencingToken == held.FencingToken))
            {
                IReadOnlyList<LeaseEvent> told = await Eventually.CompletesAsync(
                    "the end is reported",
                    events.ReadAsync(TimeSpan.FromMinutes(1), default)
                );
                ends.AddRange(told.Where(change => change.Type is LeaseEventType.Expired or LeaseEventType.Released));
            }

            Assert.Equal(LeaseEventType.Expired, Assert.Single(ends).Type);
            Assert.Equal(2, waiting.Count(waiter => !waiter.IsCompleted));
        });

    [Fact]
    public async Task Fencing_token_cannot_be_used_as_a_lease_id()
    {
        LockRecipe locks = _instances.Start().Locks;
        LeaseGrant held = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
        string token = held.FencingToken.ToString(System.Globalization.CultureInfo.InvariantCulture);

        Assert.Null(await locks.RenewAsync("report", token, null, default));
        Assert.False(await locks.ReleaseAsync("report", token));
        Assert.False(await locks.VerifyAsync("report", token, default));
        Assert.Single((await locks.GetAsync("report", default)).Holders);
    }
}
