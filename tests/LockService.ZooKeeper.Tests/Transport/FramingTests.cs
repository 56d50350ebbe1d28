using LockService.Testing;
using LockService.ZooKeeper.Tests.Protocol;
using Xunit;

namespace LockService.ZooKeeper.Tests.Transport;

/// <summary>Replies that are fragmented, coalesced or malformed.</summary>
public abstract class FramingTests(ZooKeeperFixture zookeeper)
{
    [Fact]
    public async Task Replies_can_arrive_one_byte_at_a_time()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        proxy.SliceBytes();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));

        for (int i = 0; i < 20; i++)
        {
            await client.CreateAsync($"/n{i}", new byte[i]);
        }

        Assert.Equal(20, (await client.GetChildrenAsync("/"))?.Names.Count);
        Assert.Single(proxy.Connects);
    }

    [Fact]
    public async Task A_hundred_replies_are_decoded_when_they_arrive_in_one_TCP_segment()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        await client.WhenConnectedAsync();
        proxy.Coalesce(100);

        CreatedNode[] created = await Eventually.CompletesAsync(
            "all replies are read",
            Task.WhenAll(Enumerable.Range(0, 100).Select(i => client.CreateAsync($"/n{i}", new byte[i])))
        );

        proxy.Coalesce(1);
        Assert.Equal(Enumerable.Range(0, 100).Select(i => $"/n{i}"), created.Select(node => node.Path));
    }

    [Fact]
    public async Task A_reset_in_the_middle_of_a_reply_leaves_the_outcome_unknown_and_the_session_alive()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        await client.CreateAsync("/n", new byte[10_000]);
        long session = client.SessionId;
        _ = proxy.ResetInMidReply(RequestKind.GetData);

        await Assert.ThrowsAsync<ConnectionLossException>(() => client.GetDataAsync("/n"));

        Assert.Equal(10_000, (await client.GetDataAsync("/n"))?.Data.Length);
        Assert.Equal(session, client.SessionId);
    }

    [Theory]
    [InlineData("ffffffff")]
    [InlineData("80000000")]
    [InlineData("7fffffff")]
    [InlineData("04000001")]
    [InlineData("00000000")]
    [InlineData("00000004 00000001")]
    [InlineData("00000010 00000063 0000000000000001 00000000")]
    [InlineData("00000010 ffffff00 0000000000000001 00000000")]
    [InlineData("0000001e ffffffff ffffffffffffffff 00000000 00000003 00000003 7fffffff 2f61")]
    public async Task Malformed_frame_drops_the_connection_but_keeps_the_session(string hex)
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        await client.CreateAsync("/e", mode: CreateMode.Ephemeral);
        long session = client.SessionId;

        proxy.Inject(TestVectorTests.Hex(hex));

        await Eventually.TrueAsync("the client has reconnected", () => proxy.Connects.Count == 2);
        Assert.Equal(session, (await client.ExistsAsync("/e"))?.EphemeralOwner);
    }

    [Fact]
    public async Task Reply_with_the_wrong_xid_drops_the_connection()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        await client.WhenConnectedAsync();
        _ = proxy.RewriteNextReply(reply =>
        {
            reply[3]++;
            return reply;
        });

        Task<Stat?> first = client.ExistsAsync("/");
        Task<Stat?> second = client.ExistsAsync("/");

        await Assert.ThrowsAsync<ConnectionLossException>(() => first);
        await Eventually.TrueAsync("the client has reconnected", () => proxy.Connects.Count == 2);
        await Eventually.TrueAsync("the second request has its outcome", () => second.IsCompleted);
    }

    [Fact]
    public async Task A_reply_whose_body_is_cut_short_leaves_the_outcome_unknown()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        await client.WhenConnectedAsync();
        _ = proxy.RewriteNextReply(reply => reply[..20], RequestKind.Exists);

        await Assert.ThrowsAsync<ConnectionLossException>(() => client.ExistsAsync("/"));

        await Eventually.TrueAsync("the client has reconnected", () => proxy.Connects.Count == 2);
        Assert.NotNull(await client.ExistsAsync("/"));
    }

    [Fact]
    public async Task Malformed_reply_fails_the_request_only_after_the_connection_is_dropped()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        await client.WhenConnectedAsync();
        SessionStatus connected = client.Status;
        _ = proxy.RewriteNextReply(reply => reply[..20], RequestKind.Exists);

        await Assert.ThrowsAsync<ConnectionLossException>(() => client.ExistsAsync("/"));

        // The status must already show the disconnect when the request fails. Otherwise the caller's next request could be sent on the
        // connection that is being dropped.
        Assert.True(connected.Next.IsCompleted);
        Assert.NotNull(await client.GetDataAsync("/"));
    }

    [Fact]
    public async Task Reply_over_MaxReplyBytes_drops_the_connection()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy) with { MaxReplyBytes = 10_000 });
        await client.CreateAsync("/large", new byte[20_000]);

        await Assert.ThrowsAsync<ConnectionLossException>(() => client.GetDataAsync("/large"));

        Assert.Equal(20_000, (await client.ExistsAsync("/large"))?.DataLength);
    }

    [Fact]
    public async Task All_reply_types_can_arrive_one_byte_at_a_time()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        IReadOnlyList<(RequestKind Kind, string Parent)> all = await EveryRequest.PrepareAsync(client);

        proxy.SliceBytes();
        await Task.WhenAll(all.Select(request => EveryRequest.AnsweredAsync(client, request.Kind, request.Parent)));

        await Task.WhenAll(all.Select(request => EveryRequest.AssertDoneAsync(client, request.Kind, done: true, request.Parent)));
        Assert.Single(proxy.Connects);
    }

    [Fact]
    public async Task Replies_of_all_types_are_decoded_when_they_arrive_in_one_TCP_segment()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        IReadOnlyList<(RequestKind Kind, string Parent)> all = await EveryRequest.PrepareAsync(client);

        // Skip RemoveWatches: it takes two round trips, so its replies cannot be held back for one segment.
        all = [.. all.Where(request => request.Kind != RequestKind.RemoveWatches)];
        proxy.Coalesce(all.Count);
        await Eventually.CompletesAsync(
            "all replies arrive",
            Task.WhenAll(all.Select(request => EveryRequest.AnsweredAsync(client, request.Kind, request.Parent)))
        );
        proxy.Coalesce(1);

        await Task.WhenAll(all.Select(request => EveryRequest.AssertDoneAsync(client, request.Kind, done: true, request.Parent)));
        Assert.Single(proxy.Connects);
    }

    public sealed class OnEmbeddedStore(ZooKeeperFixture zookeeper) : FramingTests(zookeeper), IClassFixture<ZooKeeperFixture>;

    [Collection(SharedZooKeeper.Name)]
    [Trait("Category", "Integration")]
    public sealed class OnApache(ApacheFixture zookeeper) : FramingTests(zookeeper);
}
