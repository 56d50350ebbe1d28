using LockService.Recipes.Counters;
using LockService.Recipes.Leases;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Recipes.Tests.Leases;

/// <summary>
/// Tests how <see cref="BulkLeaseRecipe"/> renews and releases many leases of all kinds in one call.
/// </summary>
public sealed class BulkLeaseRecipeTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    private static readonly TimeSpan s_long = TimeSpan.FromMinutes(1);
    private static readonly AcquireOptions s_try = new() { Owner = "me", Ttl = s_long };
    private static readonly string[] s_names = ["a", "b"];

    [Fact]
    public async Task Batch_renewal_renews_every_kind_of_lease_and_reports_the_lost_ones()
    {
        await using TestInstance one = await TestInstance.StartAsync(zookeeper);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
        string gone = await LockAsync(one, "gone");
        await one.Locks.ReleaseAsync("gone", gone);
        string exclusive = await LockAsync(one, "a");
        string shared = (
            await TestInstances.GrantedAsync(one.Locks.AcquireAsync("b", s_try with { Mode = LockMode.Shared }, default))
        ).LeaseId;
        string lead = (await TestElections.ElectedAsync(one.Elections.CampaignAsync("e", TestElections.Candidate("x"), default))).LeaseId;

        RenewedLeases renewed = await two.BulkLeases.RenewAsync(
            [lead, gone, shared, "nonsense", exclusive, lead, gone],
            TimeSpan.FromMinutes(5),
            default
        );

        Assert.Equal([lead, shared, exclusive], renewed.Renewed.Select(lease => lease.LeaseId));
        Assert.All(renewed.Renewed, lease => Assert.Equal(TimeSpan.FromMinutes(5), lease.Ttl));
        Assert.Equal([gone, "nonsense"], renewed.Lost);
        foreach (string lease in renewed.Renewed.Select(lease => lease.LeaseId))
        {
            Assert.Equal(TimeSpan.FromMinutes(5), (await one.Locks.GetLeaseAsync(lease, default))!.Ttl);
        }
    }

    [Fact]
    public async Task Batch_release_ends_every_kind_of_lease_and_serves_the_waiters()
    {
        await using TestInstance one = await TestInstance.StartAsync(zookeeper);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
        string exclusive = await LockAsync(one, "a");
        string shared = (
            await TestInstances.GrantedAsync(one.Locks.AcquireAsync("b", s_try with { Mode = LockMode.Shared }, default))
        ).LeaseId;
        Task<AcquireResult>[] waiting = [.. s_names.Select(name => one.Locks.AcquireAsync(name, s_try with { Wait = s_long }, default))];
        foreach (string name in s_names)
        {
            await Eventually.TrueAsync($"one waits for {name}", async () => (await two.Locks.GetAsync(name, default)).QueueLength == 1);
        }

        ReleasedLeases released = await two.BulkLeases.ReleaseAsync([exclusive, shared, exclusive]);
        ReleasedLeases again = await one.BulkLeases.ReleaseAsync([exclusive, shared]);

        Assert.Equal(2, released.Released);
        Assert.Empty(released.Lost);
        Assert.Equal(0, again.Released);
        Assert.Equal([exclusive, shared], again.Lost);
        await Task.WhenAll(waiting.Select(TestInstances.GrantedAsync));
    }

    /// <summary>
    /// Runs in virtual time, because an idle pipeline sends at once: in real time, the number of transactions depends on how fast the
    /// instance submits writes compared with how fast ZooKeeper commits them.
    /// </summary>
    [Fact]
    public Task Renewing_or_releasing_1000_leases_takes_few_transactions_even_with_a_stale_cache() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance first = cluster.StartWithoutSweeps();
            await using CoordinationInstance second = cluster.StartWithoutSweeps();
            LeaseGrant[] grants = await Task.WhenAll(
                Enumerable
                    .Range(0, BulkLeaseRecipe.MaxLeases)
                    .Select(number => TestInstances.GrantedAsync(first.Locks.AcquireAsync($"lock-{number}", s_try, default)))
            );
            string[] leases = Array.ConvertAll(grants, grant => grant.LeaseId);

            (RenewedLeases renewed, long forRenewal) = await CountAsync(() => second.BulkLeases.RenewAsync(leases, null, default));
            // The second instance has renewed the leases, so the znode versions that the first instance has cached are stale.
            (RenewedLeases again, long forStaleCache) = await CountAsync(() => first.BulkLeases.RenewAsync(leases, null, default));
            (ReleasedLeases released, long forRelease) = await CountAsync(() => second.BulkLeases.ReleaseAsync(leases));
            (ReleasedLeases repeated, long forNothing) = await CountAsync(() => first.BulkLeases.ReleaseAsync(leases));

            Assert.Equal((1_000, 1_000, 1_000), (renewed.Renewed.Count, again.Renewed.Count, released.Released));
            Assert.Equal(1_000, repeated.Lost.Count);
            // Each call needs at least five full transactions for its 1,000 leases. The bounds are higher because a batch may be sent before it
            // is full, and because the znodes of released locks are deleted too. A burst also begins with three reads and three writes
            // that are sent alone (BatchRouter).
            Assert.True(
                forRenewal <= 20 && forStaleCache <= 20 && forRelease <= 23 && forNothing <= 12,
                $"{forRenewal} to renew, {forStaleCache} to renew what another instance renewed, {forRelease} to release, {forNothing} for nothing"
            );

            // Counts zxids, because a failed transaction takes a zxid too.
            async Task<(T Result, long Transactions)> CountAsync<T>(Func<Task<T>> call)
            {
                long before = (await cluster.Observer.SetDataAsync("/", default, -1)).ModifiedZxid;
                T result = await call();
                return (result, (await cluster.Observer.SetDataAsync("/", default, -1)).ModifiedZxid - before - 1);
            }
        });

    [Fact]
    public async Task Retried_batch_renewal_renews_again_and_shortens_no_lease()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        string lease = await LockAsync(instance, "a");
        await instance.BulkLeases.RenewAsync([lease, "x"], TimeSpan.FromSeconds(10), default);
        await instance.Locks.RenewAsync("a", lease, TimeSpan.FromMinutes(10), default);

        RenewedLeases again = await instance.BulkLeases.RenewAsync([lease, "x"], TimeSpan.FromSeconds(10), default);

        Assert.Equal(TimeSpan.FromMinutes(10), Assert.Single(again.Renewed).Ttl);
        Assert.Equal(["x"], again.Lost);
        Assert.True(
            (await instance.Locks.GetAsync("a", default)).Holders[0].Remaining > TimeSpan.FromMinutes(5),
            "the lease became shorter"
        );
    }

    [Fact]
    public async Task Retried_batch_release_reports_the_released_leases_as_lost()
    {
        await using TestInstance one = await TestInstance.StartAsync(zookeeper);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
        string[] leases = ["x", await LockAsync(one, "a"), await LockAsync(one, "b"), "y"];
        ReleasedLeases first = await one.BulkLeases.ReleaseAsync(leases);

        ReleasedLeases again = await two.BulkLeases.ReleaseAsync(leases);

        Assert.Equal((2, 0), (first.Released, again.Released));
        Assert.Equal(["x", "y"], first.Lost);
        Assert.Equal(leases, again.Lost);
    }

    [Fact]
    public Task Batch_renewal_and_release_are_applied_once_despite_a_lost_request_reply_or_session() =>
        Losses.OfEveryKindAsync(
            async (loss, sequenceZnodeVersions) =>
            {
                await using TestInstance instance = await TestInstance.StartAsync(zookeeper, sequenceZnodeVersions: sequenceZnodeVersions);
                await using TestInstance elsewhere = await TestInstance.StartAsync(zookeeper, instance.Chroot);
                await instance.Counters.IncrementAsync("other", new IncrementOptions(), default);
                string[] leases = [await LockAsync(elsewhere, "a"), await LockAsync(elsewhere, "b")];

                Func<Task?, Task> lose = Losses.Arrange(instance, loss);
                Task<RenewedLeases> renewing = instance.BulkLeases.RenewAsync(leases, TimeSpan.FromMinutes(5), default);
                await lose(null);
                Assert.Equal(
                    leases,
                    (await Eventually.CompletesAsync("they are renewed", renewing)).Renewed.Select(lease => lease.LeaseId)
                );

                lose = Losses.Arrange(instance, loss);
                Task<ReleasedLeases> releasing = instance.BulkLeases.ReleaseAsync(leases);
                await lose(null);
                ReleasedLeases released = await Eventually.CompletesAsync("they are released", releasing);
                Assert.Equal(2, released.Released);
                Assert.Empty(released.Lost);
                Assert.Empty((await elsewhere.Locks.GetAsync("a", default)).Holders);
            }
        );

    [Fact]
    public Task Failed_batch_call_distinguishes_not_applied_from_unknown() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(network: network);
            string[] leases =
            [
                (await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("a", s_try, default))).LeaseId,
                (await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("b", s_try, default))).LeaseId,
            ];

            network.DropNextReply(RequestKind.Multi);
            network.Refuse(TimeSpan.FromSeconds(10));
            await Assert.ThrowsAsync<OutcomeUnknownException>(() => instance.BulkLeases.RenewAsync(leases, null, default));
            Assert.False(network.IsFaultWaiting);
            await Assert.ThrowsAsync<StoreUnavailableException>(() => instance.BulkLeases.ReleaseAsync(leases));
            await cluster.PassAsync(TimeSpan.FromSeconds(10));

            Assert.Equal(2, (await instance.BulkLeases.RenewAsync(leases, null, default)).Renewed.Count);
        });

    [Fact]
    public Task Batch_with_rejected_writes_is_reported_as_not_applied_only_if_no_lease_was_renewed() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            string denied = (await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("a", s_try, default))).LeaseId;
            string allowed = (await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("b", s_try, default))).LeaseId;
            string node = Assert.Single(await cluster.Observer.ReadHoldersAndWaitersAsync("a"));
            await cluster.Observer.AllowOnlyAsync($"/lockservice/locks/a/{node}", Permissions.Read);

            await Assert.ThrowsAsync<StoreUnavailableException>(() =>
                instance.BulkLeases.RenewAsync([denied, "unknown"], 2 * s_long, default)
            );
            await Assert.ThrowsAsync<OutcomeUnknownException>(() => instance.BulkLeases.RenewAsync([denied, allowed], 2 * s_long, default));

            Assert.Equal(s_long, (await instance.Locks.GetLeaseAsync(denied, default))!.Ttl);
            Assert.Equal(2 * s_long, (await instance.Locks.GetLeaseAsync(allowed, default))!.Ttl);
        });

    private static async Task<string> LockAsync(TestInstance instance, string name) =>
        (await TestInstances.GrantedAsync(instance.Locks.AcquireAsync(name, s_try, default))).LeaseId;
}
