using LockService.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests.Session;

public abstract class RequestCancellationTests(ZooKeeperFixture zookeeper)
{
    [Fact]
    public async Task A_request_cancelled_before_the_call_is_not_sent()
    {
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        using var cancellationToken = new CancellationTokenSource();
        await cancellationToken.CancelAsync();

        RequestAbandonedException abandoned = await Assert.ThrowsAsync<RequestAbandonedException>(() =>
            client.CreateAsync("/n", cancellationToken: cancellationToken.Token)
        );

        Assert.Equal(RequestOutcome.NotSent, abandoned.Outcome);
        Assert.Null(await client.ExistsAsync("/n"));
    }

    [Fact]
    public async Task Request_cancelled_while_queued_is_never_sent()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        ZooKeeperOptions options = await zookeeper.NewOptionsAsync(proxy);
        proxy.Refuse();
        await using var client = new ZooKeeperClient(options);
        using var cancellationToken = new CancellationTokenSource();
        Task<CreatedNode> waiting = client.CreateAsync("/n", cancellationToken: cancellationToken.Token);

        await cancellationToken.CancelAsync();

        RequestAbandonedException abandoned = await Assert.ThrowsAsync<RequestAbandonedException>(() => waiting);
        Assert.Equal(RequestOutcome.NotSent, abandoned.Outcome);
        Assert.Equal(cancellationToken.Token, abandoned.CancellationToken);
        proxy.Admit();
        Assert.Null(await client.ExistsAsync("/n"));
        Assert.DoesNotContain(proxy.Requests, request => request.Kind == RequestKind.Create2);
    }

    [Fact]
    public async Task Request_cancelled_after_sending_has_unknown_outcome_and_the_next_request_still_gets_its_reply()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        await client.WhenConnectedAsync();
        proxy.Stall(ProxyDirections.ToClient);
        using var cancellationToken = new CancellationTokenSource();
        Task<CreatedNode> sent = client.CreateAsync("/n", cancellationToken: cancellationToken.Token);
        await Eventually.TrueAsync("the request was sent", () => proxy.Requests.Any(request => request.Kind == RequestKind.Create2));
        Task<Stat?> next = client.ExistsAsync("/n");

        await cancellationToken.CancelAsync();

        RequestAbandonedException abandoned = await Assert.ThrowsAsync<RequestAbandonedException>(() => sent);
        Assert.Equal(RequestOutcome.Unknown, abandoned.Outcome);
        proxy.Resume();
        Assert.NotNull(await next);
        Assert.Single(proxy.Connects);
    }

    [Fact]
    public async Task A_cancellation_after_the_reply_changes_nothing()
    {
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        using var cancellationToken = new CancellationTokenSource();
        Task<CreatedNode> done = client.CreateAsync("/n", cancellationToken: cancellationToken.Token);
        await done;

        await cancellationToken.CancelAsync();

        Assert.Equal("/n", (await done).Path);
    }

    [Fact]
    public async Task Every_request_completes_when_cancellation_races_with_its_reply()
    {
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        await client.WhenConnectedAsync();
        for (int round = 0; round < 50; round++)
        {
            using var cancellationToken = new CancellationTokenSource();
            Task[] requests = [.. Enumerable.Range(0, 50).Select(_ => client.ExistsAsync("/", cancellationToken.Token))];
            await requests[round];
            await cancellationToken.CancelAsync();

            await Eventually.TrueAsync("all requests have completed", () => Array.TrueForAll(requests, request => request.IsCompleted));
        }

        Assert.NotNull(await client.ExistsAsync("/"));
    }

    public sealed class OnEmbeddedStore(ZooKeeperFixture zookeeper) : RequestCancellationTests(zookeeper), IClassFixture<ZooKeeperFixture>;

    [Collection(SharedZooKeeper.Name)]
    [Trait("Category", "Integration")]
    public sealed class OnApache(ApacheFixture zookeeper) : RequestCancellationTests(zookeeper);
}
