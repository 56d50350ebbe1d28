using LockService.Recipes.Leases;
using LockService.Recipes.Locks;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Testing;
using Xunit;
using static LockService.Recipes.Tests.Leases.LockRequests;

namespace LockService.Recipes.Tests.Locks;

/// <summary>Tests how <see cref="LockRecipe"/> acquires, renews and releases locks, and serves their waiters.</summary>
public sealed class LockRecipeTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private TestInstances _instances = null!;

    public async ValueTask InitializeAsync() => _instances = await TestInstances.OnAsync(zooKeeper);

    public async ValueTask DisposeAsync() => await _instances.DisposeAsync();

    [Fact]
    public async Task Free_lock_is_granted_at_once_and_shows_its_holder()
    {
        LockRecipe locks = _instances.Start().Locks;

        LeaseGrant grant = await TestInstances.GrantedAsync(
            locks.AcquireAsync(
                "report",
                s_try with
                {
                    Owner = "billing-7",
                    Metadata = new Dictionary<string, string> { ["job"] = "42" },
                },
                default
            )
        );

        Assert.Equal("report", grant.Name);
        Assert.Equal("billing-7", grant.Owner);
        Assert.Equal(TimeSpan.FromSeconds(30), grant.Ttl);
        Assert.True(grant.FencingToken > 0);
        LeaseResourceState state = await locks.GetAsync("report", default);
        HolderSummary holder = Assert.Single(state.Holders);
        Assert.Equal(("billing-7", grant.FencingToken, "42"), (holder.Owner, holder.FencingToken, holder.Metadata["job"]));
        Assert.Equal(grant.AcquiredAt, holder.AcquiredAt);
        Assert.InRange(holder.Remaining!.Value, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));
    }

    [Fact]
    public async Task Acquire_of_a_held_lock_is_rejected_with_the_holder_and_leaves_no_waiter()
    {
        LockRecipe one = _instances.Start().Locks;
        LockRecipe two = _instances.Start().Locks;
        LeaseGrant held = await TestInstances.GrantedAsync(one.AcquireAsync("report", s_try, default));

        var refused = Assert.IsType<AcquireResult.Held>(await two.AcquireAsync("report", s_try with { Owner = "other" }, default));

        Assert.Equal(held.FencingToken, Assert.Single(refused.State.Holders).FencingToken);
        Assert.Equal(0, refused.State.QueueLength);
        Assert.InRange(refused.RetryAfter, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));
        Assert.Single(await _instances.ReadHoldersAndWaitersAsync("report"));
    }

    [Fact]
    public async Task Lease_can_be_renewed_and_released_through_another_instance()
    {
        LockRecipe one = _instances.Start().Locks;
        LockRecipe two = _instances.Start().Locks;
        LeaseGrant grant = await TestInstances.GrantedAsync(one.AcquireAsync("report", s_try, default));

        LeaseGrant? renewed = await two.RenewAsync("report", grant.LeaseId, TimeSpan.FromSeconds(60), default);

        Assert.Equal((grant.LeaseId, grant.FencingToken, TimeSpan.FromSeconds(60)), (renewed!.LeaseId, renewed.FencingToken, renewed.Ttl));
        Assert.True(await two.ReleaseAsync("report", grant.LeaseId));
        Assert.Empty(await _instances.ReadHoldersAndWaitersAsync("report"));
        await TestInstances.GrantedAsync(one.AcquireAsync("report", s_try, default));
    }

    [Fact]
    public async Task Renewal_without_a_ttl_keeps_the_current_ttl()
    {
        LockRecipe locks = _instances.Start().Locks;
        LeaseGrant grant = await TestInstances.GrantedAsync(
            locks.AcquireAsync("report", s_try with { Ttl = TimeSpan.FromSeconds(77) }, default)
        );

        LeaseGrant? renewed = await locks.RenewAsync("report", grant.LeaseId, null, default);

        Assert.Equal(TimeSpan.FromSeconds(77), renewed!.Ttl);
    }

    [Fact]
    public async Task Unknown_lease_or_lease_of_another_lock_cannot_be_renewed_or_released()
    {
        LockRecipe locks = _instances.Start().Locks;
        LeaseGrant grant = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default));

        Assert.Null(await locks.RenewAsync("report", "nonsense", null, default));
        Assert.Null(await locks.RenewAsync("other", grant.LeaseId, null, default));
        Assert.False(await locks.ReleaseAsync("other", grant.LeaseId));
        Assert.False(await locks.ReleaseAsync("report", grant.LeaseId[1..] + "x"));
        Assert.Single(await _instances.ReadHoldersAndWaitersAsync("report"));
    }

    [Fact]
    public async Task Second_release_fails_and_does_not_affect_the_next_holder()
    {
        LockRecipe locks = _instances.Start().Locks;
        LeaseGrant first = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
        Assert.True(await locks.ReleaseAsync("report", first.LeaseId));
        LeaseGrant second = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default));

        Assert.False(await locks.ReleaseAsync("report", first.LeaseId));
        Assert.Null(await locks.RenewAsync("report", first.LeaseId, null, default));

        Assert.NotNull(await locks.RenewAsync("report", second.LeaseId, null, default));
    }

    [Fact]
    public async Task Waiter_is_granted_the_lock_on_a_release_through_another_instance()
    {
        LockRecipe one = _instances.Start().Locks;
        LockRecipe two = _instances.Start().Locks;
        LeaseGrant first = await TestInstances.GrantedAsync(one.AcquireAsync("report", s_try, default));
        Task<AcquireResult> waiting = two.AcquireAsync("report", s_wait, default);
        await _instances.WaitForHoldersAndWaitersAsync("report", 2);

        await two.ReleaseAsync("report", first.LeaseId);

        LeaseGrant second = await TestInstances.GrantedAsync(waiting);
        Assert.True(second.FencingToken > first.FencingToken);
        Assert.True(second.Waited > TimeSpan.Zero);
    }

    [Theory]
    [InlineData("report")]
    [InlineData("équipe/ключ/𞤀")]
    public Task Waiter_is_granted_the_lock_when_the_lease_expires(string name) =>
        Scenario.RunAsync(async cluster =>
        {
            LockRecipe one = cluster.Start().Locks;
            LockRecipe two = cluster.Start().Locks;
            LeaseGrant first = await TestInstances.GrantedAsync(
                one.AcquireAsync(name, s_try with { Ttl = TimeSpan.FromSeconds(1) }, default)
            );
            TimeSpan granted = cluster.Now;

            LeaseGrant second = await TestInstances.GrantedAsync(two.AcquireAsync(name, s_wait, default));

            cluster.AssertTook(granted, TimeSpan.FromSeconds(1));
            Assert.True(second.FencingToken > first.FencingToken);
            Assert.Null(await one.RenewAsync(name, first.LeaseId, null, default));
        });

    [Fact]
    public Task Lease_renewed_through_another_instance_does_not_expire() =>
        Scenario.RunAsync(async cluster =>
        {
            LockRecipe one = cluster.Start().Locks;
            LockRecipe two = cluster.Start().Locks;
            LeaseGrant grant = await TestInstances.GrantedAsync(
                one.AcquireAsync("report", s_try with { Ttl = TimeSpan.FromSeconds(6) }, default)
            );
            Task<AcquireResult> waiting = one.AcquireAsync("report", s_wait, default);
            for (int i = 0; i < 5; i++)
            {
                await cluster.PassAsync(TimeSpan.FromSeconds(5.9));
                Assert.NotNull(await two.RenewAsync("report", grant.LeaseId, null, default));
            }

            Assert.False(waiting.IsCompleted);
            await two.ReleaseAsync("report", grant.LeaseId);
            await TestInstances.GrantedAsync(waiting);
        });

    [Fact]
    public async Task Waiters_of_two_instances_are_served_in_arrival_order()
    {
        LockRecipe[] locks = [_instances.Start().Locks, _instances.Start().Locks];
        LeaseGrant held = await TestInstances.GrantedAsync(locks[0].AcquireAsync("report", s_try, default));
        var waiting = new List<Task<AcquireResult>>();
        for (int i = 0; i < 6; i++)
        {
            waiting.Add(locks[i % 2].AcquireAsync("report", s_wait, default));
            await _instances.WaitForHoldersAndWaitersAsync("report", i + 2);
        }

        await locks[1].ReleaseAsync("report", held.LeaseId);
        for (int i = 0; i < waiting.Count; i++)
        {
            LeaseGrant grant = await TestInstances.GrantedAsync(waiting[i]);
            Assert.All(waiting.Skip(i + 1), later => Assert.False(later.IsCompleted));
            Assert.True(grant.FencingToken > held.FencingToken);
            held = grant;
            await locks[i % 2].ReleaseAsync("report", grant.LeaseId);
        }
    }

    [Fact]
    public async Task Readers_share_the_lock_and_a_later_reader_waits_behind_a_waiting_writer()
    {
        LockRecipe locks = _instances.Start().Locks;
        LeaseGrant reader1 = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try with { Mode = LockMode.Shared }, default));
        LeaseGrant reader2 = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try with { Mode = LockMode.Shared }, default));
        Task<AcquireResult> writer = locks.AcquireAsync("report", s_wait, default);
        await _instances.WaitForHoldersAndWaitersAsync("report", 3);
        Task<AcquireResult> reader3 = locks.AcquireAsync("report", s_wait with { Mode = LockMode.Shared }, default);
        await _instances.WaitForHoldersAndWaitersAsync("report", 4);

        await locks.ReleaseAsync("report", reader1.LeaseId);
        Assert.False(writer.IsCompleted);
        await locks.ReleaseAsync("report", reader2.LeaseId);

        LeaseGrant writing = await TestInstances.GrantedAsync(writer);
        Assert.False(reader3.IsCompleted);
        await locks.ReleaseAsync("report", writing.LeaseId);
        LeaseGrant reading = await TestInstances.GrantedAsync(reader3);
        Assert.True(reading.FencingToken > writing.FencingToken);
    }

    [Fact]
    public Task Timed_out_waiter_leaves_the_queue() =>
        Scenario.RunAsync(async cluster =>
        {
            LockRecipe locks = cluster.Start().Locks;
            await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
            TimeSpan sent = cluster.Now;

            AcquireResult result = await locks.AcquireAsync("report", s_try with { Wait = TimeSpan.FromSeconds(20) }, default);

            cluster.AssertTook(sent, TimeSpan.FromSeconds(20));
            Assert.IsType<AcquireResult.Held>(result);
            await cluster.Observer.WaitForHoldersAndWaitersAsync("report", 1);
        });

    [Fact]
    public async Task Cancelled_waiter_leaves_the_queue_and_the_next_one_is_served()
    {
        LockRecipe locks = _instances.Start().Locks;
        LeaseGrant held = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
        using var hangUp = new CancellationTokenSource();
        Task<AcquireResult> leaving = locks.AcquireAsync("report", s_wait, hangUp.Token);
        await _instances.WaitForHoldersAndWaitersAsync("report", 2);
        Task<AcquireResult> staying = locks.AcquireAsync("report", s_wait, default);
        await _instances.WaitForHoldersAndWaitersAsync("report", 3);

        await hangUp.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => leaving);
        await _instances.WaitForHoldersAndWaitersAsync("report", 2);
        await locks.ReleaseAsync("report", held.LeaseId);
        await TestInstances.GrantedAsync(staying);
    }

    [Fact]
    public Task Draining_fails_the_waiters_and_removes_them_from_the_queue() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance draining = cluster.Start();
            LockRecipe other = cluster.Start().Locks;
            LeaseGrant held = await TestInstances.GrantedAsync(other.AcquireAsync("report", s_try, default));
            Task<AcquireResult> waiting = draining.Locks.AcquireAsync("report", s_wait, default);
            await cluster.Observer.WaitForHoldersAndWaitersAsync("report", 2);

            draining.Drain();

            await Assert.ThrowsAsync<DrainingException>(() => waiting);
            Assert.IsType<AcquireResult.Held>(await draining.Locks.AcquireAsync("report", s_try, default));
            await TestInstances.GrantedAsync(draining.Locks.AcquireAsync("free", s_wait, default));
            await cluster.Observer.WaitForHoldersAndWaitersAsync("report", 1);
            Assert.NotNull(await draining.Locks.RenewAsync("report", held.LeaseId, null, default));
        });

    [Fact]
    public Task Draining_instance_still_grants_a_free_lock() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance draining = cluster.Start();
            draining.Drain();
            await cluster.PassAsync(TimeSpan.FromSeconds(4));

            await TestInstances.GrantedAsync(draining.Locks.AcquireAsync("free", s_wait, default));
        });

    [Fact]
    public Task Lease_granted_during_a_disconnection_is_delivered_after_the_reconnect() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance away = cluster.StartWithoutSweeps(
                options => options with { SessionTimeout = TimeSpan.FromSeconds(4), StoreDeadline = TimeSpan.FromSeconds(20) },
                network
            );
            LockRecipe other = cluster.Start().Locks;
            await TestInstances.GrantedAsync(away.Locks.AcquireAsync("report", s_try with { Ttl = TimeSpan.FromSeconds(2) }, default));
            Task<AcquireResult> waiting = away.Locks.AcquireAsync("report", s_try with { Wait = TimeSpan.FromSeconds(5) }, default);
            await cluster.PassAsync(TimeSpan.FromSeconds(1));
            Task<AcquireResult> next = other.AcquireAsync("report", s_wait, default);
            await cluster.PassAsync(TimeSpan.FromMilliseconds(100));

            // The instance's write that expires the lease is lost. The other instance expires the lease and grants the lock to the first
            // waiter. By the time the waiter's instance reconnects, its session has expired and the wait has timed out.
            network.CutBeforeForwarding(RequestKind.Multi);
            network.Refuse(TimeSpan.FromSeconds(8));

            LeaseGrant grant = await TestInstances.GrantedAsync(waiting);
            Assert.False(next.IsCompleted);
            await other.ReleaseAsync("report", grant.LeaseId);
            await TestInstances.GrantedAsync(next);
        });

    [Fact]
    public async Task Waiter_beyond_the_limit_is_rejected_and_not_queued()
    {
        LockRecipe locks = _instances.Start(change: o => o with { MaxWaiters = 1 }).Locks;
        await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
        _ = locks.AcquireAsync("report", s_wait, default);
        await _instances.WaitForHoldersAndWaitersAsync("report", 2);

        await Assert.ThrowsAsync<TooManyWaitersException>(() => locks.AcquireAsync("report", s_wait, default));
        await _instances.WaitForHoldersAndWaitersAsync("report", 2);
    }

    [Fact]
    public async Task Lease_outlives_the_session_and_the_instance_that_granted_it()
    {
        CoordinationInstance granting = _instances.Start();
        LeaseGrant held = await TestInstances.GrantedAsync(granting.Locks.AcquireAsync("report", s_try, default));
        await granting.DisposeAsync();

        LeaseGrant? renewed = await _instances.Start().Locks.RenewAsync("report", held.LeaseId, null, default);

        Assert.Equal(held.FencingToken, renewed?.FencingToken);
    }
}
