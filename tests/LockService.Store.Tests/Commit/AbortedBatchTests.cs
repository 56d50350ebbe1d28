using LockService.Recipes;
using LockService.Recipes.Leases;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Commit;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Store.Tests.Commit;

/// <summary>
/// Tests a write that fails because of an earlier write in its <see cref="Batch"/>, when that earlier write is then never applied.
/// </summary>
public sealed class AbortedBatchTests
{
    [Fact]
    public Task Renewal_succeeds_if_the_release_in_its_batch_times_out() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            LeaseGrant grant = await TestInstances.GrantedAsync(
                instance.Locks.AcquireAsync("x", new AcquireOptions { Owner = "me" }, default)
            );

            LeaseGrant? renewed = await RunInOneBatchAsync(
                cluster,
                network,
                instance,
                () => instance.Locks.ReleaseAsync("x", grant.LeaseId),
                () => instance.Locks.RenewAsync("x", grant.LeaseId, ttl: null, default)
            );

            Assert.True(await instance.Locks.VerifyAsync("x", grant.LeaseId, default));
            Assert.NotNull(renewed);
        });

    [Fact]
    public Task Creation_succeeds_if_the_deletion_of_its_parent_in_its_batch_times_out() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            CommitPipelines pipelines = instance.Get<CommitPipelines>();
            await pipelines.CommitAsync(new AtomicWrite("a").Create("/parent", default, CreateMode.Persistent), default);

            CommitResult created = await RunInOneBatchAsync(
                cluster,
                network,
                instance,
                () => pipelines.CommitAsync(new AtomicWrite("a").Delete("/parent", -1), default),
                () => pipelines.CommitAsync(new AtomicWrite("b").Create("/parent/child", default, CreateMode.Persistent), default)
            );

            Assert.Equal(ErrorCode.Ok, created.Error);
        });

    [Fact]
    public Task Deletion_succeeds_if_the_creation_of_a_child_in_its_batch_times_out() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            CommitPipelines pipelines = instance.Get<CommitPipelines>();
            await pipelines.CommitAsync(new AtomicWrite("a").Create("/parent", default, CreateMode.Persistent), default);
            AtomicWrite creation = new AtomicWrite("a").Create("/parent/child", default, CreateMode.Persistent);
            AtomicWrite deletion = new AtomicWrite("b").Delete("/parent", -1);

            CommitResult deleted = await RunInOneBatchAsync(
                cluster,
                network,
                instance,
                () => pipelines.CommitAsync(creation, default),
                () => pipelines.CommitAsync(deletion, default)
            );

            Assert.Equal(ErrorCode.Ok, deleted.Error);
        });

    [Fact]
    public Task Creation_succeeds_if_the_creation_of_the_same_znode_in_its_batch_times_out() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            CommitPipelines pipelines = instance.Get<CommitPipelines>();
            Assert.True((await pipelines.CommitAsync(TestWrites.Creation("/warm"), default)).Committed);

            CommitResult created = await RunInOneBatchAsync(cluster, network, instance, CreateAsync, CreateAsync);

            Assert.Equal(ErrorCode.Ok, created.Error);

            Task<CommitResult> CreateAsync() => pipelines.CommitAsync(TestWrites.Creation("/a"), default);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Pairs_of_dependent_writes_in_a_batch_do_not_cost_one_round_trip_each(bool touchOneZnode) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.StartDistant(1, latencyMs: 5)[0];
            CommitPipelines pipelines = instance.Get<CommitPipelines>();
            pipelines.SimulateHeavyLoad();
            string[] paths = [.. Enumerable.Range(0, 50).Select(i => $"/{i}")];
            await Task.WhenAll(paths.Append("/common").Select(path => pipelines.CommitAsync(TestWrites.Creation(path), default)));
            TimeSpan start = cluster.Now;

            CommitResult[] results = await Task.WhenAll(paths.SelectMany(path => (Task<CommitResult>[])[SetAsync(path), SetAsync(path)]));

            Assert.All(results.Chunk(2), pair => Assert.Equal([ErrorCode.Ok, ErrorCode.BadVersion], pair.Select(result => result.Error)));
            Assert.InRange((cluster.Now - start) / TimeSpan.FromMilliseconds(10), 1, 8);

            Task<CommitResult> SetAsync(string path)
            {
                AtomicWrite write = new AtomicWrite(path).SetData(path, default, 0);
                return pipelines.CommitAsync(touchOneZnode ? write.Touch("/common") : write, default);
            }
        });

    /// <summary>Batches two writes behind a stalled one, and delays the batch's reply past the first write's deadline of 2.5 s.</summary>
    private static async Task<T> RunInOneBatchAsync<T>(
        VirtualCluster cluster,
        VirtualNetwork network,
        CoordinationInstance instance,
        Func<Task> first,
        Func<Task<T>> second
    )
    {
        instance.Get<CommitPipelines>().SimulateHeavyLoad();
        network.Stall(TimeSpan.FromSeconds(1.5), ProxyDirections.ToClient);
        Task ahead = instance.Get<CommitPipelines>().CommitAsync(new AtomicWrite("ahead").Check("/lockservice", -1), default);
        await cluster.PassAsync(TimeSpan.FromSeconds(0.1));
        Task timedOut = first();
        await cluster.PassAsync(TimeSpan.FromSeconds(1.3));
        Task<T> result = second();
        network.StallAtNext(RequestKind.Multi, TimeSpan.FromSeconds(1.3));

        await ahead;
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => timedOut);
        return await result;
    }
}
