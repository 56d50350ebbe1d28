using LockService.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests;

/// <summary>
/// The server keeps one registration per connection and path, so it must be removed only with the last watch that shares it.
/// </summary>
public abstract class WatchRemovalTests(ZooKeeperFixture zookeeper)
{
    [Fact]
    public async Task Removing_the_last_persistent_watch_removes_the_server_registration()
    {
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        PersistentWatch first = await client.AddWatchAsync("/n");
        PersistentWatch second = await client.AddWatchAsync("/n");
        await using var events = new EventReader(second);

        await first.RemoveAsync();
        await client.CreateAsync("/n");
        await events.ExpectAsync((WatchEventType.NodeCreated, "/n"));
        await second.RemoveAsync();

        Assert.False(await client.HasWatchAsync("/n"));
        await events.ExpectEndAsync();
        await second.RemoveAsync();
    }

    [Fact]
    public async Task Persistent_watch_still_fires_after_one_shot_watches_on_the_same_path_are_disposed()
    {
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        await client.CreateAsync("/n");
        Watch before = (await client.WatchDataAsync("/n"))!.Watch;
        using PersistentWatch persistent = await client.AddWatchAsync("/n");
        await using var events = new EventReader(persistent);
        Watch after = (await client.WatchDataAsync("/n"))!.Watch;
        Watch children = (await client.WatchChildrenAsync("/n"))!.Watch;

        before.Dispose();
        after.Dispose();
        children.Dispose();
        await client.SetDataAsync("/n", default, -1);

        await events.ExpectAsync((WatchEventType.NodeDataChanged, "/n"));
    }

    [Fact]
    public async Task One_shot_watches_still_fire_after_a_persistent_watch_on_the_same_path_is_removed()
    {
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        await client.CreateAsync("/n");
        PersistentWatch persistent = await client.AddWatchAsync("/n");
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
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        PersistentWatch watch = await client.AddWatchAsync("/n");
        _ = proxy.CutBeforeForwarding(RequestKind.RemoveWatches);

        await Assert.ThrowsAnyAsync<ZooKeeperException>(() => watch.RemoveAsync());

        Assert.False(await client.HasWatchAsync("/n"));
    }

    public sealed class OnEmbeddedStore(ZooKeeperFixture zookeeper) : WatchRemovalTests(zookeeper), IClassFixture<ZooKeeperFixture>;

    [Collection(SharedZooKeeper.Name)]
    [Trait("Category", "Integration")]
    public sealed class OnApache(ApacheFixture zookeeper) : WatchRemovalTests(zookeeper);
}
