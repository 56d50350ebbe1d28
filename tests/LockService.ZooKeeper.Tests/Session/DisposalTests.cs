using LockService.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests.Session;

public abstract class DisposalTests(ZooKeeperFixture zookeeper)
{
    /// <summary>
    /// The time that disposal may take. The client waits at most two seconds for the server to confirm the close, and the rest is slack for
    /// a loaded machine. The limit is below the session timeouts in these tests, so a disposal that waits for the session to expire fails.
    /// </summary>
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(15);

    [Fact]
    public async Task Dispose_returns_promptly_if_the_client_never_connected()
    {
        var client = new ZooKeeperClient(PatientOptions.For($"127.0.0.1:{FreePort.Next()}"));
        Task<Stat?> waiting = client.ExistsAsync("/");

        await Dispose(client);

        SessionEndedException ended = await Assert.ThrowsAsync<SessionEndedException>(() => waiting);
        Assert.Contains("(Closed)", ended.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Dispose_does_not_wait_for_a_silent_server()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        proxy.Stall();
        var client = new ZooKeeperClient(PatientOptions.For(proxy.ConnectString));
        await Eventually.TrueAsync("the client waits for the handshake", () => proxy.Accepted == 1);

        await Dispose(client);

        Assert.Equal(SessionEnd.Closed, client.Status.End);
    }

    [Fact]
    public async Task Dispose_while_disconnected_fails_queued_requests_and_watches()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        await client.WhenConnectedAsync();
        Watched<Stat?> watched = await client.WatchExistsAsync("/n");
        proxy.Refuse();
        await proxy.CutAsync(client);
        Task<Stat?> waiting = client.ExistsAsync("/");

        await Dispose(client);

        await Assert.ThrowsAsync<SessionEndedException>(() => waiting);
        Assert.Equal(WatchEventType.SessionEnded, (await Eventually.CompletesAsync("the watch fires", watched.Watch.Changed)).Type);
    }

    [Fact]
    public async Task Dispose_fails_in_flight_requests_with_unknown_outcome()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        await client.WhenConnectedAsync();
        proxy.Stall(ProxyDirections.ToClient);
        Task<CreatedNode>[] requests = [.. Enumerable.Range(0, 20).Select(i => client.CreateAsync($"/n{i}"))];
        await Eventually.TrueAsync("the requests were sent", () =>
            proxy.Requests.Count(request => request.Kind == RequestKind.Create2) == 20
        );

        await Dispose(client);

        foreach (Task<CreatedNode> request in requests)
        {
            await Assert.ThrowsAsync<ConnectionLossException>(() => request);
        }
    }

    [Fact]
    public async Task Requests_issued_before_Dispose_complete_before_the_session_closes()
    {
        var client = new ZooKeeperClient((await zookeeper.NewOptionsAsync()).WithoutCloseTimeout());
        Task<CreatedNode>[] requests = [.. Enumerable.Range(0, 500).Select(i => client.CreateAsync($"/n{i}"))];
        await client.WhenConnectedAsync();

        await Dispose(client);

        Assert.All(requests, request => Assert.True(request.IsCompletedSuccessfully));
    }

    [Fact]
    public async Task Dispose_can_be_called_more_than_once()
    {
        var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        await client.WhenConnectedAsync();

        await Task.WhenAll(Dispose(client), Dispose(client));
        await Dispose(client);

        await Assert.ThrowsAsync<SessionEndedException>(() => client.ExistsAsync("/"));
    }

    [Fact]
    public async Task Dispose_after_session_expiry_returns_promptly()
    {
        var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        await client.WhenConnectedAsync();
        await zookeeper.Server.KillSessionAsync(client);
        await Eventually.TrueAsync("the session has expired", () => client.Status.End == SessionEnd.Expired);

        await Dispose(client);

        Assert.Equal(SessionEnd.Expired, client.Status.End);
    }

    private static Task Dispose(ZooKeeperClient client) =>
        Eventually.CompletesAsync("the client is disposed of", client.DisposeAsync().AsTask(), s_limit);

    public sealed class OnEmbeddedStore(ZooKeeperFixture zookeeper) : DisposalTests(zookeeper), IClassFixture<ZooKeeperFixture>;

    [Collection(SharedZooKeeper.Name)]
    [Trait("Category", "Integration")]
    public sealed class OnApache(ApacheFixture zookeeper) : DisposalTests(zookeeper)
    {
        [Fact]
        public async Task Dispose_interrupts_a_pending_TCP_connect()
        {
            using var full = new FullBacklog();
            var client = new ZooKeeperClient(PatientOptions.For($"127.0.0.1:{full.Port}"));
            await Eventually.TrueAsync("the client tries to connect", () => full.Waiting == 1);

            await Dispose(client);

            Assert.Equal(SessionEnd.Closed, client.Status.End);
        }
    }
}
