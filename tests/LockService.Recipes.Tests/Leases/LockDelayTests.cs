using LockService.Simulation.Scenarios;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>Locks that stay closed for a while after a lease that its holder did not end.</summary>
public sealed class LockDelayTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private static readonly TimeSpan s_delay = TimeSpan.FromSeconds(3);
    private static readonly AcquireOptions s_try = new() { Owner = "me" };
    private static readonly AcquireOptions s_wait = s_try with { Wait = TimeSpan.FromMinutes(1) };
    private static readonly AcquireOptions s_short = s_try with { Ttl = TimeSpan.FromMilliseconds(500), LockDelay = s_delay };
    private static readonly ForceReleaseOptions s_break = new() { Caller = "admin" };
    private Instances _instances = null!;

    public async Task InitializeAsync() => _instances = await Instances.OnAsync(zooKeeper);

    public async Task DisposeAsync() => await _instances.DisposeAsync();

    [Fact]
    public Task After_a_lease_has_run_out_the_lock_is_closed_to_who_tries_and_opens_to_who_waits() =>
        Scenario.PlayAsync(async site =>
        {
            Locks locks = site.Start().Locks;
            Locks other = site.Start().Locks;
            LockGrant held = await Instances.GrantedAsync(locks.AcquireAsync("report", s_short, default));
            Task<AcquireResult> waiting = other.AcquireAsync("report", s_wait, default);
            await site.Observer.IsClosedAsync("report");
            TimeSpan closed = site.Now - TimeSpan.FromMilliseconds(20);

            var refused = Assert.IsType<AcquireResult.Held>(await other.AcquireAsync("report", s_try, default));
            LockState state = await locks.GetAsync("report", default);

            Assert.Empty(refused.States[0].Holders);
            Assert.InRange(refused.RetryAfter, TimeSpan.FromMilliseconds(1), s_delay);
            Assert.Empty(state.Holders);
            Assert.InRange(state.Closed!.Value, s_delay - TimeSpan.FromMilliseconds(50), s_delay);
            Assert.Equal(1, state.QueueLength);
            LockGrant next = await Instances.GrantedAsync(waiting);
            site.AssertTook(closed, s_delay);
            Assert.True(next.FencingToken > held.FencingToken);
            Assert.Null((await locks.GetAsync("report", default)).Closed);
        });

    [Fact]
    public async Task A_lease_that_is_released_leaves_the_lock_open()
    {
        Locks locks = _instances.Start().Locks;
        LockGrant held = await Instances.GrantedAsync(
            locks.AcquireAsync("report", s_try with { LockDelay = TimeSpan.FromMinutes(10) }, default)
        );

        await locks.ReleaseAsync("report", held.LeaseId);

        await Instances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
    }

    [Fact]
    public Task A_delay_survives_renewals() =>
        Scenario.PlayAsync(async site =>
        {
            Locks locks = site.Start().Locks;
            LockGrant held = await Instances.GrantedAsync(
                locks.AcquireAsync("report", s_try with { LockDelay = TimeSpan.FromMinutes(10) }, default)
            );

            await locks.RenewAsync("report", held.LeaseId, TimeSpan.FromMilliseconds(500), default);

            await site.Observer.IsClosedAsync("report");
        });

    [Fact]
    public async Task A_broken_lock_is_closed_and_opens_if_it_is_broken_once_more()
    {
        Locks locks = _instances.Start().Locks;
        await Instances.GrantedAsync(locks.AcquireAsync("report", s_try with { LockDelay = TimeSpan.FromMinutes(10) }, default));
        Task<AcquireResult> waiting = locks.AcquireAsync("report", s_wait, default);
        await _instances.QueueIsAsync("report", 2);

        await locks.ForceReleaseAsync("report", s_break);
        await IsClosedAsync("report");
        Assert.IsType<AcquireResult.Held>(await locks.AcquireAsync("report", s_try, default));
        await locks.ForceReleaseAsync("report", s_break);

        await Instances.GrantedAsync(waiting);
    }

    [Fact]
    public async Task A_closure_is_nobodys_to_renew_to_verify_or_to_list()
    {
        Locks locks = _instances.Start().Locks;
        await Instances.GrantedAsync(locks.AcquireAsync("report", s_try with { LockDelay = TimeSpan.FromMinutes(10) }, default));
        await locks.ForceReleaseAsync("report", s_break);
        string closure = Assert.Single(await _instances.ContendersAsync("report"));
        Stat stat = (await _instances.Observer.ExistsAsync($"/lockservice/locks/report/{closure}"))!.Value;
        string leaseId = LeaseIds.Of("report", closure);

        Assert.Null(await locks.RenewAsync("report", leaseId, null, default));
        Assert.False(await locks.ReleaseAsync("report", leaseId));
        Assert.False(await locks.VerifyAsync("report", leaseId, default));
        Assert.False(await locks.VerifyAsync("report", stat.CreatedZxid, default));
        Assert.Null(await locks.GetLeaseAsync(leaseId, default));
        Assert.Empty((await locks.ListAsync("", "", 10, default)).Items);
        Assert.Equal(0, stat.EphemeralOwner);
        Assert.Equal(closure, Assert.Single(await _instances.ContendersAsync("report")));
    }

    [Fact]
    public Task Who_shares_the_lock_keeps_it_when_the_lease_of_another_one_runs_out_and_nobody_joins_meanwhile() =>
        Scenario.PlayAsync(async site =>
        {
            Locks locks = site.Start().Locks;
            LockGrant first = await Instances.GrantedAsync(
                locks.AcquireAsync("report", s_short with { Mode = LockMode.Shared, LockDelay = TimeSpan.FromMinutes(10) }, default)
            );
            LockGrant second = await Instances.GrantedAsync(locks.AcquireAsync("report", s_try with { Mode = LockMode.Shared }, default));
            await site.Observer.IsClosedAsync("report");

            LockState state = await locks.GetAsync("report", default);

            Assert.Equal(second.FencingToken, Assert.Single(state.Holders).FencingToken);
            Assert.NotNull(state.Closed);
            Assert.NotNull(await locks.RenewAsync("report", second.LeaseId, null, default));
            Assert.True(await locks.VerifyAsync("report", second.FencingToken, default));
            Assert.False(await locks.VerifyAsync("report", first.FencingToken, default));
            Assert.IsType<AcquireResult.Held>(await locks.AcquireAsync("report", s_try with { Mode = LockMode.Shared }, default));
        });

    [Fact]
    public Task Of_two_instances_that_end_a_lease_at_once_one_closes_the_lock() =>
        Scenario.PlayAsync(async site =>
        {
            Locks one = site.Start().Locks;
            Locks two = site.Start().Locks;
            string[] names = [.. Enumerable.Range(0, 20).Select(i => $"l{i}")];
            await Task.WhenAll(
                names.Select(name =>
                    Instances.GrantedAsync(one.AcquireAsync(name, s_short with { LockDelay = TimeSpan.FromMinutes(10) }, default))
                )
            );
            await Task.WhenAll(names.Select(name => two.GetAsync(name, default)));

            await Task.WhenAll(names.Select(site.Observer.IsClosedAsync));

            // Whoever was second looks once more within this time.
            await site.PassAsync(TimeSpan.FromSeconds(5));
            foreach (string name in names)
            {
                Assert.True(Assert.Single((await site.Observer.QueueAsync(name)).Holders).IsDelay);
            }
        });

    [Theory]
    [InlineData(nameof(VirtualNetwork.DropNextReply))]
    [InlineData(nameof(VirtualNetwork.CutBeforeForwarding))]
    [InlineData(nameof(VirtualNetwork.ResetInMidReply))]
    public Task A_lease_ends_in_one_closure_when_the_answer_is_lost_and_that_ends_in_time(string fault) =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Locks locks = site.Start(network: network).Locks;
            await Instances.GrantedAsync(locks.AcquireAsync("report", s_short, default));
            network.Strike(fault, RequestKind.Multi);
            await site.Observer.IsClosedAsync("report");
            TimeSpan closed = site.Now - TimeSpan.FromMilliseconds(20);

            await site.Observer.QueueIsAsync("report", 0);

            Assert.False(network.IsFaultWaiting);
            site.AssertTook(closed, s_delay);
        });

    [Fact]
    public Task A_closure_whose_instance_is_gone_is_ended_by_another_one() =>
        Scenario.PlayAsync(async site =>
        {
            Coordination closing = site.Start();
            Coordination staying = site.Start(o => o with { SweepInterval = TimeSpan.FromSeconds(1) });
            await Instances.GrantedAsync(closing.Locks.AcquireAsync("report", s_short, default));
            await site.Observer.IsClosedAsync("report");

            await closing.DisposeAsync();

            await site.Observer.QueueIsAsync("report", 0);
            await Instances.GrantedAsync(staying.Locks.AcquireAsync("report", s_try, default));
        });

    private Task IsClosedAsync(string name) => _instances.Observer.IsClosedAsync(name);
}
