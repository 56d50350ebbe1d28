using LockService.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests.Session;

/// <summary>Restoring watches after a reconnect.</summary>
public abstract class WatchReconnectTests(ZooKeeperFixture zookeeper)
{
    [Fact]
    public async Task Restored_watches_fire_for_changes_after_the_reconnect()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        await client.CreateAsync("/n");
        Watched<Stat?> missing = await client.WatchExistsAsync("/missing");
        Watched<NodeData>? data = await client.WatchDataAsync("/n");
        Watched<NodeChildren>? children = await client.WatchChildrenAsync("/n");

        await proxy.CutAsync(client);
        await client.SyncAsync("/");
        Assert.False(missing.Watch.Changed.IsCompleted || data!.Watch.Changed.IsCompleted || children!.Watch.Changed.IsCompleted);

        await client.CreateAsync("/n/c");
        await client.SetDataAsync("/n", default, -1);
        await client.CreateAsync("/missing");

        await AssertReports(WatchEventType.NodeChildrenChanged, children!.Watch);
        await AssertReports(WatchEventType.NodeDataChanged, data!.Watch);
        await AssertReports(WatchEventType.NodeCreated, missing.Watch);
    }

    [Fact]
    public async Task Restored_watches_fire_for_changes_made_while_disconnected()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        ZooKeeperOptions options = await zookeeper.NewOptionsAsync(proxy);
        await using var client = new ZooKeeperClient(options);
        await client.CreateAsync("/set");
        await client.CreateAsync("/parent");
        await client.CreateAsync("/deleted");
        await client.CreateAsync("/untouched");
        Watched<NodeData>? set = await client.WatchDataAsync("/set");
        Watched<NodeChildren>? parent = await client.WatchChildrenAsync("/parent");
        Watched<NodeData>? deleted = await client.WatchDataAsync("/deleted");
        Watched<Stat?> created = await client.WatchExistsAsync("/created");
        Watched<NodeData>? untouched = await client.WatchDataAsync("/untouched");
        proxy.Refuse();
        await proxy.CutAsync(client);

        await using (var other = new ZooKeeperClient(options with { Servers = Direct(options) }))
        {
            await other.SetDataAsync("/set", default, -1);
            await other.CreateAsync("/parent/c");
            await other.DeleteAsync("/deleted");
            await other.CreateAsync("/created");
        }

        proxy.Admit();
        await AssertReports(WatchEventType.NodeDataChanged, set!.Watch);
        await AssertReports(WatchEventType.NodeChildrenChanged, parent!.Watch);
        await AssertReports(WatchEventType.NodeDeleted, deleted!.Watch);
        await AssertReports(WatchEventType.NodeCreated, created.Watch);
        Assert.False(untouched!.Watch.Changed.IsCompleted);
    }

    [Fact]
    public async Task Many_watches_are_restored_in_batches_before_any_request()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        string prefix = "/" + new string('ä', 1000);
        await Task.WhenAll(Enumerable.Range(0, 700).Select(i => client.WatchExistsAsync($"{prefix}-{i}")));
        Watched<Stat?> last = await client.WatchExistsAsync("/last");

        await proxy.CutAsync(client);
        await client.CreateAsync("/last");

        await AssertReports(WatchEventType.NodeCreated, last.Watch);
        ProxiedRequest[] again = [.. proxy.Requests.Where(request => request.Connection == 2)];
        ProxiedRequest[] batches = [.. again.Where(request => request.Kind == RequestKind.SetWatches)];
        Assert.InRange(batches.Length, 11, 20);
        Assert.All(batches, batch => Assert.InRange(batch.Bytes, 1, 128 * 1024));
        Assert.Equal(batches, again.Take(batches.Length));
    }

    [Fact]
    public async Task Thousands_of_watches_of_every_type_are_restored_in_batches_and_all_fire()
    {
        const int each = 600;
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        string[] names = [.. Enumerable.Range(0, each).Select(i => new string('x', 500) + i)];
        string[] kinds = ["/missing", "/data", "/child", "/tree"];
        await Task.WhenAll(kinds.Select(kind => client.CreateAsync(kind)));
        await Task.WhenAll(kinds[1..].SelectMany(kind => names.Select(name => client.CreateAsync($"{kind}/{name}"))));
        Watched<Stat?>[] missing = await Task.WhenAll(names.Select(name => client.WatchExistsAsync($"/missing/{name}")));
        Watched<NodeData>?[] data = await Task.WhenAll(names.Select(name => client.WatchDataAsync($"/data/{name}")));
        Watched<NodeChildren>?[] child = await Task.WhenAll(names.Select(name => client.WatchChildrenAsync($"/child/{name}")));
        PersistentWatch[] tree = await Task.WhenAll(names.Select(name => client.AddWatchAsync($"/tree/{name}")));

        await proxy.CutAsync(client);
        await client.SyncAsync("/");
        await Task.WhenAll(names.Select(name => client.CreateAsync($"/missing/{name}")));
        await Task.WhenAll(names.Select(name => client.SetDataAsync($"/data/{name}", default, -1)));
        await Task.WhenAll(names.Select(name => client.CreateAsync($"/child/{name}/c")));
        await Task.WhenAll(names.Select(name => client.CreateAsync($"/tree/{name}/c")));

        await Task.WhenAll(missing.Select(watched => AssertReports(WatchEventType.NodeCreated, watched.Watch)));
        await Task.WhenAll(data.Select(watched => AssertReports(WatchEventType.NodeDataChanged, watched!.Watch)));
        await Task.WhenAll(child.Select(watched => AssertReports(WatchEventType.NodeChildrenChanged, watched!.Watch)));
        await Task.WhenAll(tree.Select(watch => AssertReportsAfterTheGap(watch, WatchEventType.NodeCreated, $"{watch.Path}/c")));
        ProxiedRequest[] again = [.. proxy.Requests.Where(request => request.Connection == 2)];
        ProxiedRequest[] batches = [.. again.Where(request => request.Kind == RequestKind.SetWatches2)];
        Assert.InRange(batches.Length, 10, 20);
        Assert.All(batches, batch => Assert.InRange(batch.Bytes, 1, 128 * 1024));
        Assert.Equal(batches, again.Take(batches.Length));
    }

    [Fact]
    public async Task Disposed_watch_is_not_restored()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        Watched<Stat?> watched = await client.WatchExistsAsync("/n");
        watched.Watch.Dispose();

        await proxy.CutAsync(client);
        await client.SyncAsync("/");

        Assert.DoesNotContain(proxy.Requests, request => request.Kind == RequestKind.SetWatches);
    }

    [Fact]
    public async Task A_read_whose_reply_was_lost_leaves_no_watch()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        _ = proxy.DropNextReply(RequestKind.Exists);

        await Assert.ThrowsAsync<ConnectionLossException>(() => client.WatchExistsAsync("/n"));
        await client.SyncAsync("/");

        Assert.DoesNotContain(proxy.Requests, request => request.Kind == RequestKind.SetWatches);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Watches_are_restored_again_if_the_connection_drops_during_setWatches(bool persistent, bool forwarded)
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        Watched<Stat?> missing = await client.WatchExistsAsync("/n");
        RequestKind kind = RequestKind.SetWatches;
        if (persistent)
        {
            await client.AddWatchAsync("/m");
            kind = RequestKind.SetWatches2;
        }

        Task struck = forwarded ? proxy.DropNextReply(kind) : proxy.CutBeforeForwarding(kind);
        await proxy.CutAsync(client);
        await Eventually.CompletesAsync("the registration is lost", struck);
        await Eventually.TrueAsync("another one follows", () => proxy.Requests.Count(request => request.Kind == kind) == 2);
        await Eventually.CompletesAsync("the client is connected", client.WhenConnectedAsync());
        await client.SyncAsync("/");
        await client.CreateAsync("/n");

        WatchEvent seen = await Eventually.CompletesAsync("the watch reports", missing.Watch.Changed);
        Assert.Equal(WatchEventType.NodeCreated, seen.Type);
    }

    private ConnectString Direct(ZooKeeperOptions options) => ConnectString.Parse(zookeeper.Server.ConnectString + options.Servers.Chroot);

    private static async Task AssertReportsAfterTheGap(PersistentWatch watch, WatchEventType type, string path)
    {
        await using var events = new EventReader(watch);
        await events.ExpectAsync((WatchEventType.Gap, watch.Path), (type, path));
    }

    private static async Task AssertReports(WatchEventType expected, Watch watch)
    {
        WatchEvent seen = await Eventually.CompletesAsync($"the watch on {watch.Path} reports {expected}", watch.Changed);
        Assert.Equal(expected, seen.Type);
    }

    public sealed class OnEmbeddedStore(ZooKeeperFixture zookeeper) : WatchReconnectTests(zookeeper), IClassFixture<ZooKeeperFixture>;

    [Collection(SharedZooKeeper.Name)]
    [Trait("Category", "Integration")]
    public sealed class OnApache(ApacheFixture zookeeper) : WatchReconnectTests(zookeeper);
}
