using System.Buffers.Binary;
using LockService.Recipes;
using LockService.Recipes.Counters;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Commit;
using LockService.Store.Idempotency;
using LockService.Store.Requests;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;
using static LockService.Recipes.Testing.TestKeys;

namespace LockService.Store.Tests.Idempotency;

/// <summary>
/// Tests the behavior that <see cref="IdempotentRequests"/> gives every request with an idempotency key, mostly with counter increments.
/// </summary>
public sealed class IdempotentRequestsTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    private const string Path = "/lockservice/counters/c";

    [Fact]
    public async Task Retry_through_any_instance_is_applied_once_and_returns_the_same_result()
    {
        await using TestInstance one = await TestInstance.StartAsync(zookeeper);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
        KeyedRequest[] requests = [Request("k"), Request("k"), Request("k")];

        IncrementResult first = await IncrementAsync(one, requests[0]);
        await IncrementAsync(two, null);
        IncrementResult[] again = [await IncrementAsync(one, requests[1]), await IncrementAsync(two, requests[2])];

        Assert.Equal([first, first], again);
        Assert.Equal([false, true, true], requests.Select(request => request.Replayed));
        Assert.Equal("2", await one.TextAsync(Path));
    }

    [Fact]
    public async Task Key_reused_for_a_different_request_is_rejected()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await IncrementAsync(instance, Request("k", "one"));

        await Assert.ThrowsAsync<IdempotencyMismatchException>(() => IncrementAsync(instance, Request("k", "another")));

        Assert.Equal("1", await instance.TextAsync(Path));
    }

    [Fact]
    public async Task Same_key_in_different_scopes_is_applied_twice()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);

        await IncrementAsync(instance, Request("k", scope: "one"));
        await IncrementAsync(instance, Request("k", scope: "another"));

        Assert.Equal("2", await instance.TextAsync(Path));
    }

    [Fact]
    public async Task Retry_is_rejected_while_the_original_is_in_flight_and_replayed_afterwards()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await IncrementAsync(instance, null);
        instance.Proxy.Stall(ProxyDirections.ToClient);
        Task<IncrementResult> first = IncrementAsync(instance, Request("k"));

        await Assert.ThrowsAsync<IdempotencyInProgressException>(() => IncrementAsync(instance, Request("k")));

        instance.Proxy.Resume();
        Assert.Equal(await first, await IncrementAsync(instance, Request("k")));
    }

    [Fact]
    public async Task Concurrent_duplicates_on_two_instances_are_applied_once()
    {
        await using TestInstance one = await TestInstance.StartAsync(zookeeper);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);

        for (int i = 0; i < 50; i++)
        {
            IncrementResult[] responses = await Task.WhenAll(IncrementAsync(one, Request($"k{i}")), IncrementAsync(two, Request($"k{i}")));

            Assert.Equal(new IncrementResult(i + 1, i, InRange: true), responses[0]);
            Assert.Equal(responses[0], responses[1]);
        }

        Assert.Equal("50", await one.TextAsync(Path));
    }

    [Fact]
    public Task Retry_resolves_an_unknown_outcome() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CounterRecipe one = cluster.Start(network: network).Counters;
            CounterRecipe two = cluster.Start().Counters;
            await one.IncrementAsync("c", new IncrementOptions { Key = Request("warm") }, default);
            network.DropNextReply(RequestKind.Multi);
            network.Refuse(TimeSpan.FromSeconds(10));

            await Assert.ThrowsAsync<OutcomeUnknownException>(() =>
                one.IncrementAsync("c", new IncrementOptions { Key = Request("k") }, default)
            );
            Assert.Equal(2, (await two.GetAsync("c", default))!.Value);
            IncrementResult settled = await two.IncrementAsync("c", new IncrementOptions { Key = Request("k") }, default);
            await cluster.PassAsync(TimeSpan.FromSeconds(10));
            IncrementResult there = await one.IncrementAsync("c", new IncrementOptions { Key = Request("k") }, default);

            Assert.Equal(new IncrementResult(2, 1, InRange: true), settled);
            Assert.Equal(settled, there);
            Assert.Equal(3, (await two.IncrementAsync("c", new IncrementOptions(), default)).Value);
        });

    [Fact]
    public async Task Rejected_request_leaves_no_record_and_its_key_can_be_reused()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await IncrementAsync(instance, null);

        IncrementResult refused = await IncrementAsync(instance, Request("k"), max: 1);
        await instance.Counters.IncrementAsync("c", new IncrementOptions { By = -1 }, CancellationToken.None);
        IncrementResult done = await IncrementAsync(instance, Request("k"), max: 1);

        Assert.False(refused.InRange);
        Assert.Equal(new IncrementResult(1, 0, InRange: true), done);
    }

    [Fact]
    public async Task Retry_replays_the_original_result_even_if_executing_it_again_would_be_rejected()
    {
        await using TestInstance one = await TestInstance.StartAsync(zookeeper);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
        await IncrementAsync(two, Request("warm"), max: 1);
        await two.Counters.IncrementAsync("c", new IncrementOptions { By = -1 }, CancellationToken.None);
        await IncrementAsync(one, Request("k"), max: 1);
        await ExpectRetryAsync(two.Keyed, Request("k"));
        // Make the first lookup look like a stale read from a server that does not have the original's record yet.
        Task struck = two.Proxy.RewriteNextReply(NoNode, RequestKind.GetData);

        var request = Request("k");
        IncrementResult response = await IncrementAsync(two, request, max: 1);

        await Eventually.CompletesAsync("the fault has struck", struck);
        Assert.Equal(new IncrementResult(1, 0, InRange: true), response);
        Assert.True(request.Replayed);
    }

    [Fact]
    public async Task Concurrent_keyed_increments_are_batched()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await Task.WhenAll(Enumerable.Range(0, 400).Select(i => IncrementAsync(instance, Request($"{i}"))));
        int before = instance.Proxy.Requests.Count(request => request.Kind == RequestKind.Multi);

        IncrementResult[] all = await Task.WhenAll(Enumerable.Range(400, 400).Select(i => IncrementAsync(instance, Request($"{i}"))));
        IncrementResult[] again = await Task.WhenAll(Enumerable.Range(400, 400).Select(i => IncrementAsync(instance, Request($"{i}"))));

        Assert.Equal(all, again);
        Assert.Equal(Enumerable.Range(401, 400), all.Select(result => (int)result.Value).Order());
        int multis = instance.Proxy.Requests.Count(request => request.Kind == RequestKind.Multi) - before;
        Assert.InRange(multis, 3, 200);
    }

    [Fact]
    public async Task Duplicate_in_a_batch_does_not_fail_the_other_increments()
    {
        await using TestInstance one = await TestInstance.StartAsync(zookeeper);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
        await IncrementAsync(one, Request("repeated"));
        await IncrementAsync(two, Request("warm"));
        await ExpectRetryAsync(two.Keyed, Request("repeated"));
        Task struck = two.Proxy.RewriteNextReply(NoNode, RequestKind.GetData);

        Task<IncrementResult> repeated = IncrementAsync(two, Request("repeated"));
        Task<IncrementResult>[] others = [.. Enumerable.Range(0, 20).Select(i => IncrementAsync(two, Request($"{i}")))];

        Assert.Equal(1, (await repeated).Value);
        await Eventually.CompletesAsync("the fault has struck", struck);
        Assert.Equal(Enumerable.Range(3, 20), (await Task.WhenAll(others)).Select(result => (int)result.Value).Order());
    }

    [Fact]
    public async Task Idempotency_keys_work_after_the_directory_of_their_records_was_deleted()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await IncrementAsync(instance, Request("k"));
        await DeleteTreeAsync(instance.Direct, "/lockservice/idempotency");

        Assert.Equal(2, (await IncrementAsync(instance, Request("k"))).Value);
        Assert.Equal("2", await instance.TextAsync(Path));
        Assert.Equal(2, (await IncrementAsync(instance, Request("k"))).Value);
    }

    [Fact]
    public async Task Duplicate_transaction_fails_on_the_idempotency_record_and_has_no_effect()
    {
        await using TestInstance one = await TestInstance.StartAsync(zookeeper);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
        var unclaimed = new AtomicWrite("c")
            .Create("/c", "5"u8.ToArray(), CreateMode.Persistent)
            .Create("/record", default, CreateMode.Persistent);
        var again = new AtomicWrite("c")
            .Delete("/c", -1)
            .Create("/c", "10"u8.ToArray(), CreateMode.Persistent)
            .Create("/record", default, CreateMode.Persistent);

        CommitResult[] results = [await one.CommitAsync(unclaimed), await two.CommitAsync(again)];

        Assert.Equal((ErrorCode.NodeExists, 2), (results[1].Error, results[1].FailedIndex));
        Assert.Equal("5", await one.TextAsync("/c"));
    }

    [Fact]
    [Trait("Category", "Integration")]
    public Task Request_beyond_20000_in_flight_is_rejected_and_can_be_retried_later() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            IdempotentRequests requests = instance.Get<IdempotentRequests>();
            Assert.Equal(1, await KeyedIncrements.IncrementAsync(instance, "first"));
            var finish = new TaskCompletionSource();

            // Create the shards first. Otherwise each request of the burst would try to create its own.
            Deadline deadline = instance.Get<CommitPipelines>().NewDeadline();
            await Task.WhenAll(
                Enumerable.Range(0, 256).Select(i => requests.EnsureShardAsync($"/lockservice/idempotency/{i:x2}", deadline))
            );
            Task inFlight = Task.WhenAll(
                Enumerable
                    .Range(0, 20_000)
                    .Select(i => requests.RunAsync(KeyedIncrements.Key($"{i}").AsSingleWrite(), WaitAsync, _ => false))
            );

            await Assert.ThrowsAsync<StoreUnavailableException>(() => KeyedIncrements.IncrementAsync(instance, "k"));
            finish.SetResult();
            await inFlight;
            Assert.Equal(2, await KeyedIncrements.IncrementAsync(instance, "k"));

            async Task<bool> WaitAsync(IdempotencyRecord? record, Deadline _)
            {
                await finish.Task;
                record!.MarkCreated(zxid: 1);
                return true;
            }
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Request_whose_last_step_is_rejected_replays_a_duplicate_that_has_finished_meanwhile(bool throws) =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            await using CoordinationInstance other = cluster.StartWithoutSweeps();
            IdempotentRequests requests = instance.Get<IdempotentRequests>();

            Assert.Equal("replayed", await requests.RunAsync(KeyedIncrements.Key("k"), AttemptAsync, _ => "replayed"));

            async Task<string> AttemptAsync(IdempotencyRecord? record, Deadline deadline)
            {
                Assert.True(await CommitFirstStepAsync(instance, record!));
                Assert.Equal(1, await KeyedIncrements.IncrementAsync(other, "k"));
                return throws ? throw QuotaExceededException.DiskFull(TimeSpan.Zero, null) : "rejected";
            }
        });

    [Fact]
    public Task Request_whose_first_step_fails_on_a_deleted_shard_is_executed_again() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            IdempotentRequests requests = instance.Get<IdempotentRequests>();
            Assert.Equal(1, await KeyedIncrements.IncrementAsync(instance, "k"));
            await DeleteTreeAsync(cluster.Observer, "/lockservice/idempotency");

            Assert.True(
                await requests.RunAsync(KeyedIncrements.Key("k"), (record, _) => CommitFirstStepAsync(instance, record!), _ => false)
            );
        });

    [Fact]
    public Task Wait_that_was_cancelled_for_a_record_starts_again_if_the_record_expires_before_its_replay() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            await using CoordinationInstance other = cluster.StartWithoutSweeps();
            IdempotentRequests requests = instance.Get<IdempotentRequests>();
            Assert.Equal(1, await KeyedIncrements.IncrementAsync(other, "k"));

            Assert.Equal("waited", await requests.RunAsync(KeyedIncrements.Key("k").AsSingleWrite(), AttemptAsync, _ => "replayed"));

            async Task<string> AttemptAsync(IdempotencyRecord? record, Deadline deadline)
            {
                string result = await requests.WaitUnlessRecordedAsync(record!, WaitAsync, Task.CompletedTask, deadline, default);
                if (record!.WasFound)
                {
                    await cluster.Observer.DeleteAsync(record.Path);
                }

                return result;
            }

            async Task<string> WaitAsync(CancellationToken stop)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), cluster.Clock, stop);
                return "waited";
            }
        });

    /// <summary>A cancelled wait may have written the record itself, so its error must not say that nothing was applied.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Overloaded_replay_has_an_unknown_outcome_only_after_a_cancelled_wait(bool waits) =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            await using CoordinationInstance other = cluster.StartWithoutSweeps();
            IdempotentRequests requests = instance.Get<IdempotentRequests>();
            Assert.Equal(1, await KeyedIncrements.IncrementAsync(other, "k"));
            KeyedRequest key = waits ? KeyedIncrements.Key("k").AsSingleWrite() : KeyedIncrements.Key("k");
            Type expected = waits ? typeof(OutcomeUnknownException) : typeof(OverloadedException);

            await Assert.ThrowsAsync(expected, () => requests.RunAsync(key, AttemptAsync, _ => throw new OverloadedException()));

            Task<string> AttemptAsync(IdempotencyRecord? record, Deadline deadline) =>
                requests.WaitUnlessRecordedAsync(record!, WaitAsync, Task.CompletedTask, deadline, default);

            async Task<string> WaitAsync(CancellationToken stop)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), cluster.Clock, stop);
                return "waited";
            }
        });

    /// <summary>The record that the read finds may be the attempt's own, so the request must not count as a retry.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Wait_that_finds_a_record_keeps_its_result_and_is_cancelled_only_if_its_own_commit_is_unknown(bool isCommitReported) =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            IdempotentRequests requests = instance.Get<IdempotentRequests>();

            Assert.Equal("applied", await requests.RunAsync(KeyedIncrements.Key("k"), AttemptAsync, _ => "replayed"));

            async Task<string> AttemptAsync(IdempotencyRecord? record, Deadline deadline)
            {
                var write = new AtomicWrite(Path);
                record!.AddTo(write, "true"u8);
                if (isCommitReported)
                {
                    Assert.True((await instance.Get<CommitPipelines>().CommitAsync(write, default)).Committed);
                }
                else
                {
                    await cluster.Observer.CreateAsync(record.Path, Assert.IsType<WriteOperation.Create>(write.Operations[0]).Data);
                }

                string result = await requests.WaitUnlessRecordedAsync(record, FinishAsync, Task.CompletedTask, deadline, default);
                record.MarkCreated(zxid: 1);
                return result;
            }

            async Task<string> FinishAsync(CancellationToken stop)
            {
                await cluster.PassAsync(TimeSpan.FromSeconds(0.1));
                Assert.Equal(!isCommitReported, stop.IsCancellationRequested);
                return "applied";
            }
        });

    /// <summary>Commits the first of a request's several writes, which only checks that the record does not exist.</summary>
    private static async Task<bool> CommitFirstStepAsync(CoordinationInstance instance, IdempotencyRecord record)
    {
        var write = new AtomicWrite(Path);
        record.IsProvisional = true;
        record.AddTo(write, "true"u8);
        return (await instance.Get<CommitPipelines>().CommitAsync(write, default)).Committed;
    }

    private static Task<IncrementResult> IncrementAsync(TestInstance instance, KeyedRequest? request, long max = long.MaxValue) =>
        instance.Counters.IncrementAsync("c", new IncrementOptions { Key = request, Max = max }, CancellationToken.None);

    /// <summary>Rewrites a reply into a NoNode error.</summary>
    private static byte[] NoNode(byte[] reply)
    {
        byte[] header = reply[..16];
        BinaryPrimitives.WriteInt32BigEndian(header.AsSpan(12), (int)ErrorCode.NoNode);
        return header;
    }

    private static async Task DeleteTreeAsync(ZooKeeperClient client, string path)
    {
        foreach (string child in (await client.GetChildrenAsync(path))!.Names)
        {
            await DeleteTreeAsync(client, $"{path}/{child}");
        }

        await client.DeleteAsync(path);
    }
}
