using LockService.Recipes.Testing;
using LockService.Store.Commit;
using LockService.Store.Sessions;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Store.Tests.Sessions;

/// <summary>
/// Tests <see cref="RequestSizeLimit"/> on a server whose <c>jute.maxbuffer</c> is so low that it rejects a write that is sent without a
/// measurement.
/// </summary>
[Trait("Category", "Integration")]
public sealed class RequestSizeLimitTests
{
    [Fact]
    public async Task Write_that_keeps_breaking_the_connection_fails_as_too_large_and_the_pipeline_continues()
    {
        await using ZooKeeperServer server = await ZooKeeperServer.StartNewAsync(
            new ZooKeeperServerOptions { SystemProperties = new Dictionary<string, string> { ["jute.maxbuffer"] = "16384" } }
        );
        await using TestInstance instance = await TestInstance.StartAsync(server, "");

        Task<CommitResult> large = instance.CommitAsync(Create("/large", 20_000));
        StoreUnavailableException failure = await Assert.ThrowsAsync<StoreUnavailableException>(() => large);

        Assert.InRange(Assert.IsType<RequestTooLargeException>(failure.InnerException).Limit, 15_360, 16_384);
        CommitResult[] small = await Task.WhenAll(Enumerable.Range(0, 10).Select(i => instance.CommitAsync(Create($"/small-{i}", 6_000))));
        Assert.All(small, result => Assert.True(result.Committed));
        Assert.Null(await instance.Direct.ExistsAsync("/large"));
    }

    private static AtomicWrite Create(string path, int bytes) => new AtomicWrite(path).Create(path, new byte[bytes], CreateMode.Persistent);
}
