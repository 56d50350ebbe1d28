using LockService.Recipes;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Commit;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Store.Tests.Commit;

/// <summary>Tests how <see cref="CommitPipeline"/> batches writes and returns their results.</summary>
public sealed class CommitPipelineTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    [Fact]
    public async Task Result_carries_the_zxid_of_the_transaction()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);

        CommitResult result = await instance.CommitAsync(
            new AtomicWrite("a").Create("/a", default, CreateMode.Persistent).Create("/a/n", default, CreateMode.Persistent)
        );

        Stat? node = await instance.Direct.ExistsAsync("/a/n");
        Assert.Equal(node?.CreatedZxid, result.Zxid);
    }

    [Fact]
    public async Task Writes_that_arrive_during_a_batch_share_the_next_transaction()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        Task<CommitResult> first = await TestWrites.StallAsync(instance);

        Task<CommitResult>[] others =
        [
            .. Enumerable
                .Range(0, 20)
                .Select(i => instance.CommitAsync(new AtomicWrite($"{i}").Create($"/{i}", default, CreateMode.Persistent))),
        ];
        instance.Proxy.Resume();

        long[] zxids = [.. (await Task.WhenAll(others)).Select(result => result.Zxid)];
        Assert.Single(zxids.Distinct());
        Assert.NotEqual((await first).Zxid, zxids[0]);
    }

    [Fact]
    public async Task Rejected_write_gets_its_error_and_the_others_are_committed()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        instance.Pipelines.SimulateHeavyLoad();
        await instance.Direct.CreateAsync("/taken");

        Task<CommitResult>[] writes =
        [
            instance.CommitAsync(new AtomicWrite("a").Create("/a", default, CreateMode.Persistent)),
            instance.CommitAsync(
                new AtomicWrite("b").Create("/b", default, CreateMode.Persistent).Create("/taken", default, CreateMode.Persistent)
            ),
            instance.CommitAsync(new AtomicWrite("c").Create("/c", default, CreateMode.Persistent)),
        ];
        CommitResult[] results = await Task.WhenAll(writes);

        Assert.Equal([true, false, true], results.Select(result => result.Committed));
        Assert.Equal((ErrorCode.NodeExists, 1), (results[1].Error, results[1].FailedIndex));
        Assert.Null(await instance.Direct.ExistsAsync("/b"));
        Assert.NotNull(await instance.Direct.ExistsAsync("/c"));
    }

    [Fact]
    public async Task Unconditional_operation_attached_as_a_WritePart_succeeds_at_any_znode_version()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.Direct.CreateAsync("/touched");
        await instance.Direct.SetDataAsync("/touched", default, version: 0);
        var part = new Touching();

        CommitResult result = await instance.CommitAsync(
            new AtomicWrite("a").Create("/a", default, CreateMode.Persistent).Add(part, new WriteOperation.SetData("/touched", default, -1))
        );

        Assert.True(result.Committed);
        Assert.True(part.IsDone);
        Assert.Equal(2, (await instance.Direct.ExistsAsync("/touched"))!.Value.Version);
    }

    [Fact]
    public async Task Two_thousand_concurrent_writes_are_all_committed_in_batches_of_400()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        Task<CommitResult> first = await TestWrites.StallAsync(instance);

        Task<CommitResult[]> writes = Task.WhenAll(
            Enumerable
                .Range(0, 2_000)
                .Select(i => instance.CommitAsync(new AtomicWrite($"{i}").Create($"/{i}", default, CreateMode.Persistent)))
        );
        instance.Proxy.Resume();
        CommitResult[] results = [await first, .. await writes];

        Assert.All(results, result => Assert.True(result.Committed));
        Assert.Equal(400, results.CountBy(result => result.Zxid).Max(batch => batch.Value));
    }

    [Fact]
    public async Task Oversized_write_fails_without_affecting_other_writes()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        instance.Pipelines.SimulateHeavyLoad();

        Task<CommitResult> large = instance.CommitAsync(
            new AtomicWrite("large").Create("/large", new byte[2_000_000], CreateMode.Persistent)
        );
        Task<CommitResult> small = instance.CommitAsync(new AtomicWrite("small").Create("/small", default, CreateMode.Persistent));

        await Assert.ThrowsAsync<StoreUnavailableException>(() => large);
        Assert.True((await small).Committed);
    }

    [Fact]
    public async Task Write_cancelled_before_it_was_sent_is_never_applied()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        Task<CommitResult> first = await TestWrites.StallAsync(instance);
        using var leaving = new CancellationTokenSource();
        Task<CommitResult> second = instance.CommitAsync(
            new AtomicWrite("second").Create("/second", default, CreateMode.Persistent),
            leaving.Token
        );

        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => second);
        instance.Proxy.Resume();
        await first;

        await instance.CommitAsync(new AtomicWrite("third").Create("/third", default, CreateMode.Persistent));
        Assert.Null(await instance.Direct.ExistsAsync("/second"));
    }

    [Fact]
    public async Task Write_cancelled_after_it_was_sent_reports_a_late_commit()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.CommitAsync(new AtomicWrite("warm").Create("/warm", default, CreateMode.Persistent));
        instance.Proxy.Stall(ProxyDirections.ToClient);
        var unclaimed = new TaskCompletionSource<CommitResult>();
        using var leaving = new CancellationTokenSource();
        Task<CommitResult> write = instance.CommitAsync(
            new AtomicWrite("a") { OnLateCommit = unclaimed.SetResult }.Create("/a", default, CreateMode.Persistent),
            leaving.Token
        );
        await Eventually.TrueAsync("it is at the server", async () => await instance.Direct.ExistsAsync("/a") is not null);

        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => write);
        instance.Proxy.Resume();

        CommitResult result = await Eventually.CompletesAsync("the commit is reported", unclaimed.Task);
        Assert.Equal((await instance.Direct.ExistsAsync("/a"))!.Value.CreatedZxid, result.Zxid);
    }

    [Fact]
    public async Task Pipeline_continues_after_its_sequence_znode_was_deleted()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.CommitAsync(new AtomicWrite("a").Create("/a", default, CreateMode.Persistent));
        NodeChildren? markers = await instance.Direct.GetChildrenAsync("/lockservice/commit");
        await instance.Direct.DeleteAsync($"/lockservice/commit/{Assert.Single(markers!.Names)}");

        CommitResult result = await instance.CommitAsync(new AtomicWrite("b").Create("/b", default, CreateMode.Persistent));

        Assert.True(result.Committed);
    }

    [Fact]
    public async Task Disposed_pipeline_deletes_its_sequence_znode()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.CommitAsync(new AtomicWrite("a").Create("/a", default, CreateMode.Persistent));

        await instance.Pipelines.DisposeAsync();

        Assert.Empty((await instance.Direct.GetChildrenAsync("/lockservice/commit"))!.Names);
    }

    [Fact]
    public async Task Rejection_of_a_resend_is_discarded_if_the_first_attempt_turns_out_to_be_applied()
    {
        var part = new Touching();
        var write = new PendingWrite(new AtomicWrite("a").Add(part, new WriteOperation.SetData("/a", default, 0)), long.MaxValue, 0);
        var batch = new Batch([write]);
        BatchAttempt first = batch.NextAttempt("/sequence", expectedVersion: 0, number: 1)!;
        batch.MarkOutcomeUnknown(first);
        batch.Reject(write, CommitResult.Rejected(write.Write, ErrorCode.BadVersion, failedIndex: 0));

        batch.CompleteApplied(first, default(Stat) with { ModifiedZxid = 7 });

        Assert.True((await write.Result).Committed);
        Assert.Equal((true, ErrorCode.Ok, 7), (part.IsDone, part.Rejection, part.Zxid));
    }

    [Theory]
    [InlineData(false, typeof(StoreUnavailableException))]
    [InlineData(true, typeof(OutcomeUnknownException))]
    public async Task Timeout_after_a_failed_attempt_means_not_applied_unless_an_earlier_attempt_was_lost(bool wasLost, Type failure)
    {
        var write = new PendingWrite(TestWrites.Creation("/a"), deadline: 1, submittedAt: 0);
        var batch = new Batch([write]);
        if (wasLost)
        {
            batch.MarkOutcomeUnknown(batch.NextAttempt("/sequence", expectedVersion: 0, number: 1)!);
        }

        Assert.NotNull(batch.NextAttempt("/sequence", expectedVersion: 0, number: 2));
        batch.MarkNotApplied();
        batch.FailOverdue(now: 1);

        await Assert.ThrowsAsync(failure, () => write.Result);
    }

    [Fact]
    public Task Large_writes_that_wait_together_are_split_into_batches_that_ZooKeeper_accepts() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            CommitPipelines pipelines = instance.Get<CommitPipelines>();
            pipelines.SimulateHeavyLoad();
            IEnumerable<AtomicWrite> writes = Enumerable
                .Range(0, 4)
                .Select(i => new AtomicWrite($"{i}").Create($"/{i}", new byte[400_000], CreateMode.Persistent));

            CommitResult[] results = await Task.WhenAll(writes.Select(write => pipelines.CommitAsync(write, default)));

            Assert.All(results, result => Assert.True(result.Committed));
        });

    [Fact]
    public Task Late_commit_is_reported_neither_for_a_timely_commit_nor_for_a_late_conflict() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            CommitPipelines pipelines = instance.Get<CommitPipelines>();
            List<CommitResult> late = [];
            AtomicWrite write = new AtomicWrite("a") { OnLateCommit = late.Add }.Create("/a", default, CreateMode.Persistent);
            Assert.True((await pipelines.CommitAsync(write, default)).Committed);

            network.StallAtNext(RequestKind.Multi, TimeSpan.FromSeconds(0.5));
            await Assert.ThrowsAsync<OutcomeUnknownException>(() =>
                pipelines.CommitAsync(write, Deadline.After(TimeSpan.FromSeconds(0.1), cluster.Clock), default)
            );
            await cluster.PassAsync(TimeSpan.FromSeconds(1));

            Assert.Empty(late);
        });

    [Fact]
    public Task Contended_write_that_fails_on_an_earlier_write_of_its_batch_is_submitted_again() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            CommitPipelines pipelines = instance.Get<CommitPipelines>();
            pipelines.SimulateHeavyLoad();
            AtomicWrite write = new AtomicWrite("a") { Reread = ["/a"] }.Create("/a", default, CreateMode.Persistent);
            Assert.Equal(ErrorCode.BadVersion, (await pipelines.CommitAsync(new AtomicWrite("a").Check("/", 7), default)).Error);

            CommitResult[] results = await Task.WhenAll(pipelines.CommitAsync(write, default), pipelines.CommitAsync(write, default));

            Assert.Equal([ErrorCode.Ok, ErrorCode.NodeExists], results.Select(result => result.Error));
        });

    [Fact]
    public async Task Conflict_is_reported_although_the_read_behind_the_write_is_lost()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        AtomicWrite write = new AtomicWrite("a") { Reread = ["/"] }.Check("/", 7);
        Assert.Equal(ErrorCode.BadVersion, (await instance.CommitAsync(write)).Error);
        Task lost = instance.Proxy.DropNextReply(RequestKind.MultiRead);

        Assert.Equal(ErrorCode.BadVersion, (await instance.CommitAsync(write)).Error);

        await Eventually.CompletesAsync("the read is lost", lost);
    }

    [Fact]
    public Task Conflict_that_arrives_at_the_deadline_does_not_wait_for_the_read_behind_the_write() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            CommitPipelines pipelines = instance.Get<CommitPipelines>();
            AtomicWrite write = new AtomicWrite("a") { Reread = ["/"] }.Check("/", 7);
            Assert.Equal(ErrorCode.BadVersion, (await pipelines.CommitAsync(write, default)).Error);
            Assert.NotNull((await pipelines.CommitAsync(write, default)).Reread);

            // The deadline passes in flight, but the conflict arrives before the pipeline's next check of the deadlines.
            CommitResult late = await pipelines.CommitAsync(write, Deadline.After(network.Latency, cluster.Clock), default);

            Assert.Equal((ErrorCode.BadVersion, null), (late.Error, late.Reread));
        });

    private sealed class Touching : WriteAttachment;
}
