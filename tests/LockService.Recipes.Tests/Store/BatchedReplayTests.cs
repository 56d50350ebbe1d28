using LockService.Recipes.Counters;
using LockService.Recipes.Queues;
using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Tests.Store;

/// <summary>Retries of applied requests share a write with new requests, because their idempotency records are not read first.</summary>
public sealed class BatchedReplayTests
{
    private static readonly NewMessage[] s_message = [new("{}"u8.ToArray())];

    [Fact]
    public Task Retry_of_an_applied_enqueue_does_not_take_the_capacity_of_a_new_enqueue() =>
        Scenario.RunAsync(async site =>
        {
            Coordination[] instances = site.StartDistant(2, latencyMs: 2);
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
    [InlineData("increment")]
    [InlineData("enqueue")]
    [InlineData("dequeue")]
    public Task Burst_of_retries_at_another_instance_does_not_hold_up_a_new_request(string call) =>
        Scenario.RunAsync(async site =>
        {
            const int retries = 150;
            Coordination[] instances = site.StartDistant(2, latencyMs: 4);
            await instances[1].Counters.IncrementAsync("c", new IncrementOptions { Key = Key("warm-up") }, default);
            await Task.WhenAll(
                Enumerable.Range(0, 2 * retries).Select(_ => instances[0].Queues.EnqueueAsync("q", s_message, null, default))
            );
            await Task.WhenAll(Enumerable.Range(0, retries).Select(i => CallAsync(instances[0], Key($"key-{i}"))));

            KeyedRequest[] keys = [.. Enumerable.Range(0, retries).Select(i => Key($"key-{i}"))];
            Task burst = Task.WhenAll(keys.Select(key => CallAsync(instances[1], key)));
            KeyedRequest fresh = Key("new");
            TimeSpan began = site.Now;
            await CallAsync(instances[1], fresh);

            Assert.InRange(site.Now - began, TimeSpan.Zero, TimeSpan.FromMilliseconds(300));
            await burst;
            Assert.All(keys, key => Assert.True(key.Replayed));
            Assert.False(fresh.Replayed);

            Task CallAsync(Coordination instance, KeyedRequest key) =>
                call switch
                {
                    "increment" => instance.Counters.IncrementAsync("c", new IncrementOptions { Key = key }, default),
                    "enqueue" => instance.Queues.EnqueueAsync("q", s_message, key, default),
                    _ => instance.Queues.DequeueAsync("q", 1, TimeSpan.Zero, TimeSpan.FromMinutes(1), key, default),
                };
        });

    private static KeyedRequest Key(string key) => IdempotentRequestsTests.Request(key);
}
