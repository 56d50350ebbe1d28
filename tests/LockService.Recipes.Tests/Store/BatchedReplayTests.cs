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

    private static KeyedRequest Key(string key) => IdempotentRequestsTests.Request(key);
}
