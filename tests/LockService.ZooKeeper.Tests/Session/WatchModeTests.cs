using LockService.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests.Session;

/// <summary>
/// One-shot and persistent watches on the same path. Servers 3.6 to 3.8 keep only the last mode registered (ZOOKEEPER-4466), but both
/// watches must work in either order, including after a reconnect.
/// </summary>
public abstract class WatchModeTests(ZooKeeperFixture zookeeper)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task One_shot_watches_set_after_a_persistent_watch_do_not_replace_it(bool reconnect)
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        await client.CreateAsync("/n");
        using PersistentWatch persistent = await client.AddWatchAsync("/n");
        await using var events = new EventReader(persistent);
        Watch data = (await client.WatchDataAsync("/n"))!.Watch;
        Watch exists = (await client.WatchExistsAsync("/n")).Watch;
        Watch children = (await client.WatchChildrenAsync("/n"))!.Watch;
        Watch missing = (await client.WatchExistsAsync("/n/c")).Watch;
        if (reconnect)
        {
            await proxy.CutAsync(client);
            await events.ExpectAsync((WatchEventType.Gap, "/n"));
        }

        await client.SetDataAsync("/n", default, -1);
        await client.CreateAsync("/n/c");
        await client.SetDataAsync("/n", default, -1);
        await client.DeleteAsync("/n/c");
        await client.DeleteAsync("/n");

        await AssertFires(WatchEventType.NodeDataChanged, data);
        await AssertFires(WatchEventType.NodeDataChanged, exists);
        await AssertFires(WatchEventType.NodeChildrenChanged, children);
        await AssertFires(WatchEventType.NodeCreated, missing);
        await ExpectAllAsync(events);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task One_shot_watches_set_before_a_persistent_watch_still_fire(bool reconnect)
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        await client.CreateAsync("/n");
        Watch data = (await client.WatchDataAsync("/n"))!.Watch;
        Watch children = (await client.WatchChildrenAsync("/n"))!.Watch;
        using PersistentWatch persistent = await client.AddWatchAsync("/n");
        await using var events = new EventReader(persistent);
        if (reconnect)
        {
            await proxy.CutAsync(client);
            await events.ExpectAsync((WatchEventType.Gap, "/n"));
        }

        await client.SetDataAsync("/n", default, -1);
        await client.CreateAsync("/n/c");
        await client.SetDataAsync("/n", default, -1);
        await client.DeleteAsync("/n/c");
        await client.DeleteAsync("/n");

        await AssertFires(WatchEventType.NodeDataChanged, data);
        await AssertFires(WatchEventType.NodeChildrenChanged, children);
        await ExpectAllAsync(events);
    }

    [Fact]
    public async Task One_shot_watch_fires_if_the_persistent_watch_covering_it_is_rejected()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        await client.CreateAsync("/n");
        _ = proxy.RewriteNextReply(Throttled, RequestKind.AddWatch);
        proxy.Stall(ProxyDirections.ToClient);
        Task<PersistentWatch> refused = client.AddWatchAsync("/n");
        Task<Watched<NodeData>?> read = client.WatchDataAsync("/n");
        await Eventually.TrueAsync("both requests were sent", () => proxy.Requests.Any(request => request.Kind == RequestKind.GetData));
        proxy.Resume();

        await Refused.WithAsync(ErrorCode.ThrottledOp, "/n", refused);
        await AssertFires(WatchEventType.NodeDataChanged, (await read)!.Watch);
    }

    [Fact]
    public async Task One_shot_watch_fires_if_the_persistent_watch_covering_it_is_removed_concurrently()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        await client.CreateAsync("/n");
        PersistentWatch persistent = await client.AddWatchAsync("/n");
        proxy.Stall(ProxyDirections.ToClient);
        Task<Watched<NodeData>?> read = client.WatchDataAsync("/n");
        Task removed = persistent.RemoveAsync();
        proxy.Resume();
        await removed;
        await client.DeleteAsync("/n");

        await AssertFires(WatchEventType.NodeDeleted, (await read)!.Watch);
    }

    private static byte[] Throttled(byte[] reply) => [.. reply[..12], 0xff, 0xff, 0xff, 0x81];

    private static Task ExpectAllAsync(EventReader events) =>
        events.ExpectAsync(
            (WatchEventType.NodeDataChanged, "/n"),
            (WatchEventType.NodeCreated, "/n/c"),
            (WatchEventType.NodeDataChanged, "/n"),
            (WatchEventType.NodeDeleted, "/n/c"),
            (WatchEventType.NodeDeleted, "/n")
        );

    private static async Task AssertFires(WatchEventType expected, Watch watch) =>
        Assert.Equal(expected, (await Eventually.CompletesAsync($"the watch on {watch.Path} fires", watch.Changed)).Type);

    public sealed class OnEmbeddedStore(ZooKeeperFixture zookeeper) : WatchModeTests(zookeeper), IClassFixture<ZooKeeperFixture>;

    [Collection(SharedZooKeeper.Name)]
    [Trait("Category", "Integration")]
    public sealed class OnApache(ApacheFixture zookeeper) : WatchModeTests(zookeeper);
}
