using LockService.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests;

/// <summary>
/// Subjects every kind of request to network faults. <see cref="OutcomeTests"/> covers lost replies and dropped connections.
/// </summary>
public abstract class FaultTests(ZooKeeperFixture zookeeper)
{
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

    public sealed class OnEmbeddedStore(ZooKeeperFixture zookeeper) : FaultTests(zookeeper), IClassFixture<ZooKeeperFixture>;

    [Collection(SharedZooKeeper.Name)]
    [Trait("Category", "Integration")]
    public sealed class OnApache(ApacheFixture zookeeper) : FaultTests(zookeeper);
}
