using LockService.Recipes;
using LockService.Simulation.Scenarios;
using LockService.Store.Commit;
using LockService.Store.Documents;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Store.Tests.Documents;

/// <summary>Tests how <see cref="DocumentNode{T}"/> follows the version of its znode through a wraparound.</summary>
public sealed class DocumentNodeTests
{
    private const string Path = "/lockservice/counters/c";

    [Fact]
    public void Znode_is_recreated_before_its_version_reaches_minus_one()
    {
        var last = new DocumentNode<long?>(7, -2, 100, 1_000);
        CommitResult written = new(ErrorCode.Ok, -1, 101) { CommittedAtMs = 1_001 };

        AtomicWrite change = last.AddChangeTo(new AtomicWrite(Path), "8"u8.ToArray(), Path);

        Assert.True(change.Operations[0] is WriteOperation.Delete { Path: Path, Version: -2 });
        Assert.IsType<WriteOperation.Create>(change.Operations[1]);
        Assert.Equal(new DocumentNode<long?>(8, 0, 101, 1_001), last.After(8, written));
        Assert.Equal(int.MinValue, new DocumentNode<long?>(7, int.MaxValue, 100, 1_000).After(8, written).Version);
    }

    /// <summary>The sweep would never delete a znode that was re-created empty.</summary>
    [Fact]
    public void Removal_at_the_last_version_leaves_no_znode()
    {
        var last = new DocumentNode<long?>(7, -2, 100, 1_000);

        AtomicWrite removal = last.AddChangeTo(new AtomicWrite(Path), default, Path);

        Assert.True(removal.Operations is [WriteOperation.Delete { Path: Path, Version: -2 }]);
        Assert.Null(last.After(null, new CommitResult(ErrorCode.Ok, -1, 101)).Version);
    }

    [Fact]
    public Task Change_and_removal_at_version_minus_one_fail_if_the_znode_has_changed() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            Assert.NotNull(await instance.Counters.SetAsync("c", 8, StateCondition.None, null, default));
            var removal = new AtomicWrite(Path);
            var stale = new DocumentNode<long?>(7, -1, 100, 1_000);
            stale.AddRemovalTo(removal, Path);
            AtomicWrite change = stale.AddChangeTo(new AtomicWrite(Path), "9"u8.ToArray(), Path);

            Assert.Equal(ErrorCode.BadVersion, (await instance.Get<CommitPipelines>().CommitAsync(change, default)).Error);
            Assert.Equal(ErrorCode.BadVersion, (await instance.Get<CommitPipelines>().CommitAsync(removal, default)).Error);
        });
}
