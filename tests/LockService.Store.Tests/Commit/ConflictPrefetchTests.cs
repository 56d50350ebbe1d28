using LockService.Recipes;
using LockService.Simulation.Scenarios;
using LockService.Store.Commit;
using LockService.ZooKeeper;
using Xunit;
using static LockService.Store.Tests.Commit.TestWrites;

namespace LockService.Store.Tests.Commit;

/// <summary>Tests that <see cref="ConflictPrefetch"/> predicts no wrong error.</summary>
public sealed class ConflictPrefetchTests
{
    [Fact]
    public Task Writes_behind_conflicts_get_the_results_that_ZooKeeper_would_give_them() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            CommitPipelines pipelines = instance.Get<CommitPipelines>();
            pipelines.SimulateHeavyLoad();
            await Task.WhenAll(((string[])["/a", "/b", "/c", "/c/child"]).Select(path => pipelines.CommitAsync(Creation(path), default)));
            (AtomicWrite Write, ErrorCode Error)[] writes =
            [
                // The pipeline predicts conflicts from its second failed attempt on.
                (New().Check("/a", 7), ErrorCode.BadVersion),
                (New().Check("/a", 7), ErrorCode.BadVersion),
                (New().Check("/a", -1), ErrorCode.Ok),
                (New().SetData("/a", default, 0), ErrorCode.Ok),
                (New().Check("/a", 1), ErrorCode.Ok),
                (New().SetData("/b", default, 0).Check("/b", 1), ErrorCode.Ok),
                (Creation("/new").Create("/new/1", default, CreateMode.Persistent), ErrorCode.Ok),
                (Creation("/new/2"), ErrorCode.Ok),
                (New().Delete("/c", 0).Check("/missing", -1), ErrorCode.NotEmpty),
            ];

            CommitResult[] results = await Task.WhenAll(writes.Select(entry => pipelines.CommitAsync(entry.Write, default)));

            Assert.Equal(writes.Select(entry => entry.Error), results.Select(result => result.Error));

            static AtomicWrite New() => new("/r");
        });
}
