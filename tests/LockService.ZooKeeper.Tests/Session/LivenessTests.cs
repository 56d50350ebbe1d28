using LockService.Testing;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests.Session;

/// <summary>Pings, timeouts and the detection of silent connections.</summary>
public abstract class LivenessTests(ZooKeeperFixture zookeeper)
{
    [Fact]
    public Task Client_fails_over_from_a_black_holed_connection_within_the_session_timeout() =>
        Task.WhenAll(FailOverAsync(ProxyDirections.ToServer), FailOverAsync(ProxyDirections.ToClient), FailOverAsync(ProxyDirections.Both));

    private async Task FailOverAsync(ProxyDirections directions)
    {
        using ZooKeeperProxy first = zookeeper.NewProxy();
        using ZooKeeperProxy second = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(first, second));
        await client.CreateAsync("/e", mode: CreateMode.Ephemeral);
        long session = client.SessionId;
        (ZooKeeperProxy healthy, ZooKeeperProxy hole) = first.Connects.Count > 0 ? (first, second) : (second, first);
        var timeout = TimeSpan.FromSeconds(6);

        // Only the black-holed connection has a short timeout, so a stall cannot break any other.
        Task blackHoled = hole.ShortenNextTimeout(timeout, () => hole.Stall(directions));
        healthy.Refuse();
        healthy.Cut();
        await Eventually.CompletesAsync("the client has connected to the black hole", blackHoled);
        healthy.Admit();

        await StallDetector.WithinAsync(timeout, $"the client has left the black hole ({directions})", () => healthy.Connects.Count > 1);
        Assert.Equal(session, (await client.ExistsAsync("/e"))?.EphemeralOwner);
    }

    [Fact]
    public async Task Request_timeout_drops_the_connection_even_if_pings_succeed()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        var clock = new FakeTimeProvider();
        ZooKeeperOptions options = await zookeeper.NewOptionsAsync(proxy) with { Clock = clock, RequestTimeout = TimeSpan.FromMinutes(10) };
        await using var client = new ZooKeeperClient(options);
        Task swallowed = proxy.SwallowNextReply(RequestKind.Create2);
        Task create = client.CreateAsync("/n");
        await Eventually.CompletesAsync("the reply is lost", swallowed);
        await Eventually.TrueAsync("pings continue", () =>
        {
            clock.Advance(TimeSpan.FromSeconds(1));
            return Pings(proxy) >= 3;
        });
        Assert.False(create.IsCompleted);

        clock.Advance(options.RequestTimeout);

        ConnectionLossException unknown = await Assert.ThrowsAsync<ConnectionLossException>(() => create);
        Assert.Contains("unanswered", unknown.Message, StringComparison.Ordinal);
        Assert.NotNull(await client.ExistsAsync("/n"));
    }

    [Fact]
    public async Task Pings_keep_an_idle_session_alive()
    {
        // A stall of a third of the timeout may break the connection, so only a session without a stall is judged. The detector cannot
        // see a stall of Apache ZooKeeper's process, so that server gets a longer timeout.
        var timeout = TimeSpan.FromSeconds(zookeeper.Server is InMemoryTestServer ? 4 : 15);
        await Eventually.TrueAsync("a session has idled without a stall", IdleAsync, TimeSpan.FromMinutes(3));

        async Task<bool> IdleAsync()
        {
            using ZooKeeperProxy proxy = zookeeper.NewProxy();
            ZooKeeperOptions options = await zookeeper.NewOptionsAsync(proxy) with { SessionTimeout = timeout };
            var detector = new StallDetector(timeout / 4);
            await using var client = new ZooKeeperClient(options);

            await Eventually.TrueAsync(
                "the pings span more than a session timeout",
                () => detector.HasStalled() || Pings(proxy) >= 4,
                TimeSpan.FromMinutes(1)
            );

            bool isAlive = client.Status.State == SessionState.Connected && proxy.Connects.Count == 1;
            bool hasStalled = detector.HasStalled();
            Assert.True(isAlive || hasStalled, "the session is alive on its first connection");
            return !hasStalled;
        }
    }

    [Fact]
    public async Task AliveUntil_counts_from_the_send_time_and_stops_advancing_without_replies()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        var clock = new FakeTimeProvider();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy) with { Clock = clock });
        await client.WhenConnectedAsync();
        (Task delayed, long delayedAt) = await SyncWithoutReplyAsync(count: 1);
        proxy.Resume();
        await delayed;
        Assert.Equal(client.SessionTimeout, clock.GetElapsedTime(delayedAt, client.AliveUntil));
        await Eventually.TrueAsync("a ping moves it", () =>
        {
            clock.Advance(TimeSpan.FromSeconds(1));
            return clock.GetElapsedTime(delayedAt, client.AliveUntil) > client.SessionTimeout;
        });
        Task<SessionStatus> next = client.Status.Next;

        (Task waiting, long sentAt) = await SyncWithoutReplyAsync(count: 2);
        proxy.Cut();

        SessionStatus lost = await Eventually.CompletesAsync("the cut is noticed", next);
        Assert.True(
            clock.GetElapsedTime(sentAt, client.AliveUntil) < client.SessionTimeout,
            "packets without a reply do not advance AliveUntil"
        );
        Assert.True(lost.Since <= sentAt, "the disconnection is dated from the unanswered request");
        await Assert.ThrowsAsync<ConnectionLossException>(() => waiting);

        // Holds back all replies, and sends a sync whose send time differs from all earlier and later timestamps.
        async Task<(Task Sync, long SentAt)> SyncWithoutReplyAsync(int count)
        {
            proxy.Stall(ProxyDirections.ToClient);
            clock.Advance(TimeSpan.FromSeconds(1));
            long now = clock.GetTimestamp();
            Task sync = client.SyncAsync("/");
            await Eventually.TrueAsync("the sync was sent", () =>
                proxy.Requests.Count(request => request.Kind == RequestKind.Sync) == count
            );
            clock.Advance(TimeSpan.FromSeconds(1));
            return (sync, now);
        }
    }

    [Fact]
    public async Task Status_Since_is_not_earlier_than_the_disconnect_if_no_packet_was_awaiting_a_reply()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        await client.SyncAsync("/");
        Task<SessionStatus> next = client.Status.Next;

        long cut = TimeProvider.System.GetTimestamp();
        proxy.Cut();

        SessionStatus lost = await Eventually.CompletesAsync("the cut is noticed", next);
        Assert.True(lost.Since >= cut, "only packets without a reply backdate a disconnection");
    }

    [Fact]
    public async Task Blocking_continuation_delays_neither_replies_nor_watches()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        using var release = new ManualResetEventSlim();
        Watched<Stat?> watched = await client.WatchExistsAsync("/n");
        // Attach both continuations before the reply arrives. On a completed task they would run inline and block this test.
        proxy.Stall(ProxyDirections.ToClient);
        Task created = client.CreateAsync("/n");
        Task blockedWatch = BlockedBy(watched.Watch.Changed);
        Task blockedReply = BlockedBy(created);
        Assert.False(created.IsCompleted);
        proxy.Resume();

        try
        {
            Watched<Stat?> other = await Eventually.CompletesAsync("the next reply is read", client.WatchExistsAsync("/other"));
            await Eventually.CompletesAsync("another request completes", client.CreateAsync("/other"));
            await Eventually.CompletesAsync("the other watch reports", other.Watch.Changed);
            Assert.False(blockedWatch.IsCompleted || blockedReply.IsCompleted, "both are still blocked");
        }
        finally
        {
            release.Set();
        }

        await Task.WhenAll(blockedWatch, blockedReply);

        Task BlockedBy(Task task) =>
            task.ContinueWith(
                _ => release.Wait(),
                CancellationToken.None,
                TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default
            );
    }

    private static int Pings(ZooKeeperProxy proxy) => proxy.Requests.Count(request => request.Kind == RequestKind.Ping);

    public sealed class OnEmbeddedStore(ZooKeeperFixture zookeeper) : LivenessTests(zookeeper), IClassFixture<ZooKeeperFixture>;

    [Collection(SharedZooKeeper.Name)]
    [Trait("Category", "Integration")]
    public sealed class OnApache(ApacheFixture zookeeper) : LivenessTests(zookeeper)
    {
        [Fact]
        public async Task Frozen_server_disconnects_the_client_but_the_session_survives()
        {
            await using ZooKeeperServer server = await ZooKeeperServer.StartNewAsync();
            // The client notices the silence after two thirds of the timeout. The last third has to cover any stall.
            ZooKeeperOptions options = PatientOptions.For(server.ConnectString) with { SessionTimeout = TimeSpan.FromSeconds(20) };
            await using var client = new ZooKeeperClient(options);
            await client.CreateAsync("/e", mode: CreateMode.Ephemeral);
            long session = client.SessionId;

            await server.FreezeAsync();
            await Eventually.TrueAsync("the silence is noticed", () => client.Status.State == SessionState.Connecting);
            await server.ThawAsync();

            Assert.Equal(session, (await client.ExistsAsync("/e"))?.EphemeralOwner);
        }
    }
}
