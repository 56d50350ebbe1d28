using LockService.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests;

/// <summary>
/// The server keeps one registration per connection and path, so it must be removed only with the last watch that shares it.
/// </summary>
public abstract class WatchRemovalTests(ZooKeeperFixture zookeeper)
{
    private ZooKeeperFixture Fixture => zookeeper;

    [Theory]
    [InlineData(WatcherType.Data)]
    [InlineData(WatcherType.Children)]
    public async Task Removing_the_last_one_shot_watch_of_a_type_removes_the_server_registration(WatcherType type)
    {
        await using var client = new ZooKeeperClient(await Fixture.NewOptionsAsync());
        await client.CreateAsync("/n");
        Watch first = await SetAsync(client, type);
        Watch second = await SetAsync(client, type);
        WatcherType other = type == WatcherType.Data ? WatcherType.Children : WatcherType.Data;
        await SetAsync(client, other);

        await first.RemoveAsync();
        Assert.True(await client.HasWatchAsync("/n", type));
        await second.RemoveAsync();

        Assert.False(await client.HasWatchAsync("/n", type));
        Assert.True(await client.HasWatchAsync("/n", other));
        Assert.True(await client.HasWatchAsync("/n"));
    }

    [Fact]
    public async Task Exist_watch_is_checked_and_removed_as_a_data_watch()
    {
        await using var client = new ZooKeeperClient(await Fixture.NewOptionsAsync());
        Watched<Stat?> missing = await client.WatchExistsAsync("/n");
        Assert.True(await client.HasWatchAsync("/n", WatcherType.Data));

        await missing.Watch.RemoveAsync();

        Assert.False(await client.HasWatchAsync("/n"));
        await client.CreateAsync("/n");
        Assert.False(missing.Watch.Changed.IsCompleted);
    }

    [Fact]
    public async Task Removing_a_fired_or_removed_watch_sends_no_request()
    {
        using ZooKeeperProxy proxy = Fixture.NewProxy();
        await using var client = new ZooKeeperClient(await Fixture.NewOptionsAsync(proxy));
        Watched<Stat?> fired = await client.WatchExistsAsync("/n");
        Watched<Stat?> removed = await client.WatchExistsAsync("/m");
        await client.CreateAsync("/n");
        await Eventually.CompletesAsync("the watch fires", fired.Watch.Changed);

        await fired.Watch.RemoveAsync();
        await removed.Watch.RemoveAsync();
        await removed.Watch.RemoveAsync();

        Assert.Single(proxy.Requests, request => request.Kind == RequestKind.RemoveWatches);
    }

    [Theory]
    [InlineData(WatchScope.Node)]
    [InlineData(WatchScope.Subtree)]
    public async Task Removing_the_last_persistent_watch_removes_the_server_registration(WatchScope scope)
    {
        await using var client = new ZooKeeperClient(await Fixture.NewOptionsAsync());
        PersistentWatch first = await client.AddWatchAsync("/n", scope);
        PersistentWatch second = await client.AddWatchAsync("/n", scope);
        await using var events = new EventReader(second);

        await first.RemoveAsync();
        await client.CreateAsync("/n");
        await events.ExpectAsync((WatchEventType.NodeCreated, "/n"));
        await second.RemoveAsync();

        Assert.False(await client.HasWatchAsync("/n"));
        await events.ExpectEndAsync();
        await second.RemoveAsync();
    }

    [Theory]
    [InlineData(WatchScope.Node)]
    [InlineData(WatchScope.Subtree)]
    public async Task Persistent_watch_still_fires_after_one_shot_watches_on_the_same_path_are_removed(WatchScope scope)
    {
        await using var client = new ZooKeeperClient(await Fixture.NewOptionsAsync());
        await client.CreateAsync("/n");
        Watch before = (await client.WatchDataAsync("/n"))!.Watch;
        using PersistentWatch persistent = await client.AddWatchAsync("/n", scope);
        await using var events = new EventReader(persistent);
        Watch after = (await client.WatchDataAsync("/n"))!.Watch;
        Watch children = (await client.WatchChildrenAsync("/n"))!.Watch;

        await before.RemoveAsync();
        await after.RemoveAsync();
        await children.RemoveAsync();
        await client.SetDataAsync("/n", default, -1);

        await events.ExpectAsync((WatchEventType.NodeDataChanged, "/n"));
    }

    [Fact]
    public async Task One_shot_watches_still_fire_after_a_persistent_watch_on_the_same_path_is_removed()
    {
        await using var client = new ZooKeeperClient(await Fixture.NewOptionsAsync());
        await client.CreateAsync("/n");
        PersistentWatch persistent = await client.AddWatchAsync("/n", WatchScope.Node);
        Watch data = (await client.WatchDataAsync("/n"))!.Watch;
        Watch children = (await client.WatchChildrenAsync("/n"))!.Watch;

        await persistent.RemoveAsync();
        await client.CreateAsync("/n/c");
        await client.SetDataAsync("/n", default, -1);

        Assert.Equal(
            WatchEventType.NodeChildrenChanged,
            (await Eventually.CompletesAsync("the children's watch fires", children.Changed)).Type
        );
        Assert.Equal(WatchEventType.NodeDataChanged, (await Eventually.CompletesAsync("the data's watch fires", data.Changed)).Type);
    }

    [Fact]
    public async Task Disconnect_during_removal_leaves_no_watch_on_the_server()
    {
        using ZooKeeperProxy proxy = Fixture.NewProxy();
        await using var client = new ZooKeeperClient(await Fixture.NewOptionsAsync(proxy));
        PersistentWatch watch = await client.AddWatchAsync("/n", WatchScope.Node);
        _ = proxy.CutBeforeForwarding(RequestKind.RemoveWatches);

        await Assert.ThrowsAnyAsync<ZooKeeperException>(() => watch.RemoveAsync());

        Assert.False(await client.HasWatchAsync("/n"));
    }

    private static async Task<Watch> SetAsync(ZooKeeperClient client, WatcherType type) =>
        type == WatcherType.Data ? (await client.WatchDataAsync("/n"))!.Watch : (await client.WatchChildrenAsync("/n"))!.Watch;

    public sealed class OnEmbeddedStore(ZooKeeperFixture zookeeper) : WatchRemovalTests(zookeeper), IClassFixture<ZooKeeperFixture>;

    [Collection(SharedZooKeeper.Name)]
    [Trait("Category", "Integration")]
    public sealed class OnApache(ApacheFixture zookeeper) : WatchRemovalTests(zookeeper)
    {
        [Theory]
        [InlineData(WatcherType.Persistent)]
        [InlineData(WatcherType.PersistentRecursive)]
        public async Task ZooKeeper_before_3_9_rejects_HasWatch_for_a_persistent_watcher_type(WatcherType type)
        {
            await using var client = new ZooKeeperClient(await Fixture.NewOptionsAsync());

            await Refused.WithAsync(ErrorCode.MarshallingError, "/n", client.HasWatchAsync("/n", type));
        }
    }
}
