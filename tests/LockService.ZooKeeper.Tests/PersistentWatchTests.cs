using LockService.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests;

public abstract class PersistentWatchTests(ZooKeeperFixture zookeeper)
{
    [Fact]
    public async Task Subtree_watch_reports_each_change_once_with_the_affected_path()
    {
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        using PersistentWatch watch = await client.AddWatchAsync("/n");
        await using var events = new EventReader(watch);

        await client.CreateAsync("/n");
        await client.CreateAsync("/n/c");
        await client.WatchChildrenAsync("/n/c");
        await client.CreateAsync("/n/c/d");
        await client.SetDataAsync("/n/c/d", default, -1);
        await client.CreateAsync("/nn");
        await client.DeleteAsync("/n/c/d");
        await client.DeleteAsync("/n/c");

        await events.ExpectAsync(
            (WatchEventType.NodeCreated, "/n"),
            (WatchEventType.NodeCreated, "/n/c"),
            (WatchEventType.NodeCreated, "/n/c/d"),
            (WatchEventType.NodeDataChanged, "/n/c/d"),
            (WatchEventType.NodeDeleted, "/n/c/d"),
            (WatchEventType.NodeDeleted, "/n/c")
        );
    }

    [Fact]
    public async Task Subtree_watch_on_the_root_covers_the_chroot_and_its_descendants()
    {
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        using PersistentWatch watch = await client.AddWatchAsync("/");
        await using var events = new EventReader(watch);

        await client.SetDataAsync("/", default, -1);
        await client.CreateAsync("/a");

        await events.ExpectAsync((WatchEventType.NodeDataChanged, "/"), (WatchEventType.NodeCreated, "/a"));
    }

    [Fact]
    public async Task Overlapping_watches_all_receive_the_event()
    {
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        await client.CreateAsync("/a");
        using PersistentWatch above = await client.AddWatchAsync("/");
        using PersistentWatch subtree = await client.AddWatchAsync("/a");
        using PersistentWatch node = await client.AddWatchAsync("/a/b");

        await client.CreateAsync("/a/b");

        foreach (PersistentWatch watch in (PersistentWatch[])[above, subtree, node])
        {
            await using var events = new EventReader(watch);
            await events.ExpectAsync((WatchEventType.NodeCreated, "/a/b"));
        }
    }

    [Fact]
    public async Task Reconnect_reports_a_gap_and_then_all_later_changes()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        ZooKeeperOptions options = await zookeeper.NewOptionsAsync(proxy);
        await using var client = new ZooKeeperClient(options);
        await client.CreateAsync("/n");
        using PersistentWatch watch = await client.AddWatchAsync("/n");
        await using var events = new EventReader(watch);
        proxy.Refuse();
        await proxy.CutAsync(client);
        await using (
            var other = new ZooKeeperClient(
                options with
                {
                    Servers = ConnectString.Parse(zookeeper.Server.ConnectString + options.Servers.Chroot),
                }
            )
        )
        {
            await other.SetDataAsync("/n", default, -1);
        }

        proxy.Admit();

        await events.ExpectAsync((WatchEventType.Gap, "/n"));
        Assert.Equal(1, (await client.ExistsAsync("/n"))?.Version);
        await client.SetDataAsync("/n", default, -1);
        await events.ExpectAsync((WatchEventType.NodeDataChanged, "/n"));
        Assert.Contains(proxy.Requests, request => request is { Kind: RequestKind.SetWatches2, Connection: > 1 });
        Assert.DoesNotContain(proxy.Requests, request => request.Kind == RequestKind.SetWatches);
    }

    [Fact]
    public async Task Buffer_overflow_reports_a_gap_and_then_later_events()
    {
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        await client.CreateAsync("/n");
        using PersistentWatch watch = await client.AddWatchAsync("/n", bufferSize: 3);
        await using var events = new EventReader(watch);

        for (int i = 0; i < 4; i++)
        {
            await client.SetDataAsync("/n", default, -1);
        }

        await client.DeleteAsync("/n");
        await events.ExpectAsync((WatchEventType.Gap, "/n"), (WatchEventType.NodeDeleted, "/n"));
        await client.CreateAsync("/n");
        await events.ExpectAsync((WatchEventType.NodeCreated, "/n"));
    }

    [Fact]
    public async Task Watch_reports_SessionEnded_as_its_last_event_when_the_client_is_disposed()
    {
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        PersistentWatch watch = await client.AddWatchAsync("/n");
        await using var events = new EventReader(watch);

        await client.DisposeAsync();

        await events.ExpectAsync((WatchEventType.SessionEnded, "/n"));
        await events.ExpectEndAsync();
        watch.Dispose();
    }

    [Fact]
    public async Task Watch_is_not_restored_if_the_addWatch_reply_was_lost()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        _ = proxy.DropNextReply(RequestKind.AddWatch);

        await Assert.ThrowsAsync<ConnectionLossException>(() => client.AddWatchAsync("/n"));
        await proxy.CutAsync(client);
        await client.SyncAsync("/");

        Assert.False(await client.HasWatchAsync("/n"));
    }

    public sealed class OnEmbeddedStore(ZooKeeperFixture zookeeper) : PersistentWatchTests(zookeeper), IClassFixture<ZooKeeperFixture>;

    [Collection(SharedZooKeeper.Name)]
    [Trait("Category", "Integration")]
    public sealed class OnApache(ApacheFixture zookeeper) : PersistentWatchTests(zookeeper);
}
