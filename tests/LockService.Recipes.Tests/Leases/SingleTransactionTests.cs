using LockService.Recipes.Elections;
using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Termination;
using LockService.Recipes.Preview.Once;
using LockService.Recipes.Semaphores;
using LockService.Recipes.Testing;
using LockService.Recipes.Tests.Semaphores;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using LockService.Store.Requests;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Recipes.Tests.Leases;

/// <summary>
/// Requests that change several znodes do so in one transaction. The tests check this mostly by comparing the znodes' zxids.
/// </summary>
public sealed class SingleTransactionTests
{
    private static readonly KeyedRequest s_key = TestKeys.Request("k");

    [Fact]
    public Task Removing_a_once_value_replaces_the_loader_and_writes_the_idempotency_record_atomically() =>
        Scenario.RunAsync(async site =>
        {
            OnceRecipe once = site.Start().Once;
            var options = new AcquireOptions { Owner = "loader" };
            var first = Assert.IsType<OnceResult.Loader>(await once.GetAsync("v", options, default));
            await once.PublishAsync("v", first.Grant.LeaseId, "1"u8.ToArray(), TimeSpan.FromMilliseconds(100), null, default);
            await site.PassAsync(TimeSpan.FromMilliseconds(500));
            Assert.IsType<OnceResult.Loader>(await once.GetAsync("v", options, default));
            Task<OnceResult> next = once.GetAsync("v", options with { Wait = TimeSpan.FromMinutes(1) }, default);
            await site.PassAsync(TimeSpan.FromMilliseconds(500));

            await once.RemoveAsync("v", new ForceReleaseOptions { Caller = "me", Key = NewKey() }, default);

            long zxid = await RecordZxidAsync(site);
            Assert.Equal(zxid, (await StatAsync(site, "once-values/v")).ModifiedZxid);
            Assert.Equal(zxid, Assert.IsType<OnceResult.Loader>(await next).Grant.FencingToken);
        });

    [Fact]
    public Task Force_removing_a_semaphore_never_leaves_holders_without_a_limit() =>
        Scenario.RunAsync(async site =>
        {
            SemaphoreRecipe semaphores = await SemaphoreWithHoldersAsync(site, 3);
            using Watch firstChange = (await site.Observer.WatchExistsAsync("/lockservice/semaphores/s")).Watch;

            await semaphores.RemoveAsync("s", new ForceReleaseOptions { Caller = "me" }, StateCondition.None, NewKey());

            Assert.Equal(WatchEventType.NodeDeleted, (await firstChange.Changed).Type);
            Assert.NotEqual(0, await RecordZxidAsync(site));
        });

    [Fact]
    public Task Force_removing_a_semaphore_with_more_holders_than_fit_in_one_transaction_ends_all_leases() =>
        Scenario.RunAsync(async site =>
        {
            SemaphoreRecipe semaphores = await SemaphoreWithHoldersAsync(site, ForceRelease.MaxAtOnce + 1);

            RemoveResult result = await semaphores.RemoveAsync(
                "s",
                new ForceReleaseOptions { Caller = "me" },
                StateCondition.None,
                NewKey()
            );

            Assert.Equal(RemoveResult.Removed, result);
            Assert.Null(await site.Observer.ExistsAsync("/lockservice/semaphores/s"));
            Assert.NotEqual(0, await RecordZxidAsync(site));
        });

    [Fact]
    public Task Force_removing_a_semaphore_in_several_transactions_spares_the_lease_of_a_client_that_recreates_it() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            network.Latency = TimeSpan.FromMilliseconds(5);
            SemaphoreRecipe remover = site.Start(network: network).Semaphores;
            SemaphoreRecipe other = await SemaphoreWithHoldersAsync(site, ForceRelease.MaxAtOnce + 1);
            using Watch firstChange = (await site.Observer.WatchExistsAsync("/lockservice/semaphores/s")).Watch;
            Task<RemoveResult> removal = remover.RemoveAsync("s", new ForceReleaseOptions { Caller = "me" }, StateCondition.None, NewKey());

            // Stall the removal after its first transaction, which removes the limit and all leases but one.
            await firstChange.Changed;
            network.Stall(TimeSpan.FromSeconds(1));
            PermitGrant later = await SemaphoreTests.GrantedAsync(other.AcquireAsync("s", SemaphoreTests.Permits(limit: 2), default));
            Assert.False(removal.IsCompleted);

            Assert.Equal(RemoveResult.Removed, await removal);
            Assert.NotNull(await other.RenewAsync("s", later.LeaseId, null, default));
            Assert.Single((await other.GetAsync("s", default))!.Holders);
            Assert.NotEqual(0, await RecordZxidAsync(site));
        });

    [Fact]
    public Task Campaigning_again_changes_the_value_and_renews_the_lease_in_the_same_transaction() =>
        Scenario.RunAsync(async site =>
        {
            ElectionRecipe elections = site.Start().Elections;
            Leadership leader = await TestElections.ElectedAsync(elections.CampaignAsync("e", TestElections.Candidate("a"), default));
            CampaignOptions again = TestElections.Candidate("a") with { LeaseId = leader.LeaseId, Value = "2"u8.ToArray(), Key = NewKey() };

            Assert.Equal(leader.Term, (await TestElections.ElectedAsync(elections.CampaignAsync("e", again, default))).Term);

            long zxid = await RecordZxidAsync(site);
            Assert.Equal(zxid, (await StatAsync(site, "elections/e")).ModifiedZxid);
            Assert.Equal(zxid, (await StatAsync(site, $"elections/e/{Lease.Parse("/lockservice", leader.LeaseId)!.Node}")).ModifiedZxid);
        });

    private static async Task<SemaphoreRecipe> SemaphoreWithHoldersAsync(VirtualSite site, int holders)
    {
        SemaphoreRecipe semaphores = site.Start().Semaphores;
        await semaphores.SetAsync("s", holders, StateCondition.None, null, default);
        for (int i = 0; i < holders; i++)
        {
            await SemaphoreTests.GrantedAsync(semaphores.AcquireAsync("s", SemaphoreTests.Permits(), default));
        }

        return semaphores;
    }

    private static KeyedRequest NewKey() => TestKeys.Request("k");

    private static async Task<long> RecordZxidAsync(VirtualSite site) =>
        (await StatAsync(site, $"idempotency/{s_key.Shard}/{s_key.Digest}")).CreatedZxid;

    private static async Task<Stat> StatAsync(VirtualSite site, string path) =>
        (await site.Observer.GetDataAsync($"/lockservice/{path}"))!.Stat;
}
