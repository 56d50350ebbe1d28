using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Expiry;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Preview.Groups;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Feeds;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Leases;

/// <summary>One instance acts on a lease or waiter of which another instance has an outdated or partial view.</summary>
public sealed class CrossInstanceLeaseTests
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private static readonly AcquireOptions s_try = new() { Owner = "me", Ttl = TimeSpan.FromMinutes(10) };
    private static readonly AcquireOptions s_wait = s_try with { Wait = TimeSpan.FromMinutes(5) };
    private static readonly AcquireOptions s_read = s_try with { Mode = LockMode.Shared };

    [Fact]
    public Task Sweep_removes_a_dead_waiter_that_the_sweeping_instance_already_knows_to_be_dead() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination sweeping = site.StartWithoutUpkeep();
            await using Coordination dying = site.StartWithoutUpkeep(network: network);
            await using Coordination third = site.StartWithoutUpkeep();
            await TestInstances.GrantedAsync(sweeping.Locks.AcquireAsync("a", s_read, default));
            LeaseGrant second = await TestInstances.GrantedAsync(sweeping.Locks.AcquireAsync("b", s_try, default));
            Task waiting = Task.WhenAll(dying.Locks.AcquireAsync("a", s_wait, default), dying.Locks.AcquireAsync("b", s_wait, default));
            await site.PassAsync(s_second);
            await DisconnectAsync(site, network, TimeSpan.FromMinutes(1));

            await sweeping.Locks.ReleaseAsync("b", second.LeaseId);
            await sweeping.Get<LeaseSweeps>().Create(LeaseKind.Lock).RunAsync(default);

            Assert.IsType<AcquireResult.Granted>(await third.Locks.AcquireAsync("a", s_read, default));
            await Record.ExceptionAsync(() => waiting);
        });

    [Fact]
    public Task Delayed_renewal_with_a_short_ttl_does_not_undo_a_later_renewal_with_a_long_ttl() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            (Coordination one, Coordination two) = (site.Start(network: network), site.Start());
            LeaseGrant held = await TestInstances.GrantedAsync(one.Locks.AcquireAsync("l", s_try with { Ttl = 2 * s_second }, default));
            network.Stall(0.3 * s_second, ProxyDirections.ToServer);
            Task<LeaseGrant?> heartbeat = one.Locks.RenewAsync("l", held.LeaseId, 2 * s_second, default);

            TimeSpan renewed = site.Now;
            await two.Locks.RenewAsync("l", held.LeaseId, 60 * s_second, default);

            Assert.IsType<AcquireResult.Granted>(await two.Locks.AcquireAsync("l", s_wait, default));
            Assert.InRange(site.Now - renewed, 60 * s_second, 61 * s_second);
            Assert.Equal(60 * s_second, (await heartbeat)!.Ttl);
        });

    [Fact]
    public Task Renewal_of_a_group_member_with_a_shorter_ttl_keeps_the_current_ttl() =>
        Scenario.RunAsync(async site =>
        {
            (Coordination one, Coordination two) = (site.Start(), site.Start());
            MemberLease member = (await one.Groups.JoinAsync("g", new JoinOptions { Member = "ann", Ttl = s_try.Ttl }, default))!;

            Assert.Equal(s_try.Ttl, Assert.Single((await two.Leases.RenewAsync([member.LeaseId], s_second, default)).Renewed).Ttl);

            await site.PassAsync(5 * s_second);
            Assert.NotNull(await one.Locks.GetLeaseAsync(member.LeaseId, default));
        });

    [Fact]
    public Task Maximum_hold_time_does_not_restart_at_each_instance() =>
        Scenario.RunAsync(async site =>
        {
            Coordination[] instances = [.. Enumerable.Range(0, 6).Select(_ => site.Start())];
            AcquireOptions capped = s_try with { Ttl = s_second, MaxHold = 2.5 * s_second };
            LeaseGrant held = await TestInstances.GrantedAsync(instances[0].Locks.AcquireAsync("l", capped, default));
            TimeSpan granted = site.Now;

            TimeSpan validUntil = granted + held.Ttl;
            foreach (Coordination instance in instances[1..])
            {
                await site.PassAsync(0.75 * s_second);
                TimeSpan sent = site.Now;
                validUntil = sent + (await instance.Locks.RenewAsync("l", held.LeaseId, null, default))?.Ttl ?? validUntil;
            }

            Assert.InRange(validUntil - granted, 2.4 * s_second, 2.6 * s_second);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Member_that_is_removed_or_replaced_is_reported_as_revoked(bool isReplaced) =>
        Scenario.RunAsync(async site =>
        {
            (Coordination one, Coordination two) = (site.Start(), site.Start());
            var join = new JoinOptions { Member = "ann" };
            MemberLease member = (await one.Groups.JoinAsync("g", join, default))!;
            using Subscription<RevokedLease> revoked = await one.Leases.ListenToRevokedAsync(null, default);
            Assert.True(Assert.Single(await revoked.ReadAsync(s_second, default)).IsResync);

            await (isReplaced ? (Task)two.Groups.JoinAsync("g", join, default) : two.Groups.RemoveAsync("g", "ann", null));

            Assert.Equal(member.FencingToken, Assert.Single(await revoked.ReadAsync(s_second, default)).FencingToken);
        });

    [Fact]
    public Task Shutdown_before_the_reply_to_a_committed_write_reports_an_unknown_outcome() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination going = await StartSlowAsync(site, network);
            AcquireOptions shared = s_wait with { Mode = LockMode.Shared };
            Task<AcquireResult> asking = going.Locks.AcquireAsync("l", shared, default);
            await Eventually.TrueAsync("the write commits", async () =>
                (await site.Observer.QueueAsync("l")).Holders is [{ Mode: LockMode.Shared }]
            );

            network.Stall(2 * s_second, ProxyDirections.ToClient);
            going.Drain();

            await Assert.ThrowsAsync<OutcomeUnknownException>(() => asking);
        });

    [Fact]
    public Task Grant_that_is_revoked_before_it_is_returned_is_not_reported_as_not_applied() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            (Coordination slow, Coordination other) = (await StartSlowAsync(site, network), site.Start());
            Task<AcquireResult> asking = slow.Locks.AcquireAsync("l", s_try, default);
            await site.Observer.QueueIsAsync("l", 1);

            network.Stall(1.2 * s_second, ProxyDirections.ToClient);
            await other.Locks.ForceReleaseAsync("l", new ForceReleaseOptions { Caller = "admin" });

            await Assert.ThrowsAsync<OutcomeUnknownException>(() => asking);
        });

    /// <summary>Starts an instance, lets it create the znodes that a first request needs, and then slows its network down.</summary>
    private static async Task<Coordination> StartSlowAsync(VirtualSite site, VirtualNetwork network)
    {
        Coordination instance = site.Start(network: network);
        await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("other", s_wait, default));
        await site.PassAsync(s_second);
        network.Latency = s_second / 10;
        return instance;
    }

    /// <summary>Cuts an instance off from ZooKeeper for the given time, and returns when its session has expired.</summary>
    private static async Task DisconnectAsync(VirtualSite site, VirtualNetwork network, TimeSpan time)
    {
        int alive = await CountAsync();
        network.Refuse(time);
        network.Cut();
        await Eventually.TrueAsync("the session expires", async () => await CountAsync() < alive);

        async Task<int> CountAsync() => (await site.Observer.GetChildrenAsync("/lockservice/sessions"))!.Names.Count;
    }
}
