using LockService.Testing;
using LockService.ZooKeeper.Tests.Protocol;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests;

public abstract class WatchTests(ZooKeeperFixture zookeeper)
{
    [Fact]
    public async Task Exist_watch_reports_creation_with_the_path_relative_to_the_chroot()
    {
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        Watched<Stat?> missing = await client.WatchExistsAsync("/n");

        await client.CreateAsync("/n");

        Assert.Null(missing.Value);
        await AssertReports(new WatchEvent(WatchEventType.NodeCreated, "/n"), missing.Watch);
    }

    [Fact]
    public async Task Data_and_exists_watches_report_NodeDataChanged_after_SetData()
    {
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        await client.CreateAsync("/n");
        Watched<NodeData>? read = await client.WatchDataAsync("/n");
        Watched<Stat?> exists = await client.WatchExistsAsync("/n");

        await client.SetDataAsync("/n", "x"u8.ToArray(), -1);

        await AssertReports(new WatchEvent(WatchEventType.NodeDataChanged, "/n"), read!.Watch);
        await AssertReports(new WatchEvent(WatchEventType.NodeDataChanged, "/n"), exists.Watch);
    }

    [Fact]
    public async Task A_watch_on_the_children_reports_creations_and_deletions_among_them()
    {
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        await client.CreateAsync("/p");

        Watched<NodeChildren>? empty = await client.WatchChildrenAsync("/p");
        await client.CreateAsync("/p/c");
        await AssertReports(new WatchEvent(WatchEventType.NodeChildrenChanged, "/p"), empty!.Watch);

        Watched<NodeChildren>? one = await client.WatchChildrenAsync("/p");
        await client.DeleteAsync("/p/c");
        await AssertReports(new WatchEvent(WatchEventType.NodeChildrenChanged, "/p"), one!.Watch);
    }

    [Fact]
    public async Task A_deletion_is_reported_to_every_kind_of_watch()
    {
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        await client.CreateAsync("/n");
        Watch[] watches =
        [
            (await client.WatchExistsAsync("/n")).Watch,
            (await client.WatchDataAsync("/n"))!.Watch,
            (await client.WatchChildrenAsync("/n"))!.Watch,
        ];

        await client.DeleteAsync("/n");

        foreach (Watch watch in watches)
        {
            await AssertReports(new WatchEvent(WatchEventType.NodeDeleted, "/n"), watch);
        }
    }

    [Fact]
    public async Task All_watches_on_one_path_fire()
    {
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        Watched<Stat?>[] watched = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => client.WatchExistsAsync("/n")));

        await client.CreateAsync("/n");

        foreach (Watched<Stat?> one in watched)
        {
            await AssertReports(new WatchEvent(WatchEventType.NodeCreated, "/n"), one.Watch);
        }
    }

    [Fact]
    public async Task Disposed_watch_does_not_fire_but_another_watch_on_the_same_path_does()
    {
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        Watched<Stat?> given = await client.WatchExistsAsync("/n");
        Watched<Stat?> kept = await client.WatchExistsAsync("/n");

        given.Watch.Dispose();
        await client.CreateAsync("/n");

        await AssertReports(new WatchEvent(WatchEventType.NodeCreated, "/n"), kept.Watch);
        Assert.False(given.Watch.Changed.IsCompleted);
    }

    [Fact]
    public async Task Notification_for_a_disposed_watch_is_ignored()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        Watch watch = (await client.WatchExistsAsync("/n")).Watch;
        proxy.Stall(ProxyDirections.ToClient);
        Task created = client.CreateAsync("/n");

        watch.Dispose();
        proxy.Resume();
        await created;

        Assert.False(watch.Changed.IsCompleted);
        Assert.NotNull(await client.ExistsAsync("/n"));
        Assert.Equal(SessionState.Connected, client.Status.State);
    }

    [Fact]
    public async Task Watch_of_a_cancelled_read_is_not_restored_after_a_reconnect()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        await client.WhenConnectedAsync();
        using var cancellationToken = new CancellationTokenSource();
        proxy.Stall(ProxyDirections.ToClient);
        Task<Watched<Stat?>> abandoned = client.WatchExistsAsync("/n", cancellationToken.Token);
        await Eventually.TrueAsync("the request was sent", () => proxy.Requests.Any(request => request.Kind == RequestKind.Exists));
        await cancellationToken.CancelAsync();
        await Assert.ThrowsAsync<RequestAbandonedException>(() => abandoned);
        proxy.Resume();

        Watched<Stat?> wanted = await client.WatchExistsAsync("/m");
        await client.CreateAsync("/m");
        await AssertReports(new WatchEvent(WatchEventType.NodeCreated, "/m"), wanted.Watch);
        await proxy.CutAsync(client);
        await client.SyncAsync("/");

        Assert.DoesNotContain(proxy.Requests, request => request.Kind == RequestKind.SetWatches);
    }

    [Fact]
    public async Task Unknown_notification_type_is_logged_and_ignored()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        var log = new FakeLogger<ZooKeeperClient>();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy), log);
        await client.CreateAsync("/n");

        proxy.Inject(TestVectorTests.Hex("0000001e ffffffff ffffffffffffffff 00000000 00000063 00000003 00000002 2f61"));

        Assert.NotNull(await client.ExistsAsync("/n"));
        Assert.Single(proxy.Connects);
        Assert.Contains(log.Collector.GetSnapshot(), line => line.Message.Contains("99", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Notification_frame_captured_from_a_real_server_fires_the_watch()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(PatientOptions.For(proxy.ConnectString));
        Watched<Stat?> watched = await client.WatchExistsAsync("/a");

        proxy.Inject(TestVectorTests.Hex("0000001e ffffffff ffffffffffffffff 00000000 00000003 00000003 00000002 2f61"));

        await AssertReports(new WatchEvent(WatchEventType.NodeDataChanged, "/a"), watched.Watch);
    }

    [Fact]
    public async Task The_end_of_the_session_completes_every_watch()
    {
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        Watched<Stat?> watched = await client.WatchExistsAsync("/n");

        await zookeeper.Server.KillSessionAsync(client);

        await AssertReports(new WatchEvent(WatchEventType.SessionEnded, "/n"), watched.Watch);
    }

    private static async Task AssertReports(WatchEvent expected, Watch watch) =>
        Assert.Equal(expected, await Eventually.CompletesAsync($"the watch on {watch.Path} reports", watch.Changed));

    public sealed class OnEmbeddedStore(ZooKeeperFixture zookeeper) : WatchTests(zookeeper), IClassFixture<ZooKeeperFixture>;

    [Collection(SharedZooKeeper.Name)]
    [Trait("Category", "Integration")]
    public sealed class OnApache(ApacheFixture zookeeper) : WatchTests(zookeeper);
}
