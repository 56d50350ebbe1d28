using LockService.Recipes;
using LockService.Recipes.Counters;
using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Commit;
using LockService.Store.Documents;
using LockService.Store.Transactions;
using LockService.Testing;
using Xunit;

namespace LockService.Store.Tests.Documents;

/// <summary>Tests that <see cref="DocumentParticipant{T, TOutcome}"/> gives a transaction a consistent state.</summary>
public sealed class DocumentParticipantTests
{
    [Fact]
    public Task Snapshot_is_taken_again_if_the_pages_of_a_lock_are_deleted_before_they_are_read() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            await using CoordinationInstance writer = cluster.StartWithoutSweeps();
            var shared = new AcquireOptions { Owner = new string('x', 200), Mode = LockMode.Shared };
            LeaseGrant[] grants = await Task.WhenAll(
                Enumerable.Range(0, 100).Select(_ => TestInstances.GrantedAsync(writer.Locks.AcquireAsync("l", shared, default)))
            );
            var counter = instance.Counters.Enlist("c");
            var document = instance.Get<LeaseStore>().Of(LeaseKind.Lock).Documents.Enlist("l");

            network.StallAtNext(RequestKind.MultiRead, TimeSpan.FromSeconds(0.2));
            Task reading = instance
                .Get<TransactionRunner>()
                .RunAsync([counter, document], () => false, _ => { }, instance.Get<CommitPipelines>().NewDeadline());
            await cluster.PassAsync(TimeSpan.FromSeconds(0.1));
            await writer.Counters.IncrementAsync("c", new IncrementOptions(), default);
            Assert.All(await Task.WhenAll(grants.Select(grant => writer.Locks.ReleaseAsync("l", grant.LeaseId))), Assert.True);

            await reading;
            Assert.Empty(document.Current.Content?.Holders ?? []);
            Assert.Equal(1, counter.Current.Content?.Value);
        });

    /// <summary>ZooKeeper takes -1 for "any version", so the transaction's check would not expose a stale cache.</summary>
    [Fact]
    [Trait("Category", "Integration")]
    public async Task Transaction_does_not_decide_on_cached_state_at_version_minus_one()
    {
        const string Path = "/lockservice/counters/c";
        await using ZooKeeperServer server = await ZooKeeperServer.StartNewAsync();
        await using (TestInstance creator = await TestInstance.StartAsync(server, chroot: ""))
        {
            await creator.Counters.IncrementAsync("c", new IncrementOptions(), default);
        }

        await server.RestartWithVersionsAsync((Path, "100"u8.ToArray(), -1));
        await using TestInstance instance = await TestInstance.StartAsync(server, chroot: "");
        Assert.False((await instance.Counters.IncrementAsync("c", new IncrementOptions { Max = 100 }, default)).InRange);
        await instance.Direct.SetDataAsync(Path, "200"u8.ToArray(), -1);
        var counter = instance.Counters.Enlist("c");

        CommitResult? written = await instance
            .Get<TransactionRunner>()
            .RunAsync([counter], () => counter.ReadAndRequireUnchanged().Content?.Value == 100, _ => { }, instance.Pipelines.NewDeadline());

        Assert.Null(written);
    }
}
