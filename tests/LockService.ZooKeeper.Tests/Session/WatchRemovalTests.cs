using LockService.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests.Session;

/// <summary>
/// The server keeps one registration per connection and path, so it must be removed only with the last watch that shares it.
/// </summary>
public abstract class WatchRemovalTests(ZooKeeperFixture zookeeper)
{
    private static readonly string[] s_kinds = ["missing", "exists", "data", "children", "persistent"];

    public static TheoryData<string> Kinds => [.. s_kinds];

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Disposed_watch_is_removed_from_the_server_also_after_a_reconnect(string kind)
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        await client.CreateAsync(kind == "missing" ? "/other" : "/n");
        foreach (bool reconnects in (bool[])[false, true])
        {
            using (await WatchAsync(client, kind))
            {
                if (reconnects)
                {
                    await proxy.CutAsync(client);
                }

                Assert.True(await client.HasWatchAsync("/n"));
            }

            Assert.False(await client.HasWatchAsync("/n"));
        }
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Watch_whose_request_is_cancelled_in_flight_is_removed_from_the_server(string kind)
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        await client.CreateAsync(kind == "missing" ? "/other" : "/n");
        using var cancellation = new CancellationTokenSource();
        proxy.Stall(ProxyDirections.ToClient);
        Task abandoned = WatchAsync(client, kind, cancellation.Token);
        await Eventually.TrueAsync("the request was sent", () => proxy.Requests.Count(request => request.Xid > 0) == 2);

        await cancellation.CancelAsync();
        await Assert.ThrowsAsync<RequestAbandonedException>(() => abandoned);
        proxy.Resume();

        Assert.False(await client.HasWatchAsync("/n"));
    }

    [Fact]
    public async Task Watch_that_is_set_while_another_is_disposed_reports_exactly_the_next_change()
    {
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        for (int i = 0; i < 100; i++)
        {
            await client.CreateAsync("/n");
            IDisposable old = await WatchAsync(client, s_kinds[i % s_kinds.Length]);

            Task disposal = Task.Run(old.Dispose);
            using var next = (Watch)await WatchAsync(client, i % 2 == 0 ? "data" : "children");
            await disposal;
            await client.DeleteAsync("/n");

            Assert.Equal(WatchEventType.NodeDeleted, (await Eventually.CompletesAsync("the watch fires", next.Changed)).Type);
            Assert.False(await client.HasWatchAsync("/n"));
        }
    }

    [Fact]
    public async Task Watch_that_has_fired_or_was_never_set_needs_no_removal()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));

        Assert.Null(await client.WatchDataAsync("/n"));
        using (await WatchAsync(client, "missing"))
        {
            await client.CreateAsync("/n");
        }

        Assert.False(await client.HasWatchAsync("/n"));
        Assert.DoesNotContain(proxy.Requests, request => request.Kind == RequestKind.RemoveWatches);
        (await WatchAsync(client, "data")).Dispose();
        Assert.False(await client.HasWatchAsync("/n"));
    }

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
        Assert.False(await client.HasWatchAsync("/n"));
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

    private static async Task<IDisposable> WatchAsync(ZooKeeperClient client, string kind, CancellationToken cancellationToken = default) =>
        kind switch
        {
            "data" => (await client.WatchDataAsync("/n", cancellationToken))!.Watch,
            "children" => (await client.WatchChildrenAsync("/n", cancellationToken))!.Watch,
            "persistent" => await client.AddWatchAsync("/n", cancellationToken: cancellationToken),
            _ => (await client.WatchExistsAsync("/n", cancellationToken)).Watch,
        };

    public sealed class OnEmbeddedStore(ZooKeeperFixture zookeeper) : WatchRemovalTests(zookeeper), IClassFixture<ZooKeeperFixture>;

    [Collection(SharedZooKeeper.Name)]
    [Trait("Category", "Integration")]
    public sealed class OnApache(ApacheFixture zookeeper) : WatchRemovalTests(zookeeper);
}
