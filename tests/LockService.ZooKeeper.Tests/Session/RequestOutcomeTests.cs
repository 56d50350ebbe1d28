using LockService.Testing;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests.Session;

/// <summary>
/// The outcome that a request reports when its connection breaks. The client must never claim more than it knows, or resend a request.
/// </summary>
public abstract class RequestOutcomeTests(ZooKeeperFixture zookeeper)
{
    [Theory]
    [MemberData(nameof(EveryRequest.Kinds), MemberType = typeof(EveryRequest))]
    public async Task Lost_reply_gives_unknown_outcome_and_the_request_is_not_resent(RequestKind kind)
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        await client.CreateAsync("/there");
        Task dropped = proxy.DropNextReply(kind);

        ConnectionLossException unknown = await Assert.ThrowsAsync<ConnectionLossException>(() => EveryRequest.SendAsync(client, kind));

        Assert.Equal(RequestOutcome.Unknown, unknown.Outcome);
        await dropped;
        await client.SyncAsync("/there");
        Assert.Single(proxy.Requests, request =>
            request.Kind == kind
            && (kind != RequestKind.Create2 || request.Xid > 1)
            && (kind != RequestKind.Sync || request.Connection == 1)
        );
        await EveryRequest.AssertDoneAsync(client, kind, done: true);
        Assert.False(await client.HasWatchAsync("/there"));
    }

    [Theory]
    [MemberData(nameof(EveryRequest.Kinds), MemberType = typeof(EveryRequest))]
    public async Task Request_lost_on_its_way_to_the_server_gives_unknown_outcome_and_is_not_applied(RequestKind kind)
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        await client.CreateAsync("/there");
        Task cut = proxy.CutBeforeForwarding(kind);

        await Assert.ThrowsAsync<ConnectionLossException>(() => EveryRequest.SendAsync(client, kind));

        await cut;
        await EveryRequest.AssertDoneAsync(client, kind, done: false);
        Assert.False(await client.HasWatchAsync("/there"));
    }

    [Fact]
    public async Task Disconnect_keeps_earlier_results_and_gives_unknown_outcome_for_requests_in_flight()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        await client.WhenConnectedAsync();
        _ = proxy.DropNextReply(request => request.Xid == 50);

        Task<CreatedNode>[] creations = [.. Enumerable.Range(1, 100).Select(i => client.CreateAsync($"/n{i}"))];
        await Task.WhenAll(creations.Select(creation => creation.ContinueWith(_ => { }, TaskScheduler.Default)));

        Assert.All(creations[..49], creation => Assert.True(creation.IsCompletedSuccessfully));
        Assert.All(creations.Where(creation => creation.IsFaulted), creation =>
            Assert.IsType<ConnectionLossException>(creation.Exception?.InnerException)
        );
        Assert.True(creations[49].IsFaulted);
        int[] created = [.. proxy.Requests.Where(request => request.Kind == RequestKind.Create2).Select(request => request.Xid)];
        Assert.Equal(created.Distinct().Count(), created.Length);
    }

    [Fact]
    public async Task Request_issued_while_disconnected_is_sent_after_the_reconnect()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        await client.WhenConnectedAsync();
        proxy.Refuse();
        await proxy.CutAsync(client);

        Task<CreatedNode> waiting = client.CreateAsync("/n");
        Assert.False(waiting.IsCompleted);
        proxy.Admit();

        Assert.Equal("/n", (await Eventually.CompletesAsync("the request is done", waiting)).Path);
        Assert.Single(proxy.Requests, request => request.Kind == RequestKind.Create2);
    }

    [Fact]
    public async Task Request_delayed_past_its_timeout_is_applied_at_most_once()
    {
        using ZooKeeperProxy old = zookeeper.NewProxy();
        var clock = new FakeTimeProvider();
        ZooKeeperOptions options = await zookeeper.NewOptionsAsync(old) with { Clock = clock };
        await using var client = new ZooKeeperClient(options);
        await client.WhenConnectedAsync();
        old.Stall(ProxyDirections.ToServer);
        // Keep the client from starting a handshake, which the advancing clock would time out.
        old.Refuse();
        Task delayed = client.CreateAsync("/n-", mode: CreateMode.PersistentSequential);
        await Eventually.TrueAsync("the request has timed out", () =>
        {
            clock.Advance(options.RequestTimeout);
            return delayed.IsCompleted;
        });
        await Assert.ThrowsAsync<ConnectionLossException>(() => delayed);

        old.Resume();
        old.Admit();
        await client.SyncAsync("/");

        NodeChildren? children = await client.GetChildrenAsync("/");
        Assert.InRange(children!.Names.Count, 0, 1);
    }

    [Fact]
    public async Task Dispose_completes_if_the_close_reply_is_lost()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        ZooKeeperOptions options = await zookeeper.NewOptionsAsync(proxy);
        var client = new ZooKeeperClient(options.WithoutCloseTimeout());
        await client.CreateAsync("/e", mode: CreateMode.Ephemeral);
        _ = proxy.DropNextReply(RequestKind.CloseSession);

        await Eventually.CompletesAsync("the client is disposed of", client.DisposeAsync().AsTask());

        await using var other = new ZooKeeperClient(options);
        Assert.Null(await other.ExistsAsync("/e"));
    }

    [Theory]
    [MemberData(nameof(EveryRequest.Kinds), MemberType = typeof(EveryRequest))]
    public async Task TCP_reset_during_a_reply_gives_unknown_outcome_and_the_request_is_applied_once(RequestKind kind)
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        await client.CreateAsync("/there");
        long session = client.SessionId;
        Task reset = proxy.ResetInMidReply(kind);

        await Assert.ThrowsAsync<ConnectionLossException>(() => EveryRequest.SendAsync(client, kind));

        await reset;
        await EveryRequest.AssertDoneAsync(client, kind, done: true);
        Assert.Equal(session, client.SessionId);
    }

    [Fact]
    public Task Requests_on_a_black_holed_connection_have_unknown_outcome_and_are_applied_at_most_once() =>
        Task.WhenAll(
            SendIntoBlackHoleAsync(ProxyDirections.ToServer),
            SendIntoBlackHoleAsync(ProxyDirections.ToClient),
            SendIntoBlackHoleAsync(ProxyDirections.Both)
        );

    private async Task SendIntoBlackHoleAsync(ProxyDirections directions)
    {
        using ZooKeeperProxy hole = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(hole));
        IReadOnlyList<(RequestKind Kind, string Parent)> all = await EveryRequest.PrepareAsync(client);
        long session = client.SessionId;

        // Queue the requests for the next connection. Only that one has a short timeout, so a stall cannot break any other.
        hole.Refuse();
        await hole.CutAsync(client);
        Task[] requests = [.. all.Select(request => EveryRequest.SendAsync(client, request.Kind, request.Parent))];
        _ = hole.ShortenNextTimeout(TimeSpan.FromSeconds(4), () => hole.Stall(directions));
        hole.Admit();

        await Eventually.CompletesAsync(
            "the silence is noticed",
            Task.WhenAll(requests.Select(request => Assert.ThrowsAsync<ConnectionLossException>(() => request)))
        );
        hole.Resume();
        Stat? set = await Eventually.CompletesAsync("the session is resumed", client.ExistsAsync($"/{RequestKind.SetData}/there"));
        Assert.Equal(session, client.SessionId);
        Assert.InRange(set!.Value.Version, 0, 1);
        if (directions == ProxyDirections.ToClient)
        {
            await Task.WhenAll(all.Select(request => EveryRequest.AssertDoneAsync(client, request.Kind, done: true, request.Parent)));
        }
    }

    public sealed class OnEmbeddedStore(ZooKeeperFixture zookeeper) : RequestOutcomeTests(zookeeper), IClassFixture<ZooKeeperFixture>;

    [Collection(SharedZooKeeper.Name)]
    [Trait("Category", "Integration")]
    public sealed class OnApache(ApacheFixture zookeeper) : RequestOutcomeTests(zookeeper);
}
