using LockService.Simulation.Scenarios;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>What goes on behind the calls: leases that nobody times, waiters that nobody serves, directories that nobody uses.</summary>
public sealed class LockUpkeepTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private static readonly AcquireOptions s_try = new() { Owner = "me" };
    private Instances _instances = null!;

    public async Task InitializeAsync() => _instances = await Instances.OnAsync(zooKeeper);

    public async Task DisposeAsync() => await _instances.DisposeAsync();

    [Fact]
    public Task L5_a_lease_whose_instance_is_gone_ends_although_nobody_waits_for_it() =>
        Scenario.PlayAsync(async site =>
        {
            Coordination granting = site.Start();
            Coordination staying = site.Start();
            await Instances.GrantedAsync(granting.Locks.AcquireAsync("report", s_try with { Ttl = TimeSpan.FromSeconds(2) }, default));
            await Eventually.TrueAsync("the other instance is there", () => staying.Status.Connected);
            TimeSpan gone = site.Now;

            await granting.DisposeAsync();

            await site.Observer.QueueIsAsync("report", 0);
            site.AssertTook(gone, TimeSpan.FromSeconds(2));
        });

    [Fact]
    public Task All_leases_of_a_shared_lock_end_in_one_ttl_and_not_one_after_the_other() =>
        Scenario.PlayAsync(async site =>
        {
            Coordination granting = site.Start();
            for (int i = 0; i < 10; i++)
            {
                await Instances.GrantedAsync(
                    granting.Locks.AcquireAsync("report", s_try with { Mode = LockMode.Shared, Ttl = TimeSpan.FromSeconds(3) }, default)
                );
            }

            Locks waiting = site.Start().Locks;
            TimeSpan came = site.Now;
            Task<AcquireResult> writer = waiting.AcquireAsync("report", s_try with { Wait = TimeSpan.FromMinutes(1) }, default);
            await site.Observer.QueueIsAsync("report", 11);
            await granting.DisposeAsync();

            await Instances.GrantedAsync(writer);
            site.AssertTook(came, TimeSpan.FromSeconds(3));
        });

    [Fact]
    public Task Leases_that_end_at_once_are_cleared_away_at_the_rate_that_is_set() =>
        Scenario.PlayAsync(async site =>
        {
            Locks locks = site.Start(o => o with { ExpiriesPerSecond = 40 }).Locks;
            await Task.WhenAll(
                Enumerable
                    .Range(0, 80)
                    .Select(i =>
                        Instances.GrantedAsync(
                            locks.AcquireAsync("report", s_try with { Mode = LockMode.Shared, Ttl = TimeSpan.FromSeconds(10) }, default)
                        )
                    )
            );
            await Eventually.TrueAsync("the first has ended", async () => (await site.Observer.ContendersAsync("report")).Count < 80);
            TimeSpan began = site.Now - TimeSpan.FromMilliseconds(50);

            await site.Observer.QueueIsAsync("report", 0);

            site.AssertTook(began, TimeSpan.FromSeconds(2));
        });

    [Fact]
    public Task L3_a_renewal_after_the_end_does_not_bring_the_lease_back() =>
        Scenario.PlayAsync(async site =>
        {
            Locks locks = site.Start().Locks;
            LockGrant grant = await Instances.GrantedAsync(
                locks.AcquireAsync("report", s_try with { Ttl = TimeSpan.FromMilliseconds(500) }, default)
            );
            await site.Observer.QueueIsAsync("report", 0);

            Assert.Null(await locks.RenewAsync("report", grant.LeaseId, null, default));

            Assert.Empty(await site.Observer.ContendersAsync("report"));
        });

    [Fact]
    public async Task C9_two_renewals_at_once_from_two_instances_both_succeed()
    {
        Locks one = _instances.Start().Locks;
        Locks two = _instances.Start().Locks;
        LockGrant grant = await Instances.GrantedAsync(one.AcquireAsync("report", s_try, default));

        LockGrant?[] renewals = await Task.WhenAll(
            Enumerable
                .Range(0, 20)
                .Select(i => (i % 2 == 0 ? one : two).RenewAsync("report", grant.LeaseId, TimeSpan.FromSeconds(40), default))
        );

        Assert.All(renewals, renewal => Assert.Equal(grant.FencingToken, renewal!.FencingToken));
    }

    [Fact]
    public Task Names_that_were_used_once_leave_nothing_behind() =>
        Scenario.PlayAsync(async site =>
        {
            Locks locks = site.Start().Locks;
            await Task.WhenAll(
                Enumerable
                    .Range(0, 500)
                    .Select(async i =>
                    {
                        LockGrant grant = await Instances.GrantedAsync(locks.AcquireAsync($"once-{i}", s_try, default));
                        await locks.ReleaseAsync($"once-{i}", grant.LeaseId);
                    })
            );

            await site.PassAsync(TimeSpan.FromMinutes(1.1));

            Assert.Empty((await site.Observer.GetChildrenAsync("/lockservice/locks"))!.Names);
        });

    [Fact]
    public async Task A11_locks_are_granted_while_their_directories_are_being_removed()
    {
        Locks locks = _instances.Start().Locks;
        using var stop = new CancellationTokenSource();
        Task removing = Task.Run(async () =>
        {
            while (!stop.IsCancellationRequested)
            {
                try
                {
                    await _instances.Observer.DeleteAsync("/lockservice/locks/report");
                }
                catch (RequestRefusedException)
                {
                    // Not there, or not empty.
                }
            }
        });

        for (int i = 0; i < 200; i++)
        {
            LockGrant grant = await Instances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
            Assert.True(await locks.ReleaseAsync("report", grant.LeaseId));
        }

        await stop.CancelAsync();
        await removing;
    }
}
