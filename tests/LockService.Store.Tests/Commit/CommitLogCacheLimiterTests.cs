using LockService.Recipes;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Commit;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;
using static LockService.Store.Tests.Commit.TestWrites;

namespace LockService.Store.Tests.Commit;

/// <summary>Tests that <see cref="CommitLogCacheLimiter"/> bounds an instance's use of ZooKeeper's commit log cache.</summary>
public sealed class CommitLogCacheLimiterTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    [Fact]
    public async Task Concurrent_pipelines_share_the_allowance_for_the_commit_log_cache()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.CommitAsync(Creation("/warm"));
        ZooKeeperClient client = instance.Sessions.Current;
        var cacheLimiter = new CommitLogCacheLimiter(() => 1_000);
        await cacheLimiter.ReserveAsync(client, "/warm", 900, default);
        int before = instance.Proxy.Requests.Count(request => request.Kind == RequestKind.Sync);

        instance.Proxy.Stall(ProxyDirections.ToClient);
        Task[] lanes = [.. Enumerable.Range(0, 4).Select(_ => cacheLimiter.ReserveAsync(client, "/warm", 500, default))];
        instance.Proxy.Resume();
        await Task.WhenAll(lanes);

        // ZooKeeper keeps its last 500 transactions in memory, and the instance may use 1,000 bytes of that cache. Before exceeding that
        // allowance, it evicts its earlier transactions by sending 500 tiny ones. With 900 bytes in use, the first of the four 500-byte
        // transactions needs an eviction. The second fits beside it, and the third needs another eviction.
        // The proxy counts a transaction that only checks a znode as a sync.
        Assert.Equal(2 * 500, instance.Proxy.Requests.Count(request => request.Kind == RequestKind.Sync) - before);
    }

    [Theory]
    [InlineData(1, 400, 600)]
    [InlineData(1, 400, (1L << 32) + 1)]
    [InlineData(1, (1L << 32) + 1, 601)]
    public async Task Commits_of_another_pipeline_do_not_discount_a_cached_transaction(long otherZxid, long ownZxid, long otherNextZxid)
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.CommitAsync(Creation("/own"));
        var cacheLimiter = new CommitLogCacheLimiter(() => 1_000);
        await cacheLimiter.ReserveAsync(instance.Sessions.Current, "/own", 900, default);
        cacheLimiter.RecordCommit("/other", otherZxid);
        cacheLimiter.RecordCommit("/own", ownZxid);
        cacheLimiter.RecordCommit("/other", otherNextZxid);
        int before = instance.Proxy.Requests.Count(request => request.Kind == RequestKind.Sync);

        await cacheLimiter.ReserveAsync(instance.Sessions.Current, "/own", 500, default);

        Assert.Equal(500, instance.Proxy.Requests.Count(request => request.Kind == RequestKind.Sync) - before);
    }

    [Theory]
    [InlineData(1_499, true)]
    [InlineData(1_500, false)]
    public Task Transaction_counts_until_500_others_have_followed_it(long nextZxid, bool evicts) =>
        Scenario.RunAsync(async cluster =>
        {
            var cacheLimiter = new CommitLogCacheLimiter(() => 1_000);
            await cacheLimiter.ReserveAsync(cluster.Observer, "/", 900, default);
            cacheLimiter.RecordCommit("/", zxid: 1_000);
            cacheLimiter.RecordCommit("/", nextZxid);

            Task large = cacheLimiter.ReserveAsync(cluster.Observer, "/", 500, default);
            Task small = cacheLimiter.ReserveAsync(cluster.Observer, "/", 50, default);

            // The small transaction fits, but must wait too. The end of the eviction would otherwise discount it.
            Assert.Equal((!evicts, !evicts), (large.IsCompleted, small.IsCompleted));
            await Task.WhenAll(large, small);
        });

    [Fact]
    public Task Instance_evicts_its_large_transactions_from_the_cache_of_a_small_ZooKeeper() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start(options => options with { ZooKeeperMegabytes = 32 });
            CommitPipelines pipelines = instance.Get<CommitPipelines>();
            await cluster.PassAsync(TimeSpan.FromSeconds(1));
            await cluster.Observer.CreateAsync("/large");
            AtomicWrite large = new AtomicWrite("/large") { IsExempt = true }.Touch("/large", new byte[900_000]);

            CommitResult first = await pipelines.CommitAsync(large, default);
            CommitResult second = await pipelines.CommitAsync(large, default);

            Assert.InRange(second.Zxid - first.Zxid, 500, 600);
        });
}
