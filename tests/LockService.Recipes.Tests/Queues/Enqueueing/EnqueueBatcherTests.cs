using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Commit;
using Xunit;
using static LockService.Recipes.Tests.Queues.QueueSteps;
using static LockService.Recipes.Tests.Queues.TimedMessages;

namespace LockService.Recipes.Tests.Queues.Enqueueing;

/// <summary>Tests which enqueues an instance puts into a write.</summary>
public sealed class EnqueueBatcherTests
{
    [Fact]
    public Task Enqueue_that_is_cancelled_while_the_queue_is_read_stores_nothing() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.StartDistant(1, latencyMs: 20)[0].Queues;
            await ConfigureAsync(queues, new QueueSettings());
            using var leaving = new CancellationTokenSource(TimeSpan.FromMilliseconds(10), cluster.Clock);

            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => queues.EnqueueAsync("q", TestMessages.Bodies(1), leaving.Token));
            await PutAsync(queues, Message(2));

            Assert.Equal([2], await NumbersAsync(queues));
        });

    [Theory]
    [InlineData(1, 100_000, 0, WriteQueue.BatchBytes)]
    [InlineData(100, 1, 0, 200_000)]
    [InlineData(100, 1, 60, 260_000)]
    public Task Concurrent_enqueues_are_split_into_writes_of_bounded_size(int messages, int bodyBytes, int delay, int maxWriteBytes) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = StartWithClock(cluster, network);
            NewMessage[] batch =
            [
                .. Enumerable.Repeat(new NewMessage(new byte[bodyBytes]) { Delay = TimeSpan.FromSeconds(delay) }, messages),
            ];

            await Task.WhenAll(Enumerable.Range(0, 24).Select(_ => PutAsync(instance.Queues, batch)));

            Assert.InRange(network.LargestRequest, maxWriteBytes / 2, maxWriteBytes);
        });

    [Fact]
    public Task Enqueue_over_the_quota_is_rejected_and_not_starved_by_later_ones_while_instances_take_turns() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            network.Latency = TimeSpan.FromMilliseconds(20);
            QueueRecipe[] instances =
            [
                .. Enumerable.Range(0, 3).Select(_ => cluster.Start(options => options with { ZooKeeperMegabytes = 1 }, network).Queues),
            ];
            await ConfigureAsync(instances[0], new QueueSettings());
            bool isProducing = true;
            Task producers = Task.WhenAll(instances.Concat(instances).Select(ProduceAsync));
            await cluster.PassAsync(TimeSpan.FromSeconds(1));

            Exception? failure = await Record.ExceptionAsync(() => PutAsync(instances[0], new NewMessage(new byte[200_000])));
            isProducing = false;

            Assert.IsType<QuotaExceededException>(failure);
            await producers;

            async Task ProduceAsync(QueueRecipe queues)
            {
                while (isProducing)
                {
                    await PutAsync(queues, Message(1));
                }
            }
        });
}
