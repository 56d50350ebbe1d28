using LockService.Recipes.Preview.Transactions;
using LockService.Recipes.Queues;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Testing;
using Xunit;
using static LockService.Recipes.Tests.Queues.QueueSteps;
using static LockService.Recipes.Tests.Queues.TimedMessages;

namespace LockService.Recipes.Tests.Queues.Enqueueing;

/// <summary>Tests a queue's maximum length when the queue changes while its messages are counted, or has expired messages.</summary>
public sealed class QueueLengthLimiterTests
{
    [Fact]
    public Task Message_that_is_enqueued_during_a_count_is_not_counted_twice() =>
        Scenario.RunAsync(cluster => RaceAsync(cluster, roundTrips: 6, async (slow, fast, pause) =>
            {
                await ConfigureAsync(slow.Queues, new QueueSettings { MaxLength = 2 });

                Task enqueue = PutAsync(slow.Queues, Message(1));
                await cluster.PassAsync(pause);
                await PutAsync(fast.Queues, Message(2));
                await enqueue;

                Assert.Equal([1, 2], (await NumbersAsync(fast.Queues)).Order());
            }));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Slow_instance_enqueues_to_a_busy_queue_that_is_never_full(bool inTransaction) =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance slow, QueueRecipe fast) = (cluster.StartDistant(1, latencyMs: 10)[0], cluster.Start().Queues);
            await ConfigureAsync(fast, new QueueSettings { MaxLength = 30 });

            for (int i = 0; i < 4; i++)
            {
                Task<bool> enqueue = TryEnqueueAsync(slow, inTransaction);
                while (!enqueue.IsCompleted)
                {
                    await PutAsync(fast, [.. Enumerable.Range(0, 10).Select(number => Message(number))]);
                    Assert.Empty(await fast.AckAsync("q", await LeaseAsync(fast, 10), default));
                    await cluster.PassAsync(TimeSpan.FromMilliseconds(10));
                }

                Assert.True(await enqueue);
            }
        });

    /// <summary>Each round frees 5 places, by acknowledgements and dead letters, and the redrive in every second round takes 2 again.</summary>
    [Fact]
    public Task Concurrent_enqueues_and_transactions_at_two_instances_fill_the_queue_exactly() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = [cluster.StartDistant(1, latencyMs: 10)[0], cluster.Start()];
            QueueRecipe queues = instances[1].Queues;
            await ConfigureAsync(queues, new QueueSettings { MaxLength = 8 });
            Assert.Equal(8, await FillAsync(round: 0));

            for (int round = 1; round <= 8; round++)
            {
                Assert.Empty(await queues.AckAsync("q", await LeaseAsync(queues, 4), default));
                Assert.Empty(await queues.NackAsync("q", await LeaseAsync(queues), null, default, outcome: DeliveryEnd.Rejected));
                int free = 5;
                if (round % 2 == 0)
                {
                    Assert.Equal(2, await queues.Messages.RedriveAsync("q", null, null, default));
                    free -= 2;
                }

                Assert.Equal(free, await FillAsync(round));
                Assert.Equal(8, (await queues.GetAsync("q", default))!.Ready);
            }

            // The fast instance's requests are spread over the slow instance's counts and writes, more widely in each round.
            async Task<int> FillAsync(int round)
            {
                List<Task<bool>> enqueues = [];
                for (int i = 0; i < 6; i++)
                {
                    enqueues.AddRange(instances.Select(instance => TryEnqueueAsync(instance, inTransaction: (i + round) % 2 == 0)));
                    await cluster.PassAsync(TimeSpan.FromMilliseconds(10 * round));
                }

                return (await Task.WhenAll(enqueues)).Count(isEnqueued => isEnqueued);
            }
        });

    [Fact]
    public Task Count_is_not_compared_with_a_limit_that_was_raised_meanwhile() =>
        Scenario.RunAsync(cluster => RaceAsync(cluster, roundTrips: 6, async (slow, fast, pause) =>
            {
                await ConfigureAsync(slow.Queues, new QueueSettings { MaxLength = 1 });

                Task<bool> enqueue = TryEnqueueAsync(slow, inTransaction: false);
                await cluster.PassAsync(pause);
                await ConfigureAsync(fast.Queues, new QueueSettings { MaxLength = 3 });
                await PutAsync(fast.Queues, Message(1), Message(2));

                Assert.True(await enqueue);
            }));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Count_of_a_deleted_queue_does_not_apply_to_its_successor(bool isRecreated) =>
        Scenario.RunAsync(cluster => RaceAsync(cluster, roundTrips: 6, async (slow, fast, pause) =>
            {
                var settings = new QueueSettings { MaxLength = 1 };
                await ConfigureAsync(slow.Queues, settings);
                await PutAsync(slow.Queues, Message(0));

                Task<Exception?> enqueue = Record.ExceptionAsync(() => PutAsync(slow.Queues, Message(1))).AsTask();
                await cluster.PassAsync(pause);
                await fast.Queues.RemoveAsync("q", StateCondition.None, null, default);
                if (isRecreated)
                {
                    await ConfigureAsync(fast.Queues, settings);
                    await PutAsync(fast.Queues, Message(2));
                }

                Assert.True(await enqueue is null or QueueFullException, $"{await enqueue}");
                Assert.InRange((await NumbersAsync(fast.Queues)).Count, 0, 1);
            }));

    [Fact]
    public Task Full_queue_rejects_an_enqueue_although_its_tail_changes_during_every_count() =>
        Scenario.RunAsync(async cluster =>
        {
            (QueueRecipe slow, QueueRecipe fast) = (cluster.StartDistant(1, latencyMs: 10)[0].Queues, cluster.Start().Queues);
            var settings = new QueueSettings { MaxLength = 1 };
            await ConfigureAsync(slow, settings);
            await PutAsync(slow, Message(1));

            Task enqueue = PutAsync(slow, Message(2));
            while (!enqueue.IsCompleted)
            {
                await ConfigureAsync(fast, settings);
                await cluster.PassAsync(TimeSpan.FromMilliseconds(30));
            }

            await Assert.ThrowsAsync<QueueFullException>(() => enqueue);
        });

    [Fact]
    public Task Enqueue_that_times_out_while_deleting_an_expired_message_reports_that_it_was_not_applied() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = StartWithClock(cluster, network);
            await ConfigureAsync(instance.Queues, new QueueSettings { MaxLength = 2 });
            await using (CoordinationInstance stopped = StartWithClock(cluster))
            {
                await PutAsync(stopped.Queues, Message(1) with { TimeToLive = TimeSpan.FromSeconds(1) });
                await PutAsync(stopped.Queues, Message(2));
            }

            await cluster.PassAsync(TimeSpan.FromSeconds(3));
            network.StallAtNext(RequestKind.Multi, TimeSpan.FromSeconds(3));

            var error = await Assert.ThrowsAsync<StoreUnavailableException>(() => PutAsync(instance.Queues, Message(3)));

            Assert.Contains("expired messages", error.Message, StringComparison.Ordinal);
        });

    /// <returns>False if the queue is full.</returns>
    private static async Task<bool> TryEnqueueAsync(CoordinationInstance instance, bool inTransaction)
    {
        if (inTransaction)
        {
            TransactionOperation[] enqueue = [new TransactionOperation.Enqueue("q", [Message(0)])];
            return await instance.Transactions.RunAsync([], enqueue, [], null, default) is TransactionAnswer.Done;
        }

        try
        {
            await PutAsync(instance.Queues, Message(0));
            return true;
        }
        catch (QueueFullException)
        {
            return false;
        }
    }
}
