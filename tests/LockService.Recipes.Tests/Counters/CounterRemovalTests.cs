using LockService.Recipes.Counters;
using LockService.Recipes.Testing;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Testing;
using Xunit;
using static LockService.Recipes.Tests.Counters.CounterCalls;

namespace LockService.Recipes.Tests.Counters;

/// <summary>
/// Tests how <see cref="CounterRecipe"/> removes a counter, and when the sweep deletes the empty znode that remains
/// (<see cref="TombstoneSweep"/>).
/// </summary>
public sealed class CounterRemovalTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    private const string Path = "/lockservice/counters/c";

    [Fact]
    public async Task Removed_counter_is_not_found_and_its_znode_version_keeps_counting()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        CounterState? before = await SetAsync(instance, 5);

        Assert.Equal(RemoveResult.Removed, await RemoveAsync(instance));

        Assert.Null(await instance.Counters.GetAsync("c", CancellationToken.None));
        Assert.Empty((await instance.Counters.ListAsync("", "", 10, CancellationToken.None)).Items);
        Assert.Equal(RemoveResult.NotFound, await RemoveAsync(instance));
        Assert.Equal(
            new IncrementResult(8, 7, InRange: true),
            await instance.Counters.IncrementAsync("c", new IncrementOptions { Initial = 7 }, CancellationToken.None)
        );
        Assert.True((await instance.Counters.GetAsync("c", CancellationToken.None))!.Version > before!.Version);
        Assert.Equal(2, (await instance.Direct.ExistsAsync(Path))?.Version);
    }

    [Fact]
    public async Task Increment_with_a_version_cached_before_a_removal_applies_to_the_recreated_counter()
    {
        await using TestInstance one = await TestInstance.StartAsync(zookeeper);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
        for (int i = 0; i < 3; i++)
        {
            await one.Counters.IncrementAsync("c", new IncrementOptions { By = 10 }, CancellationToken.None);
        }

        // The first instance has cached version 2 of the znode. If the removal deleted the znode, the three sets would re-create it and
        // bring it to version 2 again, and a write based on the stale cache would pass its version check (the ABA problem). The removal
        // therefore leaves an empty znode (a tombstone), whose version keeps increasing.
        await RemoveAsync(two);
        for (int i = 0; i < 3; i++)
        {
            await SetAsync(two, 5);
        }

        Assert.Equal(
            new IncrementResult(6, 5, InRange: true),
            await one.Counters.IncrementAsync("c", new IncrementOptions(), CancellationToken.None)
        );
    }

    [Fact]
    public async Task Znode_with_children_is_rejected_as_foreign_and_left_unchanged()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.Counters.IncrementAsync("other", new IncrementOptions(), CancellationToken.None);
        await instance.Direct.CreateAsync(Path, "1"u8.ToArray());
        await instance.Direct.CreateAsync($"{Path}/child");

        await Assert.ThrowsAsync<UnreadableDataException>(() =>
            instance.Counters.IncrementAsync("c", new IncrementOptions(), CancellationToken.None)
        );
        await Assert.ThrowsAsync<UnreadableDataException>(() => instance.Counters.GetAsync("c", CancellationToken.None));
        await Assert.ThrowsAsync<UnreadableDataException>(() => SetAsync(instance, 2));
        await Assert.ThrowsAsync<UnreadableDataException>(() => RemoveAsync(instance));
        Assert.Equal("1", await instance.TextAsync(Path));
    }

    [Fact]
    public async Task Tombstone_is_deleted_after_it_was_seen_unchanged_for_its_retention()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        var clock = new FaultyClock(TimeProvider.System);
        TombstoneSweep sweeper = Sweeper(instance, clock);
        await SetAsync(instance, 1);
        await RemoveAsync(instance);
        await SweepForAsync(sweeper, clock, TombstoneSweep.Kept - TimeSpan.FromMinutes(1));
        Assert.NotNull(await instance.Direct.ExistsAsync(Path));

        await SetAsync(instance, 2);
        await RemoveAsync(instance);
        await SweepForAsync(sweeper, clock, TombstoneSweep.Kept - TimeSpan.FromMinutes(1));
        Assert.NotNull(await instance.Direct.ExistsAsync(Path));
        await SweepForAsync(sweeper, clock, TimeSpan.FromMinutes(2));

        Assert.Null(await instance.Direct.ExistsAsync(Path));
        Assert.Equal(1, (await instance.Counters.IncrementAsync("c", new IncrementOptions(), CancellationToken.None)).Value);
    }

    [Fact]
    public async Task Tombstone_is_deleted_however_long_the_pause_between_two_sweeps()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        var clock = new FaultyClock(TimeProvider.System);
        TombstoneSweep sweeper = Sweeper(instance, clock);
        await SetAsync(instance, 1);
        await RemoveAsync(instance);
        await sweeper.SweepAsync(CancellationToken.None);
        clock.MonotonicOffset += TombstoneSweep.Kept * 2;

        await sweeper.SweepAsync(CancellationToken.None);

        Assert.Null(await instance.Direct.ExistsAsync(Path));
    }

    [Fact]
    public async Task Sweep_keeps_live_counters_and_empty_znodes_created_by_kazoo()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        var clock = new FaultyClock(TimeProvider.System);
        await SetAsync(instance, 1);
        await instance.Direct.CreateAsync("/lockservice/counters/kazoo");

        await SweepForAsync(Sweeper(instance, clock), clock, TombstoneSweep.Kept * 2);

        Assert.NotNull(await instance.Direct.ExistsAsync(Path));
        Assert.NotNull(await instance.Direct.ExistsAsync("/lockservice/counters/kazoo"));
    }

    [Fact]
    public async Task Large_directory_is_scanned_less_often_and_its_tombstones_are_still_deleted()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        var clock = new FaultyClock(TimeProvider.System);
        var sweeper = new TombstoneSweep(
            "/lockservice/counters",
            instance.Store,
            instance.Pipelines,
            instance.Options with
            {
                ScannedPerSweep = 1,
            },
            clock
        );
        await Task.WhenAll(
            Enumerable.Range(0, 10).Select(i => instance.Counters.SetAsync($"live-{i}", 1, StateCondition.None, CancellationToken.None))
        );
        await SetAsync(instance, 1);
        await sweeper.SweepAsync(CancellationToken.None);
        await RemoveAsync(instance);

        await SweepForAsync(sweeper, clock, TimeSpan.FromMinutes(9));
        Assert.NotNull(await instance.Direct.ExistsAsync(Path));

        await SweepForAsync(sweeper, clock, TombstoneSweep.Kept);
        Assert.Null(await instance.Direct.ExistsAsync(Path));
    }

    [Fact]
    public async Task Recreated_counter_has_a_higher_version_than_before()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.Counters.IncrementAsync("c", new IncrementOptions(), CancellationToken.None);
        CounterState before = (await instance.Counters.GetAsync("c", CancellationToken.None))!;
        await instance.Direct.DeleteAsync("/lockservice/counters/c");
        await instance.Counters.IncrementAsync("c", new IncrementOptions(), CancellationToken.None);

        CounterState after = (await instance.Counters.GetAsync("c", CancellationToken.None))!;

        Assert.Equal(before.Value, after.Value);
        Assert.True(after.Version > before.Version);
    }

    private static TombstoneSweep Sweeper(TestInstance instance, TimeProvider clock) =>
        new("/lockservice/counters", instance.Store, instance.Pipelines, instance.Options, clock);

    /// <summary>Sweeps once a minute for the given time, including at its start and its end.</summary>
    private static async Task SweepForAsync(TombstoneSweep sweeper, FaultyClock clock, TimeSpan time)
    {
        await sweeper.SweepAsync(CancellationToken.None);
        for (TimeSpan passed = TimeSpan.Zero; passed < time; passed += TimeSpan.FromMinutes(1))
        {
            clock.MonotonicOffset += TimeSpan.FromMinutes(1);
            await sweeper.SweepAsync(CancellationToken.None);
        }
    }
}
