using System.Buffers.Binary;
using LockService.Testing;
using LockService.ZooKeeper.Tests.Protocol;
using Xunit;

namespace LockService.ZooKeeper.Tests.Session;

/// <summary>Resuming, moving and ending a session across connections.</summary>
public abstract class ClientSessionTests(ZooKeeperFixture zookeeper)
{
    private ZooKeeperFixture Fixture => zookeeper;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Session_and_its_ephemeral_znodes_survive_a_disconnect(bool reset)
    {
        using ZooKeeperProxy proxy = Fixture.NewProxy();
        await using var client = new ZooKeeperClient(await Fixture.NewOptionsAsync(proxy));
        await client.CreateAsync("/e", mode: CreateMode.Ephemeral);
        long session = client.SessionId;

        await proxy.CutAsync(client, reset);

        Stat? stat = await client.ExistsAsync("/e");
        Assert.Equal(session, stat?.EphemeralOwner);
        Assert.Equal([0, session], proxy.Connects.Select(connect => connect.SessionId));
    }

    [Fact]
    public async Task Session_fails_over_to_another_server_when_its_server_becomes_unavailable()
    {
        using ZooKeeperProxy first = Fixture.NewProxy();
        using ZooKeeperProxy second = Fixture.NewProxy();
        await using var client = new ZooKeeperClient(await Fixture.NewOptionsAsync(first, second));
        await client.CreateAsync("/e", mode: CreateMode.Ephemeral);
        long session = client.SessionId;
        (ZooKeeperProxy used, ZooKeeperProxy other) = first.Connects.Count > 0 ? (first, second) : (second, first);
        used.Refuse();

        await used.CutAsync(client);

        Assert.Equal(session, (await client.ExistsAsync("/e"))?.EphemeralOwner);
        Assert.Equal([session], other.Connects.Select(connect => connect.SessionId));
    }

    [Fact]
    public async Task Xids_keep_increasing_across_reconnects()
    {
        using ZooKeeperProxy proxy = Fixture.NewProxy();
        await using var client = new ZooKeeperClient(await Fixture.NewOptionsAsync(proxy));
        for (int round = 0; round < 4; round++)
        {
            await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => client.ExistsAsync("/")));
            await proxy.CutAsync(client);
        }

        await client.ExistsAsync("/");

        int[] xids = [.. proxy.Requests.Where(request => request.Kind == RequestKind.Exists).Select(request => request.Xid)];
        Assert.True(xids.Length >= 41, $"{xids.Length} requests");
        Assert.Equal(xids.Order().Distinct(), xids);
        Assert.True(proxy.Connects.Count >= 5, "every round has a connection of its own");
    }

    [Fact]
    public async Task Reconnect_sends_the_highest_zxid_of_any_reply()
    {
        using ZooKeeperProxy proxy = Fixture.NewProxy();
        await using var client = new ZooKeeperClient(await Fixture.NewOptionsAsync(proxy));
        Stat? created = (await client.CreateAsync("/n")).Stat;
        Assert.Equal(created?.CreatedZxid, proxy.HighestReplyZxid);

        await proxy.CutAsync(client);
        await client.SyncAsync("/");

        Assert.Equal([0, created!.Value.CreatedZxid], proxy.Connects.Select(connect => connect.LastZxidSeen));
    }

    [Fact]
    public async Task Reconnect_ignores_the_zxid_of_a_notification()
    {
        using ZooKeeperProxy proxy = Fixture.NewProxy();
        await using var client = new ZooKeeperClient(PatientOptions.For(proxy.ConnectString));
        Watched<Stat?> watched = await client.WatchExistsAsync("/zxid-of-a-notification");
        long seen = proxy.HighestReplyZxid;

        // Since ZooKeeper 3.9.0, a watch notification carries the zxid of the change that triggered it. Inject a notification whose zxid is
        // far higher than that of any reply. The reconnect must still send the highest zxid of a reply.
        byte[] path = "/zxid-of-a-notification"u8.ToArray();
        byte[] frame = [.. TestVectorTests.Hex("00000000 ffffffff 7000000000000000 00000000 00000001 00000003 00000017"), .. path];
        BinaryPrimitives.WriteInt32BigEndian(frame, frame.Length - sizeof(int));
        proxy.Inject(frame);
        await Eventually.CompletesAsync("the watch reports", watched.Watch.Changed);
        await proxy.CutAsync(client);
        await Eventually.CompletesAsync("the session is resumed", client.SyncAsync("/"));

        Assert.Equal([0, seen], proxy.Connects.Select(connect => connect.LastZxidSeen));
    }

    [Fact]
    public async Task Different_session_id_in_the_connect_response_expires_the_session()
    {
        using ZooKeeperProxy proxy = Fixture.NewProxy();
        await using var client = new ZooKeeperClient(await Fixture.NewOptionsAsync(proxy));
        await client.SyncAsync("/");
        _ = proxy.RewriteNextConnectResponse(response =>
        {
            BinaryPrimitives.WriteInt64BigEndian(response.AsSpan(8), 4711);
            return response;
        });

        await proxy.CutAsync(client);

        await Eventually.TrueAsync("the session has expired", () => client.Status.End == SessionEnd.Expired);
        Assert.NotEqual(4711, client.SessionId);
    }

    [Fact]
    public async Task SessionMoved_reply_fails_the_request_and_reconnects()
    {
        using ZooKeeperProxy proxy = Fixture.NewProxy();
        await using var client = new ZooKeeperClient(await Fixture.NewOptionsAsync(proxy));
        await client.SyncAsync("/");
        _ = proxy.RewriteNextReply(WithError(ErrorCode.SessionMoved), RequestKind.Create2);

        RequestRejectedException refused = await Assert.ThrowsAsync<RequestRejectedException>(() => client.CreateAsync("/n"));

        Assert.Equal(ErrorCode.SessionMoved, refused.Code);
        await Eventually.TrueAsync("the client has reconnected", () => proxy.Connects.Count == 2);
        await client.SyncAsync("/");
    }

    [Fact]
    public async Task Client_reconnects_when_a_transaction_result_contains_SessionMoved()
    {
        using ZooKeeperProxy proxy = Fixture.NewProxy();
        await using var client = new ZooKeeperClient(await Fixture.NewOptionsAsync(proxy));
        await client.SyncAsync("/");
        // The reply header has no error. The body is one result of type -1 with code -118 (SessionMoved), then the end marker.
        byte[] body = TestVectorTests.Hex("ffffffff 00 ffffff8a ffffff8a ffffffff 01 ffffffff");
        _ = proxy.RewriteNextReply(reply => [.. reply[..16], .. body], RequestKind.Multi);

        TransactionResult result = await client.CommitAsync(new Transaction().Delete("/n"));

        Assert.Equal(ErrorCode.SessionMoved, result.Error);
        await Eventually.TrueAsync("the client has reconnected", () => proxy.Connects.Count == 2);
        await client.SyncAsync("/");
    }

    [Fact]
    public async Task SessionExpired_error_in_a_reply_ends_the_session()
    {
        using ZooKeeperProxy proxy = Fixture.NewProxy();
        await using var client = new ZooKeeperClient(await Fixture.NewOptionsAsync(proxy));
        await client.SyncAsync("/");
        _ = proxy.RewriteNextReply(WithError(ErrorCode.SessionExpired));

        await Assert.ThrowsAsync<RequestRejectedException>(() => client.ExistsAsync("/"));

        await Eventually.TrueAsync("the session has expired", () => client.Status.End == SessionEnd.Expired);
    }

    [Fact]
    public async Task Authentication_error_in_a_reply_ends_the_session()
    {
        using ZooKeeperProxy proxy = Fixture.NewProxy();
        await using var client = new ZooKeeperClient(await Fixture.NewOptionsAsync(proxy));
        await client.SyncAsync("/");
        _ = proxy.RewriteNextReply(WithError(ErrorCode.SessionClosedRequireSaslAuth));

        await Assert.ThrowsAsync<RequestRejectedException>(() => client.ExistsAsync("/"));

        await Eventually.TrueAsync("the session has ended", () => client.Status.End == SessionEnd.AuthenticationFailed);
        Assert.Single(proxy.Connects);
    }

    [Fact]
    public async Task Session_expiry_fails_queued_and_later_requests()
    {
        using ZooKeeperProxy proxy = Fixture.NewProxy();
        await using var client = new ZooKeeperClient(await Fixture.NewOptionsAsync(proxy));
        await client.CreateAsync("/e", mode: CreateMode.Ephemeral);
        proxy.Refuse();
        await proxy.CutAsync(client);
        Task<Stat?> waiting = client.ExistsAsync("/e");
        await Fixture.Server.KillSessionAsync(client);

        proxy.Admit();

        SessionEndedException ended = await Assert.ThrowsAsync<SessionEndedException>(() => waiting);
        Assert.Contains("(Expired)", ended.Message, StringComparison.Ordinal);
        Assert.Equal(RequestOutcome.NotSent, ended.Outcome);
        await Assert.ThrowsAsync<SessionEndedException>(() => client.ExistsAsync("/e"));
        await Assert.ThrowsAsync<SessionEndedException>(() => client.WhenConnectedAsync());
    }

    [Fact]
    public async Task Status_chain_records_every_state_change()
    {
        using ZooKeeperProxy proxy = Fixture.NewProxy();
        var client = new ZooKeeperClient(await Fixture.NewOptionsAsync(proxy));
        SessionStatus first = client.Status;
        await client.SyncAsync("/");
        await proxy.CutAsync(client);
        await Eventually.TrueAsync("the session is resumed", () => proxy.Connects.Count == 2);
        await client.SyncAsync("/");
        await client.DisposeAsync();

        var states = new List<SessionState>();
        for (SessionStatus? status = first; status is not null; status = status.Next.IsCompleted ? await status.Next : null)
        {
            states.Add(status.State);
        }

        Assert.Equal(SessionState.Ended, states[^1]);
        Assert.Equal(2, states.Count(state => state == SessionState.Connected));
    }

    private static Func<byte[], byte[]> WithError(ErrorCode code) =>
        reply =>
        {
            BinaryPrimitives.WriteInt32BigEndian(reply.AsSpan(12), (int)code);
            return reply[..16];
        };

    public sealed class OnEmbeddedStore(ZooKeeperFixture zookeeper) : ClientSessionTests(zookeeper), IClassFixture<ZooKeeperFixture>;

    [Collection(SharedZooKeeper.Name)]
    [Trait("Category", "Integration")]
    public sealed class OnApache(ApacheFixture zookeeper) : ClientSessionTests(zookeeper)
    {
        [Fact]
        public async Task SessionTimeout_reports_the_value_clamped_by_the_server()
        {
            await using var client = new ZooKeeperClient(await Fixture.NewOptionsAsync() with { SessionTimeout = TimeSpan.FromMinutes(5) });
            await client.WhenConnectedAsync();

            Assert.Equal(TimeSpan.FromSeconds(60), client.SessionTimeout);
        }
    }
}
