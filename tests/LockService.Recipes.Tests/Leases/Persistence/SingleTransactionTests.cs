using LockService.Recipes.Elections;
using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Preview.Once;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using Xunit;
using static LockService.Recipes.Tests.Leases.Persistence.Zxids;

namespace LockService.Recipes.Tests.Leases.Persistence;

/// <summary>Tests that a request that changes a lease and other znodes does so in one transaction.</summary>
/// <remarks>The tests check this mostly by comparing the znodes' zxids.</remarks>
public sealed class SingleTransactionTests
{
    [Fact]
    public Task Removing_a_once_value_replaces_the_loader_and_writes_the_idempotency_record_atomically() =>
        Scenario.RunAsync(async cluster =>
        {
            OnceRecipe once = cluster.Start().Once;
            var options = new AcquireOptions { Owner = "loader" };
            var first = Assert.IsType<OnceResult.Loader>(await once.GetAsync("v", options, default));
            await once.PublishAsync("v", first.Grant.LeaseId, "1"u8.ToArray(), TimeSpan.FromMilliseconds(100), null, default);
            await cluster.PassAsync(TimeSpan.FromMilliseconds(500));
            Assert.IsType<OnceResult.Loader>(await once.GetAsync("v", options, default));
            Task<OnceResult> next = once.GetAsync("v", options with { Wait = TimeSpan.FromMinutes(1) }, default);
            await cluster.PassAsync(TimeSpan.FromMilliseconds(500));

            await once.RemoveAsync("v", new ForceReleaseOptions { Caller = "me", Key = NewKey() }, default);

            long zxid = await RecordZxidAsync(cluster);
            Assert.Equal(zxid, (await StatAsync(cluster, "once-values/v")).ModifiedZxid);
            Assert.Equal(zxid, Assert.IsType<OnceResult.Loader>(await next).Grant.FencingToken);
        });

    [Fact]
    public Task Campaigning_again_changes_the_value_and_renews_the_lease_in_the_same_transaction() =>
        Scenario.RunAsync(async cluster =>
        {
            ElectionRecipe elections = cluster.Start().Elections;
            Leadership leader = await TestElections.ElectedAsync(elections.CampaignAsync("e", TestElections.Candidate("a"), default));
            CampaignOptions again = TestElections.Candidate("a") with { LeaseId = leader.LeaseId, Value = "2"u8.ToArray(), Key = NewKey() };

            Assert.Equal(leader.Term, (await TestElections.ElectedAsync(elections.CampaignAsync("e", again, default))).Term);

            long zxid = await RecordZxidAsync(cluster);
            Assert.Equal(zxid, (await StatAsync(cluster, "elections/e")).ModifiedZxid);
            Assert.Equal(
                zxid,
                (await StatAsync(cluster, $"elections/e/{LeaseId.Parse("/lockservice", leader.LeaseId)!.Node}")).ModifiedZxid
            );

            // Once the lease has ended, the record is not reported as replayed.
            Assert.True(await elections.ResignAsync("e", leader.LeaseId));
            CampaignOptions retry = again with { Key = NewKey() };
            Assert.IsNotType<CampaignResult.Elected>(await elections.CampaignAsync("e", retry, default));
            Assert.False(retry.Key.Replayed);
        });
}
