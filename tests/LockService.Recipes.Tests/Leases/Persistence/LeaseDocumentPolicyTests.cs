using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Locks;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Quotas;
using LockService.Store.Transactions;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;
using static LockService.Recipes.Tests.Leases.LockRequests;

namespace LockService.Recipes.Tests.Leases.Persistence;

/// <summary>
/// Tests how <see cref="LeaseDocumentPolicy"/> creates and deletes the znode of a lock, and fails a write that is stale or would break
/// mutual exclusion.
/// </summary>
public sealed class LeaseDocumentPolicyTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private TestInstances _instances = null!;

    public async ValueTask InitializeAsync() => _instances = await TestInstances.OnAsync(zooKeeper);

    public async ValueTask DisposeAsync() => await _instances.DisposeAsync();

    [Fact]
    public Task Released_locks_leave_no_znodes() =>
        Scenario.RunAsync(async cluster =>
        {
            LockRecipe locks = cluster.Start().Locks;
            await Task.WhenAll(
                Enumerable
                    .Range(0, 500)
                    .Select(async i =>
                    {
                        LeaseGrant grant = await TestInstances.GrantedAsync(locks.AcquireAsync($"once-{i}", s_try, default));
                        await locks.ReleaseAsync($"once-{i}", grant.LeaseId);
                    })
            );

            await cluster.PassAsync(TimeSpan.FromMinutes(1.1));

            Assert.Empty((await cluster.Observer.GetChildrenAsync("/lockservice/locks"))!.Names);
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

    [Fact]
    public async Task Lock_cached_as_free_is_not_granted_when_another_instance_holds_it()
    {
        LockRecipe one = _instances.Start().Locks;
        LockRecipe two = _instances.Start().Locks;
        LeaseGrant first = await TestInstances.GrantedAsync(one.AcquireAsync("report", s_try, default));
        await one.ReleaseAsync("report", first.LeaseId);
        LeaseGrant second = await TestInstances.GrantedAsync(two.AcquireAsync("report", s_try, default));

        var refused = Assert.IsType<AcquireResult.Held>(await one.AcquireAsync("report", s_try, default));

        Assert.Equal(second.FencingToken, Assert.Single(refused.State.Holders).FencingToken);
    }

    [Fact]
    public async Task Stale_cached_queue_with_the_same_version_does_not_overwrite_a_recreated_lock()
    {
        LockRecipe one = _instances.Start().Locks;
        LockRecipe two = _instances.Start().Locks;
        LeaseGrant first = await TestInstances.GrantedAsync(one.AcquireAsync("report", s_try, default));
        await two.ReleaseAsync("report", first.LeaseId);
        LeaseGrant second = await TestInstances.GrantedAsync(two.AcquireAsync("report", s_try with { Owner = "the second" }, default));

        Task<AcquireResult> waiting = one.AcquireAsync("report", s_wait, default);
        await _instances.WaitForHoldersAndWaitersAsync("report", 2);

        Assert.Equal("the second", (await _instances.Observer.QueueAsync("report")).Holders[0].Owner);
        await two.ReleaseAsync("report", second.LeaseId);
        Assert.True((await TestInstances.GrantedAsync(waiting)).FencingToken > second.FencingToken);
    }

    [Fact]
    public Task Write_to_one_lock_is_decided_again_if_a_lock_that_it_only_read_was_recreated_with_the_same_version() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance stale = cluster.StartWithoutSweeps();
            CoordinationInstance other = cluster.Start();
            LeaseGrant first = await TestInstances.GrantedAsync(
                stale.Locks.AcquireAsync("read", s_hourTry with { Owner = "first" }, default)
            );
            await TestInstances.GrantedAsync(stale.Locks.AcquireAsync("written", s_hourTry, default));
            await other.Locks.ReleaseAsync("read", first.LeaseId);
            await TestInstances.GrantedAsync(other.Locks.AcquireAsync("read", s_hourTry with { Owner = "second" }, default));

            LeaseStore leases = stale.Get<LeaseStore>();
            var ownersSeen = new List<string>();
            var read = leases.Of(LeaseKind.Lock).Documents.Enlist("read");
            var written = leases.Of(LeaseKind.Lock).Documents.Enlist("written");
            await stale
                .Get<TransactionRunner>()
                .RunAsync(
                    [read, written],
                    () =>
                    {
                        ownersSeen.Add(read.Current.Content!.Holders[0].Owner);
                        read.Apply(current => new(false, current.Content, true));
                        return written.Apply(current => new(true, current.Content! with { Account = "other" }, true)).IsEffective;
                    },
                    _ => { },
                    stale.Get<CommitPipelines>().NewDeadline()
                );

            // The first decision used the cached lock, whose znode had version 0 like the new one.
            Assert.Equal(["first", "second"], ownersSeen);
        });

    [Fact]
    public Task Write_that_would_add_a_second_exclusive_holder_fails_and_stores_nothing() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", new AcquireOptions { Owner = "first" }, default));
            LeaseStore store = instance.Get<LeaseStore>();
            var second = new Waiter
            {
                Node = "second",
                Session = "",
                Lease = new LeaseRecord { Owner = "second", Instance = "" },
            };

            await Assert.ThrowsAsync<InvalidOperationException>(() =>
                store.ChangeAndGrantAsync(
                    store.Of(LeaseKind.Lock)["l"],
                    document => document with { Holders = [.. document.Holders, Holder.Of(second)] },
                    instance.Get<CommitPipelines>().NewDeadline()
                )
            );

            Assert.Single(await cluster.Observer.ReadHoldersAndWaitersAsync("l"));
            Assert.Contains("An exclusive lease has no other lease", Assert.Single(cluster.TakeBugs()), StringComparison.Ordinal);
        });

    [Fact]
    public Task New_lock_is_rejected_at_the_limit_on_names() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start(options => options with { ZooKeeperMegabytes = 1 });
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("first", s_hourTry, default));
            await cluster.PassAsync(TimeSpan.FromSeconds(5));

            // Real locks would reach the limit on stored bytes first.
            await Task.WhenAll(
                Enumerable
                    .Range(0, instance.Get<StoreQuotas>().Limits.Names)
                    .Select(i => cluster.Observer.CreateAsync($"/lockservice/locks/{i}"))
            );
            await cluster.PassAsync(TimeSpan.FromSeconds(30));

            var rejection = await Assert.ThrowsAsync<QuotaExceededException>(() => instance.Locks.AcquireAsync("next", s_try, default));
            Assert.Equal("names of locks", rejection.What);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Only_an_expiry_requests_a_turn_after_its_first_conflict(bool expires) =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance stale = cluster.StartWithoutSweeps();
            await using CoordinationInstance other = cluster.StartWithoutSweeps();
            AcquireOptions shared = s_hourTry with { Mode = LockMode.Shared };
            LeaseGrant held = await TestInstances.GrantedAsync(
                stale.Locks.AcquireAsync("l", shared with { Ttl = TimeSpan.FromSeconds(1) }, default)
            );
            await TestInstances.GrantedAsync(other.Locks.AcquireAsync("l", shared, default));

            if (!expires)
            {
                Assert.True(await stale.Locks.ReleaseAsync("l", held.LeaseId));
            }

            await cluster.Observer.WaitForHoldersAndWaitersAsync("l", 1);

            // The first request for a turn creates this directory.
            Assert.Equal(expires, await cluster.Observer.ExistsAsync("/lockservice/turns") is not null);
        });
}
