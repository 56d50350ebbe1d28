using LockService.Recipes;
using LockService.Simulation.Scenarios;
using LockService.Store.Commit;
using LockService.Store.Documents;
using LockService.Store.Reads;
using Xunit;

namespace LockService.Store.Tests.Documents;

/// <summary>Tests how <see cref="ObsoleteZnodeDeleter"/> batches its deletions.</summary>
public sealed class ObsoleteZnodeDeleterTests
{
    [Fact]
    public Task Changed_znode_is_spared_and_the_others_are_deleted_in_batches_of_1000() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            await cluster.Observer.CreateAsync("/d");
            string[] paths = [.. Enumerable.Range(0, 1_001).Select(i => $"/d/{i}")];
            await Task.WhenAll(paths.Select(path => cluster.Observer.CreateAsync(path)));
            ObsoleteZnodeDeleter deleter = await ObsoleteZnodeDeleter.BeginAsync(
                "/d",
                instance.Get<StoreClient>(),
                instance.Get<CommitPipelines>(),
                cluster.Clock,
                default
            );
            await cluster.Observer.SetDataAsync("/d/7", "1"u8.ToArray(), 0);

            await deleter.DeleteAsync(paths.Select(path => (path, 0)), default);

            Assert.Equal(["7"], (await cluster.Observer.GetChildrenAsync("/d"))!.Names);

            // The directory's version counts the transactions.
            Assert.Equal(2, (await cluster.Observer.ExistsAsync("/d"))?.Version);
        });
}
