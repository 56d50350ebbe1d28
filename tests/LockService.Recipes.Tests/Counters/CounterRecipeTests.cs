using LockService.Recipes.Counters;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Store.Reads;
using LockService.Testing;
using Xunit;
using static LockService.Recipes.Tests.Counters.CounterCalls;

namespace LockService.Recipes.Tests.Counters;

/// <summary>Tests how <see cref="CounterRecipe"/> increments, sets, reads and lists counters.</summary>
public sealed class CounterRecipeTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    private const string Path = "/lockservice/counters/c";

    private static readonly StateCondition s_mustExist = new(Exists: true);
    private static readonly StateCondition s_mustNotExist = new(Exists: false);

    [Fact]
    public async Task First_increment_creates_the_counter_in_kazoo_format()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        Assert.Null(await instance.Counters.GetAsync("c", CancellationToken.None));

        IncrementResult result = await instance.Counters.IncrementAsync(
            "c",
            new IncrementOptions { By = 5, Initial = 37 },
            CancellationToken.None
        );

        Assert.Equal(new IncrementResult(42, 37, InRange: true), result);
        Assert.Equal("42", await instance.TextAsync(Path));
        CounterState? state = await instance.Counters.GetAsync("c", CancellationToken.None);
        Assert.Equal(("c", 42), (state?.Name, state?.Value));
        Assert.Equal((await instance.Direct.ExistsAsync(Path))?.ModifiedZxid, state?.Version);
    }

    [Fact]
    public async Task Empty_counter_znode_from_kazoo_starts_at_the_initial_value()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.Counters.IncrementAsync("other", new IncrementOptions(), CancellationToken.None);
        await instance.Direct.CreateAsync(Path);

        Assert.Null(await instance.Counters.GetAsync("c", CancellationToken.None));
        Assert.Equal(
            11,
            (await instance.Counters.IncrementAsync("c", new IncrementOptions { Initial = 10 }, CancellationToken.None)).Value
        );
    }

    [Theory]
    [InlineData("1.5")]
    [InlineData("five")]
    [InlineData("5 until noon")]
    [InlineData("five until 90000")]
    [InlineData("9223372036854775808")]
    public async Task Znode_with_invalid_data_is_rejected_and_left_unchanged(string data)
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.Counters.IncrementAsync("other", new IncrementOptions(), CancellationToken.None);
        await instance.Direct.CreateAsync(Path, System.Text.Encoding.UTF8.GetBytes(data));

        await Assert.ThrowsAsync<UnreadableDataException>(() =>
            instance.Counters.IncrementAsync("c", new IncrementOptions(), CancellationToken.None)
        );
        await Assert.ThrowsAsync<UnreadableDataException>(() => instance.Counters.GetAsync("c", CancellationToken.None));
        await Assert.ThrowsAsync<UnreadableDataException>(() =>
            instance.Counters.RemoveAsync("c", new StateCondition(Versions: [1]), CancellationToken.None)
        );
        Assert.Equal(data, await instance.TextAsync(Path));
    }

    [Theory]
    [InlineData(10, 3, 12)]
    [InlineData(-10, -3, -12)]
    public async Task Increment_beyond_its_bounds_changes_nothing_and_returns_the_current_value(long start, long by, long bound)
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.Counters.IncrementAsync("c", new IncrementOptions { By = start }, CancellationToken.None);

        IncrementResult result = await instance.Counters.IncrementAsync(
            "c",
            new IncrementOptions
            {
                By = by,
                Min = Math.Min(bound, 0),
                Max = Math.Max(bound, 0),
            },
            CancellationToken.None
        );

        Assert.Equal(new IncrementResult(start, start, InRange: false), result);
        Assert.Equal($"{start}", await instance.TextAsync(Path));
    }

    [Theory]
    [InlineData(long.MaxValue, 1)]
    [InlineData(long.MinValue, -1)]
    [InlineData(-2, long.MinValue)]
    public async Task Increment_that_overflows_64_bits_changes_nothing(long start, long by)
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.Counters.IncrementAsync("c", new IncrementOptions { By = start }, CancellationToken.None);

        IncrementResult result = await instance.Counters.IncrementAsync("c", new IncrementOptions { By = by }, CancellationToken.None);

        Assert.Equal(new IncrementResult(start, start, InRange: false), result);
        Assert.Equal($"{start}", await instance.TextAsync(Path));
    }

    [Fact]
    public async Task Rejected_first_increment_does_not_create_the_counter()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);

        Assert.False((await instance.Counters.IncrementAsync("c", new IncrementOptions { Max = 0 }, CancellationToken.None)).InRange);

        Assert.Null(await instance.Counters.GetAsync("c", CancellationToken.None));
    }

    [Fact]
    public async Task Concurrent_increments_are_batched_and_get_distinct_values_in_arrival_order()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.Counters.IncrementAsync("c", new IncrementOptions(), CancellationToken.None);
        int versionBefore = (await instance.Direct.ExistsAsync(Path))!.Value.Version;

        IncrementResult[] results = await Task.WhenAll(
            Enumerable.Range(0, 1_000).Select(_ => instance.Counters.IncrementAsync("c", new IncrementOptions(), CancellationToken.None))
        );

        Assert.Equal(Enumerable.Range(2, 1_000).Select(value => (long)value), results.Select(result => result.Value));
        Assert.True((await instance.Direct.ExistsAsync(Path))!.Value.Version - versionBefore < 100, "they did not share changes");
    }

    [Fact]
    public async Task Each_batched_increment_is_checked_against_its_bounds()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);

        IncrementResult[] results = await Task.WhenAll(
            Enumerable
                .Range(0, 50)
                .Select(_ => instance.Counters.IncrementAsync("c", new IncrementOptions { Max = 10 }, CancellationToken.None))
        );

        Assert.Equal(10, results.Count(result => result.InRange));
        Assert.Equal("10", await instance.TextAsync(Path));
    }

    [Fact]
    public async Task Increment_is_not_rejected_on_a_stale_cached_value()
    {
        await using TestInstance one = await TestInstance.StartAsync(zookeeper);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
        await one.Counters.IncrementAsync("c", new IncrementOptions { By = 10 }, CancellationToken.None);
        await two.Counters.IncrementAsync("c", new IncrementOptions { By = -5 }, CancellationToken.None);

        IncrementResult result = await one.Counters.IncrementAsync("c", new IncrementOptions { Max = 10 }, CancellationToken.None);

        Assert.Equal(new IncrementResult(6, 5, InRange: true), result);
    }

    [Fact]
    public async Task Counter_deleted_directly_in_ZooKeeper_restarts_from_zero()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.Counters.IncrementAsync("c", new IncrementOptions { By = 10 }, CancellationToken.None);
        await instance.Direct.DeleteAsync(Path);

        Assert.Equal(1, (await instance.Counters.IncrementAsync("c", new IncrementOptions(), CancellationToken.None)).Value);
    }

    [Fact]
    public async Task Long_poll_for_a_value_range_can_start_before_the_counter_exists()
    {
        await using TestInstance one = await TestInstance.StartAsync(zookeeper);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
        TimeSpan wait = TimeSpan.FromMinutes(5);
        Task<CounterState?> exists = one.Counters.WaitAsync("latch", long.MinValue, long.MaxValue, null, wait, CancellationToken.None);
        Task<CounterState?> open = one.Counters.WaitAsync("latch", long.MinValue, 0, null, wait, CancellationToken.None);

        await two.Counters.SetAsync("latch", 2, StateCondition.None, null, CancellationToken.None);
        Assert.NotNull(await Eventually.CompletesAsync("the counter is there", exists));
        await two.Counters.IncrementAsync("latch", new IncrementOptions { By = -1 }, CancellationToken.None);
        Assert.False(open.IsCompleted, "the latch opened early");
        await two.Counters.IncrementAsync("latch", new IncrementOptions { By = -1 }, CancellationToken.None);

        Assert.Equal(0, (await Eventually.CompletesAsync("the latch opens", open))!.Value);
        Assert.Equal(0, (await one.Counters.WaitAsync("latch", 1, 2, null, TimeSpan.FromMilliseconds(1), CancellationToken.None))!.Value);
    }

    [Fact]
    public async Task Set_returns_the_same_state_as_a_later_read()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);

        CounterState? set = await SetAsync(instance, 5);

        Assert.Equal(set, await instance.Counters.GetAsync("c", CancellationToken.None));
        Assert.Equal("5", await instance.TextAsync(Path));
        CounterState? again = await SetAsync(instance, long.MinValue);
        Assert.True(again!.Version > set!.Version);
        Assert.Equal(again, await instance.Counters.GetAsync("c", CancellationToken.None));
    }

    [Fact]
    public async Task Preconditions_match_only_the_current_state()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        Assert.Null(await SetAsync(instance, 1, s_mustExist));
        Assert.Null(await SetAsync(instance, 1, new StateCondition(true, [1])));
        CounterState first = (await SetAsync(instance, 1, s_mustNotExist))!;
        Assert.Null(await SetAsync(instance, 2, s_mustNotExist));
        CounterState second = (await SetAsync(instance, 2, new StateCondition(true, [7, first.Version])))!;

        Assert.Null(await SetAsync(instance, 3, new StateCondition(true, [first.Version])));
        Assert.Equal(RemoveResult.ConditionFailed, await RemoveAsync(instance, new StateCondition(true, [first.Version])));
        Assert.Equal(second, await instance.Counters.GetAsync("c", CancellationToken.None));

        Assert.Equal(RemoveResult.Removed, await RemoveAsync(instance, new StateCondition(true, [second.Version])));
        Assert.Equal(RemoveResult.NotFound, await RemoveAsync(instance, new StateCondition(true, [second.Version])));
        Assert.NotNull(await SetAsync(instance, 4, s_mustNotExist));
    }

    [Fact]
    public async Task Precondition_is_not_evaluated_on_a_stale_cached_version()
    {
        await using TestInstance one = await TestInstance.StartAsync(zookeeper);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
        CounterState first = (await SetAsync(one, 1))!;
        CounterState second = (await SetAsync(two, 2))!;

        Assert.Null(await SetAsync(one, 3, new StateCondition(true, [first.Version])));
        Assert.NotNull(await SetAsync(one, 3, new StateCondition(true, [second.Version])));
    }

    [Fact]
    public async Task Only_one_of_many_concurrent_sets_on_the_same_version_succeeds()
    {
        await using TestInstance one = await TestInstance.StartAsync(zookeeper);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
        var condition = new StateCondition(true, [(await SetAsync(one, 0))!.Version]);

        CounterState?[] responses = await Task.WhenAll(Enumerable.Range(1, 40).Select(i => SetAsync(i % 2 == 0 ? one : two, i, condition)));

        CounterState winner = Assert.Single(responses.OfType<CounterState>());
        Assert.Equal(winner, await one.Counters.GetAsync("c", CancellationToken.None));
    }

    [Fact]
    public async Task Concurrent_sets_receive_distinct_versions()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        List<Task<CounterState?>> sets = [];
        List<Task<IncrementResult>> increments = [];
        for (int i = 0; i < 50; i++)
        {
            sets.Add(SetAsync(instance, i * 10));
            increments.Add(instance.Counters.IncrementAsync("c", new IncrementOptions(), CancellationToken.None));
        }

        long[] versions = [.. (await Task.WhenAll(sets)).Select(state => state!.Version)];
        IncrementResult[] results = await Task.WhenAll(increments);
        Assert.Equal(versions.Distinct().Order(), versions);
        Assert.Equal(Enumerable.Range(0, 50).Select(i => (i * 10) + 1L), results.Select(result => result.Value));
    }

    [Fact]
    public async Task List_pages_through_counters_and_omits_removed_ones()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        foreach (string name in new[] { "b:2", "a", "b:10", "b", "removed", "c" })
        {
            await instance.Counters.SetAsync(name, 1, StateCondition.None, CancellationToken.None);
        }

        await instance.Counters.RemoveAsync("removed", StateCondition.None, CancellationToken.None);
        await instance.Direct.CreateAsync("/lockservice/counters/b:invalid*name", "1"u8.ToArray());
        await instance.Direct.CreateAsync("/lockservice/counters/b:word", "one"u8.ToArray());
        await instance.Direct.CreateAsync("/lockservice/counters/b:parent", "1"u8.ToArray());
        await instance.Direct.CreateAsync("/lockservice/counters/b:parent/child");

        Page<CounterState> all = await instance.Counters.ListAsync("", "", 1_000, CancellationToken.None);
        Page<CounterState> first = await instance.Counters.ListAsync("b", "", 2, CancellationToken.None);
        Page<CounterState> second = await instance.Counters.ListAsync("b", first.Next!, 2, CancellationToken.None);

        Assert.Equal(["a", "b", "b:10", "b:2", "c"], all.Items.Select(item => item.Name));
        Assert.Null(all.Next);
        Assert.Equal(await instance.Counters.GetAsync("a", CancellationToken.None), all.Items[0]);
        Assert.Equal(["b", "b:10"], first.Items.Select(item => item.Name));
        Assert.Equal("b:10", first.Next);
        Assert.Equal(["b:2"], second.Items.Select(item => item.Name));
        Assert.Null(second.Next);
    }

    [Fact]
    public async Task List_is_empty_without_counters()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);

        Assert.Empty((await instance.Counters.ListAsync("", "", 1, CancellationToken.None)).Items);
    }

    [Theory]
    [InlineData(4)]
    [InlineData(6)]
    public Task Long_poll_waits_while_the_value_is_outside_its_range(long start) =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            await instance.Counters.SetAsync("c", start, StateCondition.None, default);
            Task<CounterState?> polling = instance.Counters.WaitAsync("c", 5, 5, null, TimeSpan.FromMinutes(1), default);
            await cluster.PassAsync(TimeSpan.FromSeconds(1));

            await instance.Counters.SetAsync("c", 5, StateCondition.None, default);

            Assert.Equal(5, (await polling)!.Value);
        });
}
