using LockService.Recipes;
using LockService.Recipes.Counters;
using LockService.Recipes.Leases;
using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using LockService.Store.Idempotency;
using LockService.Store.Requests;
using LockService.Testing;
using Xunit;

namespace LockService.Store.Tests.Idempotency;

/// <summary>
/// Tests retries of applied requests that share a write with new requests, because <see cref="IdempotentRequests"/> does not read their
/// records first.
/// </summary>
public sealed class BatchedReplayTests
{
    private static readonly NewMessage[] s_message = [new("{}"u8.ToArray())];

    [Fact]
    public Task Retry_of_an_applied_enqueue_does_not_take_the_capacity_of_a_new_enqueue() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = cluster.StartDistant(2, latencyMs: 2);
            await instances[0].Queues.SetAsync("q", new QueueSettings { MaxLength = 3 }, StateCondition.None, null, default);
            await instances[0].Queues.EnqueueAsync("q", s_message, Key("applied"), default);
            await instances[1].Counters.IncrementAsync("c", new IncrementOptions { Key = Key("warm-up") }, default);

            // The first request keeps the writer busy, so that the other two share a batch.
            await Task.WhenAll(
                instances[1].Queues.EnqueueAsync("q", s_message, null, default),
                instances[1].Queues.EnqueueAsync("q", s_message, Key("applied"), default),
                instances[1].Queues.EnqueueAsync("q", s_message, null, default)
            );

            Assert.Equal(3, (await instances[0].Queues.GetAsync("q", default))!.Ready);
            await Assert.ThrowsAsync<QueueFullException>(() => instances[1].Queues.EnqueueAsync("q", s_message, null, default));
        });

    [Theory]
    [InlineData("increment", 300)]
    [InlineData("enqueue", 300)]
    [InlineData("dequeue", 300)]
    [InlineData("dequeue", 151)]
    [InlineData("acquire", 0)]
    public Task Burst_of_retries_at_another_instance_does_not_hold_up_a_new_request(string call, int messages) =>
        Scenario.RunAsync(async cluster =>
        {
            const int retries = 150;
            CoordinationInstance[] instances = cluster.StartDistant(2, latencyMs: 4);
            await instances[1].Counters.IncrementAsync("c", new IncrementOptions { Key = Key("warm-up") }, default);
            await Task.WhenAll(Enumerable.Range(0, messages).Select(_ => instances[0].Queues.EnqueueAsync("q", s_message, null, default)));
            await Task.WhenAll(Enumerable.Range(0, retries).Select(i => CallAsync(instances[0], Key($"key-{i}"))));

            KeyedRequest[] keys = [.. Enumerable.Range(0, retries).Select(i => Key($"key-{i}"))];
            Task burst = Task.WhenAll(keys.Select(key => CallAsync(instances[1], key)));
            KeyedRequest fresh = Key("new");
            TimeSpan began = cluster.Now;
            await CallAsync(instances[1], fresh);

            Assert.InRange(cluster.Now - began, TimeSpan.Zero, TimeSpan.FromMilliseconds(300));
            await burst;
            Assert.All(keys, key => Assert.True(key.Replayed));
            Assert.False(fresh.Replayed);

            Task CallAsync(CoordinationInstance instance, KeyedRequest key) =>
                call switch
                {
                    "increment" => instance.Counters.IncrementAsync("c", new IncrementOptions { Key = key }, default),
                    "enqueue" => instance.Queues.EnqueueAsync("q", s_message, key, default),
                    "dequeue" => instance.Queues.DequeueAsync("q", 1, TimeSpan.Zero, TimeSpan.FromMinutes(1), key, default),
                    _ => instance.Locks.AcquireAsync(
                        "l",
                        new AcquireOptions
                        {
                            Owner = "me",
                            Mode = LockMode.Shared,
                            Key = key,
                        },
                        default
                    ),
                };
        });

    [Fact]
    public Task Cancelled_wait_is_replayed_even_if_its_own_commit_is_reported_afterwards() =>
        Scenario.RunAsync(async cluster =>
        {
            await cluster.Start().Counters.IncrementAsync("c", new IncrementOptions { Key = Key("k") }, default);
            IdempotentRequests requests = cluster.Start().Get<IdempotentRequests>();

            string? result = await requests.RunAsync(
                Key("k").AsSingleWrite(),
                async (record, deadline) =>
                {
                    string? abandoned = await requests.WaitUnlessRecordedAsync(
                        record!,
                        WaitForeverAsync,
                        Task.CompletedTask,
                        deadline,
                        default
                    );
                    record!.MarkCreated(zxid: 1);
                    return abandoned;
                },
                _ => "replayed"
            );

            Assert.Equal("replayed", result);

            static Task<string?> WaitForeverAsync(CancellationToken stop) => new TaskCompletionSource<string?>().Task.WaitAsync(stop);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task New_request_behind_a_retry_is_applied_even_if_the_lookup_of_its_record_is_lost(bool isLost) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            await using CoordinationInstance other = cluster.StartWithoutSweeps();
            await KeyedIncrements.IncrementAsync(instance, "warm-up");
            await KeyedIncrements.IncrementAsync(other, "applied");
            await KeyedIncrements.IncrementAsync(instance, "cached");
            if (isLost)
            {
                network.CutBeforeForwarding(RequestKind.Exists);
            }

            // The first request keeps the writer busy, so that the other two share a write.
            string[] keys = ["first", "applied", "new"];
            long[] values = await Task.WhenAll(keys.Select(key => KeyedIncrements.IncrementAsync(instance, key)));

            Assert.Equal([4, 2, 5], values);
            Assert.Equal(5, (await other.Counters.GetAsync("c", default))?.Value);
        });

    [Fact]
    public Task Dequeue_that_reuses_a_key_for_a_different_request_is_rejected_without_waiting() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = cluster.StartDistant(2, latencyMs: 2);
            TimeSpan minute = TimeSpan.FromMinutes(1);
            await instances[0].Queues.EnqueueAsync("q", s_message, null, default);
            Assert.Single(await instances[0].Queues.DequeueAsync("q", 1, minute, minute, Key("k"), default));

            Task reuse = instances[1].Queues.DequeueAsync("q", 2, minute, minute, TestKeys.Request("k", "different"), default);

            await Assert.ThrowsAsync<IdempotencyMismatchException>(() => reuse.WaitAsync(minute / 2, cluster.Clock));
        });

    private static KeyedRequest Key(string key) => TestKeys.Request(key);
}
