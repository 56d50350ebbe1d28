using LockService.Recipes.Leases;
using LockService.Recipes.Locks;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Recipes.Tests.Leases;

/// <summary>Background expiry and cleanup of locks.</summary>
public sealed class LockUpkeepTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private static readonly AcquireOptions s_try = new() { Owner = "me" };
    private TestInstances _instances = null!;

    public async ValueTask InitializeAsync() => _instances = await TestInstances.OnAsync(zooKeeper);

    public async ValueTask DisposeAsync() => await _instances.DisposeAsync();

    [Fact]
    public Task Lease_of_a_stopped_instance_expires_even_without_waiters() =>
        Scenario.RunAsync(async site =>
        {
            Coordination granting = site.Start();
            Coordination staying = site.Start();
            await TestInstances.GrantedAsync(granting.Locks.AcquireAsync("report", s_try with { Ttl = TimeSpan.FromSeconds(2) }, default));
            await Eventually.TrueAsync("the other instance is there", () => staying.Status.Connected);
            TimeSpan gone = site.Now;

            await granting.DisposeAsync();

            await site.Observer.QueueIsAsync("report", 0);
            site.AssertTook(gone, TimeSpan.FromSeconds(2));
        });

    [Fact]
    public Task Shared_leases_of_a_stopped_instance_expire_together_after_one_ttl() =>
        Scenario.RunAsync(async site =>
        {
            Coordination granting = site.Start();
            for (int i = 0; i < 10; i++)
            {
                await TestInstances.GrantedAsync(
                    granting.Locks.AcquireAsync("report", s_try with { Mode = LockMode.Shared, Ttl = TimeSpan.FromSeconds(3) }, default)
                );
            }

            LockRecipe waiting = site.Start().Locks;
            TimeSpan came = site.Now;
            Task<AcquireResult> writer = waiting.AcquireAsync("report", s_try with { Wait = TimeSpan.FromMinutes(1) }, default);
            await site.Observer.QueueIsAsync("report", 11);
            await granting.DisposeAsync();

            await TestInstances.GrantedAsync(writer);
            site.AssertTook(came, TimeSpan.FromSeconds(3));
        });

    [Fact]
    public Task Renewal_after_the_expiry_does_not_revive_the_lease() =>
        Scenario.RunAsync(async site =>
        {
            LockRecipe locks = site.Start().Locks;
            LeaseGrant grant = await TestInstances.GrantedAsync(
                locks.AcquireAsync("report", s_try with { Ttl = TimeSpan.FromMilliseconds(500) }, default)
            );
            await site.Observer.QueueIsAsync("report", 0);

            Assert.Null(await locks.RenewAsync("report", grant.LeaseId, null, default));

            Assert.Empty(await site.Observer.ContendersAsync("report"));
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
    public Task Released_locks_leave_no_znodes() =>
        Scenario.RunAsync(async site =>
        {
            LockRecipe locks = site.Start().Locks;
            await Task.WhenAll(
                Enumerable
                    .Range(0, 500)
                    .Select(async i =>
                    {
                        LeaseGrant grant = await TestInstances.GrantedAsync(locks.AcquireAsync($"once-{i}", s_try, default));
                        await locks.ReleaseAsync($"once-{i}", grant.LeaseId);
                    })
            );

            await site.PassAsync(TimeSpan.FromMinutes(1.1));

            Assert.Empty((await site.Observer.GetChildrenAsync("/lockservice/locks"))!.Names);
        });

    [Fact]
    public async Task Acquire_succeeds_while_another_client_keeps_deleting_the_lock_znode()
    {
        LockRecipe locks = _instances.Start().Locks;
        using var stop = new CancellationTokenSource();
        Task removing = Task.Run(async () =>
        {
            while (!stop.IsCancellationRequested)
            {
                try
                {
                    await _instances.Observer.DeleteAsync("/lockservice/locks/report");
                }
                catch (RequestRejectedException)
                {
                    // The znode is missing or has children.
                }
            }
        });

        for (int i = 0; i < 200; i++)
        {
            LeaseGrant grant = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
            Assert.True(await locks.ReleaseAsync("report", grant.LeaseId));
        }

        await stop.CancelAsync();
        await removing;
    }
}
