using LockService.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests.Session;

/// <summary>Tests that block the whole thread pool, and so cannot run in parallel with others.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class StarvedThreadPool
{
    public const string Name = "starved thread pool";
}

[Collection(StarvedThreadPool.Name)]
public sealed class ThreadPoolStarvationTests
{
    [Fact]
    public async Task Session_survives_thread_pool_starvation()
    {
        await using var server = new InMemoryTestServer();
        using var proxy = new ZooKeeperProxy(server.Port);
        await using var client = new ZooKeeperClient(PatientOptions.For(proxy.ConnectString));
        await client.WhenConnectedAsync();
        proxy.ShortenTimeouts(TimeSpan.FromSeconds(1));
        await proxy.CutAsync(client);
        using var release = new ManualResetEventSlim();
        int blocked = 0;
        Task[] blockers =
        [
            .. Enumerable
                .Range(0, 200)
                .Select(_ =>
                    Task.Run(() =>
                    {
                        Interlocked.Increment(ref blocked);
                        release.Wait();
                    })
                ),
        ];
        // Wait by spinning on this thread, because an await would need the blocked pool.
        Assert.True(SpinWait.SpinUntil(() => HasLastingConnection(proxy, after: 0), Eventually.DefaultDeadline), "pings continue");
        int accepted = proxy.Accepted;
        proxy.Cut();
        Assert.True(
            SpinWait.SpinUntil(() => HasLastingConnection(proxy, after: accepted), Eventually.DefaultDeadline),
            "the client reconnects, and pings continue"
        );
        Assert.True(Volatile.Read(ref blocked) < blockers.Length, "the pool was blocked all the time");

        release.Set();
        await Task.WhenAll(blockers);

        Assert.Null(client.Status.End);
    }

    /// <summary>
    /// Whether a connection with a number above <paramref name="after"/> has carried four pings, which span more than the session timeout.
    /// The client would have dropped it before then if it had not read the replies. If a stall breaks it, the next connection can qualify.
    /// </summary>
    private static bool HasLastingConnection(ZooKeeperProxy proxy, int after) =>
        proxy
            .Requests.Where(request => request.Kind == RequestKind.Ping && request.Connection > after)
            .CountBy(request => request.Connection)
            .Any(pings => pings.Value >= 4);
}
