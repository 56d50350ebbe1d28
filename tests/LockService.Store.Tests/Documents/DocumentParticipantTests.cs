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
}
