using LockService.Recipes;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Commit;
using LockService.Store.Requests;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;
using static LockService.Store.Tests.Commit.TestWrites;

namespace LockService.Store.Tests.Commit;

/// <summary>
/// Tests how <see cref="CommitPipelines"/> routes contended writes, and rejects writes beyond its limits or their deadlines.
/// </summary>
public sealed class CommitPipelinesTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    [Fact]
    public async Task Conflicting_writes_get_their_own_pipelines_so_that_other_writes_are_not_resent()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        instance.Pipelines.SimulateHeavyLoad();
        await instance.CommitAsync(Creation("/hot"));
        for (int i = 0; i < 3; i++)
        {
            Assert.Equal(ErrorCode.BadVersion, (await instance.CommitAsync(Collision())).Error);
        }

        int before = Multis(instance);
        instance.Proxy.Stall(ProxyDirections.ToClient);
        Task<CommitResult>[] colliding = [.. Enumerable.Range(0, 10).Select(_ => instance.CommitAsync(Collision()))];
        Task<CommitResult>[] others = [.. Enumerable.Range(0, 10).Select(i => instance.CommitAsync(Creation($"/{i}")))];
        instance.Proxy.Resume();
        CommitResult[] results = await Task.WhenAll(others);
        await Task.WhenAll(colliding);

        Assert.All(results, result => Assert.True(result.Committed));
        string[] markers = [.. (await instance.Direct.GetChildrenAsync("/lockservice/commit"))!.Names.Order()];
        Assert.Equal(1 + colliding.Length, markers.Length);
        // The sequence znode of the common pipeline counts its committed batches: the creation of /hot, then one or two batches for the ten
        // other writes. The three conflicts at the start do not count, because a failed batch changes nothing.
        Assert.InRange((await instance.Direct.ExistsAsync($"/lockservice/commit/{markers[0]}"))!.Value.Version, 2, 3);
        // One transaction for each of the ten conflicting writes, and one or two for the other writes. So nothing was resent.
        Assert.InRange(Multis(instance) - before, 11, 12);
    }

    [Fact]
    public async Task Large_contended_writes_are_spread_over_the_pipelines_instead_of_being_rejected()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.CommitAsync(Creation("/hot"));
        for (int i = 0; i < 3; i++)
        {
            await instance.CommitAsync(Collision());
        }

        await instance.MeasureRequestLimitAsync();
        instance.Proxy.Stall(ProxyDirections.ToClient);
        byte[] body = new byte[500_000];
        using var leaving = new CancellationTokenSource();
        Task<CommitResult>[] waiting =
        [
            .. Enumerable
                .Range(0, 32 * 20)
                .Select(i =>
                    instance.Pipelines.CommitAsync(
                        new AtomicWrite("/hot").SetData("/hot", i % 32 == 0 ? body : default, 17),
                        s_unlimited,
                        leaving.Token
                    )
                ),
        ];

        Assert.DoesNotContain(waiting, write => write.IsCompleted);
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(waiting));
        instance.Proxy.Resume();
    }

    /// <summary>The other pipelines each take one batch out of the queue.</summary>
    [Fact]
    public async Task Small_writes_beyond_20000_pending_are_rejected_at_once_and_not_applied_but_leave_room_for_holders()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        Task<CommitResult> first = await StallAsync(instance);

        ILookup<bool, Task<CommitResult>> byRejection = Enumerable
            .Range(0, 22_000)
            .Select(_ => CommitAsync(instance, new AtomicWrite("/warm").Touch("/warm")))
            .ToLookup(write => write.IsCompleted);
        Task<CommitResult> renewal = CommitAsync(instance, new AtomicWrite("/first") { Class = RequestClass.Holder }.Touch("/first"));

        Task<CommitResult>[] waiting = [.. byRejection[false]];
        Assert.InRange(waiting.Length, 20_000, 20_000 + ((CommitPipelines.CommonPipelines - 1) * WriteQueue.SmallBatchOperations));
        Assert.All(byRejection[true], write => Assert.IsType<StoreUnavailableException>(write.Exception?.InnerException));
        instance.Proxy.Resume();
        CommitResult[] results = await Eventually.CompletesAsync(
            "the waiting calls complete",
            Task.WhenAll([first, renewal, .. waiting]),
            TimeSpan.FromMinutes(2)
        );
        Assert.All(results, result => Assert.True(result.Committed));
        Assert.Equal(waiting.Length, (await instance.Direct.ExistsAsync("/warm"))!.Value.Version);
        Assert.True((await instance.CommitAsync(Creation("/again"))).Committed);
    }

    /// <summary>The queue holds 74 of these writes, and the other pipelines may each have taken one out of it.</summary>
    [Fact]
    public async Task Writes_beyond_64_MiB_pending_are_rejected_at_once()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.MeasureRequestLimitAsync();
        Task<CommitResult> first = await StallAsync(instance);
        byte[] body = new byte[900_000];
        using var leaving = new CancellationTokenSource();

        ILookup<bool, Task<CommitResult>> byRejection = Enumerable
            .Range(0, 80)
            .Select(i => new AtomicWrite($"{i}").Create($"/large{i}", body, CreateMode.Persistent))
            .Select(write => instance.Pipelines.CommitAsync(write, s_unlimited, leaving.Token))
            .ToLookup(write => write.IsCompleted);

        Task<CommitResult>[] waiting = [.. byRejection[false]];
        Assert.InRange(waiting.Length, 74, 74 + CommitPipelines.CommonPipelines - 1);
        Assert.All(byRejection[true], write => Assert.IsType<StoreUnavailableException>(write.Exception?.InnerException));
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(waiting));
        instance.Proxy.Resume();
        await first;
    }

    [Fact]
    public Task Write_whose_deadline_has_passed_is_not_sent() =>
        Scenario.RunAsync(async cluster =>
        {
            CommitPipelines pipelines = cluster.Start().Get<CommitPipelines>();
            Deadline deadline = pipelines.NewDeadline();
            await cluster.PassAsync(deadline.Remaining(cluster.Clock));
            AtomicWrite write = new AtomicWrite("/late").Create("/late", default, CreateMode.Persistent);

            await Assert.ThrowsAsync<StoreUnavailableException>(() => pipelines.CommitAsync(write, deadline, default));

            Assert.Null(await cluster.Observer.ExistsAsync("/late"));
        });

    [Fact]
    public Task Timeout_without_a_conflict_names_a_slow_ZooKeeper_as_a_possible_cause() =>
        Scenario.RunAsync(async cluster =>
        {
            CommitPipelines pipelines = cluster.Start().Get<CommitPipelines>();
            Deadline deadline = pipelines.NewDeadline();
            await cluster.PassAsync(deadline.Remaining(cluster.Clock));
            AtomicWrite write = new AtomicWrite("/late").Create("/late", default, CreateMode.Persistent);

            var failure = await Assert.ThrowsAsync<StoreUnavailableException>(() => pipelines.CommitAsync(write, deadline, default));

            Assert.Contains("ZooKeeper is responding slowly", failure.Message, StringComparison.Ordinal);
        });

    [Fact]
    public Task Writes_that_time_out_in_a_stalled_pipeline_free_their_capacity() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            CommitPipelines pipelines = instance.Get<CommitPipelines>();
            pipelines.SimulateHeavyLoad();
            Assert.True((await pipelines.CommitAsync(Creation("/large"), default)).Committed);
            network.Stall(TimeSpan.FromSeconds(1));
            Task<CommitResult> stalled = pipelines.CommitAsync(Check(), default);
            await cluster.PassAsync(TimeSpan.FromSeconds(0.1));

            // 74 of these writes fill the queue.
            AtomicWrite large = new AtomicWrite("/large") { IsExempt = true }.Touch("/large", new byte[900_000]);
            var deadline = Deadline.After(TimeSpan.FromSeconds(0.1), cluster.Clock);
            Task waiting = Task.WhenAll(Enumerable.Range(0, 74).Select(_ => pipelines.CommitAsync(large, deadline, default)));
            await Assert.ThrowsAsync<StoreUnavailableException>(() => pipelines.CommitAsync(large, default));
            await Assert.ThrowsAsync<StoreUnavailableException>(() => waiting);

            Assert.False(stalled.IsCompleted);
            Assert.True((await pipelines.CommitAsync(large, default)).Committed);
            Assert.Equal(1, (await cluster.Observer.ExistsAsync("/large"))?.Version);
        });

    [Fact]
    public async Task Large_write_is_not_sent_if_the_request_limit_cannot_be_measured_by_its_deadline()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        Assert.True((await instance.CommitAsync(Creation("/warm"))).Committed);
        AtomicWrite large = new AtomicWrite("/large").Create("/large", new byte[100_000], CreateMode.Persistent);
        instance.Proxy.Stall(ProxyDirections.ToClient);
        var deadline = Deadline.After(TimeSpan.FromMilliseconds(100), TimeProvider.System);

        await Assert.ThrowsAsync<StoreUnavailableException>(() => instance.Pipelines.CommitAsync(large, deadline, default));

        instance.Proxy.Resume();
        Assert.True((await instance.CommitAsync(large)).Committed);
    }

    private static AtomicWrite Check() => new AtomicWrite("/").Check("/", -1);

    private static AtomicWrite Collision() => new AtomicWrite("/hot").SetData("/hot", default, 17);
}
