using LockService.Recipes;
using LockService.Recipes.Counters;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Commit;
using LockService.Store.Documents;
using LockService.Store.Reads;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Store.Tests.Documents;

/// <summary>
/// Tests that <see cref="ChildlessDocumentPolicy{T}"/> and <see cref="ObsoleteZnodeDeleter"/> detect a znode that was re-created while the
/// instance that had read it was frozen (the ABA problem).
/// </summary>
public sealed class RecreatedDocumentTests
{
    private const string Path = "/lockservice/counters/c";

    private static readonly TimeSpan s_untilSwept = TimeSpan.FromMinutes(6);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Increment_after_a_freeze_counts_from_the_recreated_counter(bool losesSession) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance sweeping = cluster.Start();
            VirtualNetwork network = cluster.NewNetwork();
            var clock = new FaultyClock(cluster.Clock);
            await using var frozen = new CoordinationInstance(
                cluster.Options(network),
                clock,
                cluster.NewLogs(),
                runsBackgroundTasks: false
            );
            await frozen.Counters.IncrementAsync("c", new IncrementOptions(), default);

            clock.Suspend();
            network.Stall(losesSession ? s_untilSwept : TimeSpan.Zero);
            await sweeping.Counters.RemoveAsync("c", StateCondition.None, default);
            await cluster.PassAsync(s_untilSwept);
            Assert.Null(await cluster.Observer.ExistsAsync(Path));
            await sweeping.Counters.SetAsync("c", 1000, StateCondition.None, default);
            await cluster.PassAsync(TimeSpan.FromSeconds(10));
            clock.Resume();

            Assert.Equal(1001, (await frozen.Counters.IncrementAsync("c", new IncrementOptions(), default)).Value);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Version_from_an_expired_session_is_not_used_in_the_next(bool isWriteQueued) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            var clock = new FaultyClock(cluster.Clock);
            CoordinationOptions options = cluster.Options(network) with { SessionTimeout = TimeSpan.FromSeconds(4) };
            await using var frozen = new CoordinationInstance(options, clock, cluster.NewLogs(), runsBackgroundTasks: false);
            await frozen.Counters.IncrementAsync("c", new IncrementOptions(), default);

            clock.Suspend();
            network.Refuse(TimeSpan.FromSeconds(30));
            network.Cut();
            Task<IncrementResult>? queued = isWriteQueued ? frozen.Counters.IncrementAsync("c", new IncrementOptions(), default) : null;

            // An operator replaces the znode, which bypasses the directory's version.
            await cluster.Observer.DeleteAsync(Path);
            await cluster.Observer.CreateAsync(Path, "1000"u8.ToArray(), CreateMode.Persistent);
            await cluster.PassAsync(TimeSpan.FromMinutes(1));
            clock.Resume();

            Assert.Equal(1001, (await (queued ?? frozen.Counters.IncrementAsync("c", new IncrementOptions(), default))).Value);
        });

    [Fact]
    public Task Frozen_sweep_does_not_delete_a_counter_that_was_recreated_with_the_version_of_its_tombstone() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance sweeping = cluster.Start();
            await using CoordinationInstance frozen = cluster.StartWithoutSweeps();
            await sweeping.Counters.SetAsync("c", 1, StateCondition.None, default);
            await sweeping.Counters.RemoveAsync("c", StateCondition.None, default);
            ObsoleteZnodeDeleter deleter = await ObsoleteZnodeDeleter.BeginAsync(
                "/lockservice/counters",
                frozen.Get<StoreClient>(),
                frozen.Get<CommitPipelines>(),
                cluster.Clock,
                default
            );
            int tombstoneVersion = (await cluster.Observer.ExistsAsync(Path))!.Value.Version;

            await cluster.PassAsync(s_untilSwept);
            await sweeping.Counters.SetAsync("c", 999, StateCondition.None, default);
            await sweeping.Counters.IncrementAsync("c", new IncrementOptions(), default);
            Assert.Equal(tombstoneVersion, (await cluster.Observer.ExistsAsync(Path))!.Value.Version);
            await deleter.DeleteAsync([(Path, tombstoneVersion)], default);

            Assert.Equal(1000, (await sweeping.Counters.GetAsync("c", default))?.Value);
        });
}
