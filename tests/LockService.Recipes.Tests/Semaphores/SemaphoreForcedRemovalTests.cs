using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Termination;
using LockService.Recipes.Semaphores;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Store.Requests;
using LockService.ZooKeeper;
using Xunit;
using static LockService.Recipes.Tests.Leases.Persistence.Zxids;

namespace LockService.Recipes.Tests.Semaphores;

/// <summary>
/// Tests the forced removal of a semaphore by <see cref="SemaphoreRecipe"/> when it is retried, is interrupted or takes several
/// transactions.
/// </summary>
public sealed class SemaphoreForcedRemovalTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Keyed_forced_removal_revokes_all_leases_and_is_applied_once(bool isUsed) =>
        Scenario.RunAsync(async cluster =>
        {
            SemaphoreRecipe semaphores = cluster.Start().Semaphores;
            Task<RemoveResult> RemoveAsync() =>
                semaphores.RemoveAsync(
                    "s",
                    new ForceReleaseOptions { Caller = "me" },
                    StateCondition.None,
                    new KeyedRequest("test", "key", new byte[32])
                );
            await semaphores.SetAsync("s", 1, StateCondition.None, null, default);
            await (
                isUsed ? TestSemaphores.GrantedAsync(semaphores.AcquireAsync("s", TestSemaphores.Permits(), default)) : Task.CompletedTask
            );

            Assert.Equal(RemoveResult.Removed, await RemoveAsync());

            Assert.Empty((await cluster.Observer.QueueAsync("s", "semaphores")).Holders);
            PermitGrant later = await TestSemaphores.GrantedAsync(semaphores.AcquireAsync("s", TestSemaphores.Permits(limit: 1), default));
            Assert.Equal(RemoveResult.Removed, await RemoveAsync());
            Assert.NotNull(await semaphores.RenewAsync("s", later.LeaseId, null, default));
        });

    [Fact]
    public Task Forced_removal_that_is_cancelled_during_its_first_write_ends_all_leases() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            SemaphoreRecipe semaphores = cluster.Start(network: network).Semaphores;
            PermitOptions permit = TestSemaphores.Permits(limit: ForceRelease.MaxAtOnce + 1);
            await Task.WhenAll(
                Enumerable
                    .Range(0, ForceRelease.MaxAtOnce + 1)
                    .Select(_ => TestSemaphores.GrantedAsync(semaphores.AcquireAsync("s", permit, default)))
            );
            network.Latency = TimeSpan.FromMilliseconds(50);
            using var disconnect = new CancellationTokenSource();
            var force = new ForceReleaseOptions { Caller = "me" };

            Task<RemoveResult> removing = semaphores.RemoveAsync("s", force, StateCondition.None, null, disconnect.Token);
            while ((await cluster.Observer.QueueAsync("s", "semaphores")).Limit is not null)
            {
                await cluster.PassAsync(TimeSpan.FromMilliseconds(10));
            }

            await disconnect.CancelAsync();

            Assert.Equal(RemoveResult.Removed, await removing);
            Assert.Empty((await cluster.Observer.QueueAsync("s", "semaphores")).Holders);
        });

    [Fact]
    public Task Interrupted_forced_removal_that_took_effect_is_never_reported_as_not_applied() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            (SemaphoreRecipe here, SemaphoreRecipe elsewhere) = (cluster.Start(network: network).Semaphores, cluster.Start().Semaphores);
            await Outages.AtEveryMomentAsync(cluster, network, async (name, interrupt) =>
            {
                await elsewhere.SetAsync(name, 1, StateCondition.None, null, default);
                await TestSemaphores.GrantedAsync(elsewhere.AcquireAsync(name, TestSemaphores.Permits(), default));

                Exception? failure = await interrupt(() =>
                    here.RemoveAsync(name, new ForceReleaseOptions { Caller = "me" }, StateCondition.None, null)
                );

                Assert.False(
                    failure is StoreUnavailableException && (await cluster.Observer.QueueAsync(name, "semaphores")).Limit is null,
                    name
                );
            });
        });

    [Fact]
    public Task Force_removing_a_semaphore_never_leaves_holders_without_a_limit() =>
        Scenario.RunAsync(async cluster =>
        {
            SemaphoreRecipe semaphores = await SemaphoreWithHoldersAsync(cluster, 3);
            using Watch firstChange = (await cluster.Observer.WatchExistsAsync("/lockservice/semaphores/s")).Watch;

            await semaphores.RemoveAsync("s", new ForceReleaseOptions { Caller = "me" }, StateCondition.None, NewKey());

            Assert.Equal(WatchEventType.NodeDeleted, (await firstChange.Changed).Type);
            Assert.NotEqual(0, await RecordZxidAsync(cluster));
        });

    [Fact]
    public Task Force_removing_a_semaphore_with_more_holders_than_fit_in_one_transaction_ends_all_leases() =>
        Scenario.RunAsync(async cluster =>
        {
            SemaphoreRecipe semaphores = await SemaphoreWithHoldersAsync(cluster, ForceRelease.MaxAtOnce + 1);

            RemoveResult result = await semaphores.RemoveAsync(
                "s",
                new ForceReleaseOptions { Caller = "me" },
                StateCondition.None,
                NewKey()
            );

            Assert.Equal(RemoveResult.Removed, result);
            Assert.Null(await cluster.Observer.ExistsAsync("/lockservice/semaphores/s"));
            Assert.NotEqual(0, await RecordZxidAsync(cluster));
        });

    [Fact]
    public Task Force_removing_a_semaphore_in_several_transactions_spares_the_lease_of_a_client_that_recreates_it() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            network.Latency = TimeSpan.FromMilliseconds(5);
            SemaphoreRecipe remover = cluster.Start(network: network).Semaphores;
            SemaphoreRecipe other = await SemaphoreWithHoldersAsync(cluster, ForceRelease.MaxAtOnce + 1);
            using Watch firstChange = (await cluster.Observer.WatchExistsAsync("/lockservice/semaphores/s")).Watch;
            Task<RemoveResult> removal = remover.RemoveAsync("s", new ForceReleaseOptions { Caller = "me" }, StateCondition.None, NewKey());

            // Stall the removal after its first transaction, which removes the limit and all leases but one.
            await firstChange.Changed;
            network.Stall(TimeSpan.FromSeconds(1));
            PermitGrant later = await TestSemaphores.GrantedAsync(other.AcquireAsync("s", TestSemaphores.Permits(limit: 2), default));
            Assert.False(removal.IsCompleted);

            Assert.Equal(RemoveResult.Removed, await removal);
            Assert.NotNull(await other.RenewAsync("s", later.LeaseId, null, default));
            Assert.Single((await other.GetAsync("s", default))!.Holders);
            Assert.NotEqual(0, await RecordZxidAsync(cluster));
        });

    private static async Task<SemaphoreRecipe> SemaphoreWithHoldersAsync(VirtualCluster cluster, int holders)
    {
        SemaphoreRecipe semaphores = cluster.Start().Semaphores;
        await semaphores.SetAsync("s", holders, StateCondition.None, null, default);
        for (int i = 0; i < holders; i++)
        {
            await TestSemaphores.GrantedAsync(semaphores.AcquireAsync("s", TestSemaphores.Permits(), default));
        }

        return semaphores;
    }
}
