using LockService.Recipes.Preview.Transactions;
using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Cleanup;
using LockService.Recipes.Queues.Enqueueing;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using LockService.Testing;
using Xunit;
using static LockService.Recipes.Tests.Queues.QueueSteps;
using static LockService.Recipes.Tests.Queues.TimedMessages;

namespace LockService.Recipes.Tests.Queues.Enqueueing;

/// <summary>
/// Tests how <see cref="EnqueueBatch"/> applies deduplication keys, also with transactions, other instances, the sweep and the maximum
/// length.
/// </summary>
public sealed class DeduplicationTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    private static readonly TimeSpan s_lease = TimeSpan.FromMinutes(1);
    private static readonly QueueSettings s_untilAcked = new() { Deduplicate = DeduplicationScope.UntilAcked };

    [Theory]
    [InlineData("ack enqueue", new[] { 1 })]
    [InlineData("ack enqueue enqueue", new[] { 1 })]
    [InlineData("enqueue ack enqueue", new[] { 2 })]
    [InlineData("enqueue ack", new int[0])]
    public Task Acknowledgement_frees_the_key_for_later_operations_of_its_transaction(string steps, int[] stored) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            await instance.Queues.SetAsync("q", s_untilAcked with { MaxLength = 1 }, StateCondition.None, null, default);
            await instance.Queues.EnqueueAsync("q", [Keyed(-1)], null, default);
            LeasedMessage leased = Assert.Single(await DequeueAsync(instance));
            TransactionOperation[] operations =
            [
                .. steps
                    .Split(' ')
                    .Select<string, TransactionOperation>(
                        (step, i) =>
                            step == "ack"
                                ? new TransactionOperation.Ack("q", [leased.LeaseId])
                                : new TransactionOperation.Enqueue("q", [Keyed(i)])
                    ),
            ];

            Assert.IsType<TransactionAnswer.Done>(await cluster.Start().Transactions.RunAsync([], operations, [], null, default));

            Assert.Equal(stored, (await DequeueAsync(instance)).Select(TestMessages.Number));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Message_is_not_dropped_as_the_duplicate_of_a_message_that_is_acknowledged_before_the_commit(bool inTransaction) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance fast = cluster.Start();
            CoordinationInstance slow = cluster.StartDistant(1, latencyMs: 20)[0];
            await RaceAsync(cluster, async (queue, pause) =>
            {
                await slow.Queues.SetAsync(queue, s_untilAcked, StateCondition.None, null, default);
                await slow.Queues.EnqueueAsync(queue, [Keyed(1)], null, default);
                LeasedMessage original = Assert.Single(await DequeueAsync(fast, queue));

                Task enqueue = EnqueueAsync(slow, queue, [Keyed(2), Keyed(3, key: null)], inTransaction);
                await cluster.PassAsync(pause);
                await fast.Queues.AckAsync(queue, [original.LeaseId], default);
                bool wasAckedFirst = (await fast.Queues.GetAsync(queue, default))!.Ready == 0;
                await enqueue;

                Assert.True(!wasAckedFirst || (await DequeueAsync(fast, queue)).Count == 2, $"Message 2 is lost after {pause}.");
            });
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Expired_key_that_is_deleted_and_used_again_during_an_enqueue_admits_one_message(bool inTransaction) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance fast = cluster.Start();
            CoordinationInstance slow = cluster.StartDistant(1, latencyMs: 20)[0];
            await RaceAsync(cluster, async (queue, pause) =>
            {
                await slow.Queues.SetAsync(queue, s_untilAcked, StateCondition.None, null, default);
                await slow.Queues.EnqueueAsync(queue, [Keyed(1)], null, default);
                await fast.Queues.AckAsync(queue, [Assert.Single(await DequeueAsync(fast, queue)).LeaseId], default);

                Task enqueue = EnqueueAsync(slow, queue, [Keyed(2)], inTransaction);
                await cluster.PassAsync(pause);
                await fast.Get<QueueSweep>().SweepAsync(default);
                await fast.Queues.EnqueueAsync(queue, [Keyed(3)], null, default);
                await enqueue;

                Assert.Single(await DequeueAsync(fast, queue));
                await fast.Queues.RemoveAsync(queue, StateCondition.None, null, default);
            });
        });

    [Fact]
    public Task Delayed_sweep_does_not_delete_a_key_that_was_deleted_and_used_again_meanwhile() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance fast = cluster.Start();
            CoordinationInstance slow = cluster.StartDistant(1, latencyMs: 20)[0];
            await RaceAsync(cluster, async (queue, pause) =>
            {
                await fast.Queues.SetAsync(queue, s_untilAcked, StateCondition.None, null, default);
                await fast.Queues.EnqueueAsync(queue, [Keyed(1)], null, default);
                await fast.Queues.AckAsync(queue, [Assert.Single(await DequeueAsync(fast, queue)).LeaseId], default);

                Task sweep = slow.Get<QueueSweep>().SweepAsync(default);
                await cluster.PassAsync(pause);
                await fast.Get<QueueSweep>().SweepAsync(default);
                await fast.Queues.EnqueueAsync(queue, [Keyed(2)], null, default);
                await sweep;
                await fast.Queues.EnqueueAsync(queue, [Keyed(3)], null, default);

                Assert.Equal([2], (await DequeueAsync(fast, queue)).Select(TestMessages.Number));
                await fast.Queues.RemoveAsync(queue, StateCondition.None, null, default);
                await cluster.PassAsync(TimeSpan.FromMilliseconds(200));
            });
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Duplicate_is_accepted_by_a_full_queue(bool inTransaction) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            await instance.Queues.SetAsync("q", new QueueSettings { MaxLength = 1 }, StateCondition.None, null, default);

            IReadOnlyList<string> ids = await EnqueueAsync(instance, "q", [Keyed(1), Keyed(2)], inTransaction);

            Assert.Equal([ids[0]], await EnqueueAsync(instance, "q", [Keyed(3)], inTransaction));
        });

    [Theory]
    [InlineData(DeduplicationScope.Window, false, 0)]
    [InlineData(DeduplicationScope.UntilAcked, false, 0)]
    [InlineData(DeduplicationScope.UntilAcked, true, 0)]
    [InlineData(DeduplicationScope.Window, false, 100)]
    [InlineData(DeduplicationScope.Window, true, 100)]
    public Task Batch_of_100_keys_at_another_instance_takes_a_few_round_trips(DeduplicationScope scope, bool inTransaction, int firstKey) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance first = cluster.Start();
            CoordinationInstance distant = cluster.StartDistant(1, latencyMs: 10)[0];
            await first.Queues.SetAsync("q", new QueueSettings { Deduplicate = scope }, StateCondition.None, null, default);
            IReadOnlyList<string> ids = await EnqueueAsync(first, "q", Batch(0), inTransaction: false);
            await distant.Queues.EnqueueAsync("warm-up", [Keyed(0)], null, default);
            TimeSpan start = cluster.Now;

            IReadOnlyList<string> again = await EnqueueAsync(distant, "q", Batch(firstKey), inTransaction);

            Assert.InRange((cluster.Now - start) / TimeSpan.FromMilliseconds(20), 1, 25);
            Assert.Equal(firstKey == 0 ? ids : [], again.Intersect(ids));

            static NewMessage[] Batch(int from) => [.. Enumerable.Range(from, 100).Select(number => Keyed(number, $"key {number}"))];
        });

    [Fact]
    public Task Deduplication_key_follows_its_message_through_priority_changes() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await queues.SetAsync(
                "q",
                new QueueSettings { Deduplicate = DeduplicationScope.UntilAcked },
                StateCondition.None,
                null,
                CancellationToken.None
            );
            NewMessage[] keyed = [new NewMessage(TestMessages.Bodies(1)[0]) { DeduplicationKey = "k" }];
            string id = (await queues.EnqueueAsync("q", keyed, null, CancellationToken.None))[0].MessageId;
            foreach (int priority in (int[])[5, 9, 0])
            {
                id = (await queues.Messages.ChangeAsync("q", id, null, priority, null, CancellationToken.None)).MessageId;
                // Let the sweep run, which deletes expired keys.
                await cluster.PassAsync(TimeSpan.FromMinutes(2));
                Assert.Equal(id, (await queues.EnqueueAsync("q", keyed, null, CancellationToken.None))[0].MessageId);
            }

            LeasedMessage message = Assert.Single(await queues.DequeueAsync("q", 9, TimeSpan.Zero, s_lease, CancellationToken.None));
            Assert.Empty(await queues.AckAsync("q", [message.LeaseId], CancellationToken.None));
            Assert.NotEqual(id, (await queues.EnqueueAsync("q", keyed, null, CancellationToken.None))[0].MessageId);
        });

    [Fact]
    public Task Deduplication_key_rejects_duplicates_until_its_message_is_acknowledged_or_expired() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await queues.SetAsync(
                "q",
                new QueueSettings { Deduplicate = DeduplicationScope.UntilAcked },
                StateCondition.None,
                null,
                CancellationToken.None
            );
            string first = await EnqueueAsync(TimeSpan.FromDays(1));
            // Longer than the maximum deduplication window plus a sweep interval.
            await cluster.PassAsync(TimeSpan.FromMinutes(70));
            Assert.Equal(first, await EnqueueAsync(null));
            LeasedMessage message = Assert.Single(await queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, CancellationToken.None));
            Assert.Equal(first, await EnqueueAsync(null));

            Assert.Empty(await queues.AckAsync("q", [message.LeaseId], CancellationToken.None));

            string second = await EnqueueAsync(TimeSpan.FromSeconds(1));
            Assert.NotEqual(first, second);
            // An expired message frees its key even before it is deleted.
            await cluster.PassAsync(TimeSpan.FromSeconds(1.1));
            Assert.NotEqual(second, await EnqueueAsync(null));

            async Task<string> EnqueueAsync(TimeSpan? life) =>
                (
                    await queues.EnqueueAsync(
                        "q",
                        [new NewMessage(TestMessages.Bodies(1)[0]) { DeduplicationKey = "k", TimeToLive = life }],
                        null,
                        CancellationToken.None
                    )
                )[0].MessageId;
        });

    [Fact]
    public async Task Enqueue_succeeds_when_its_expired_deduplication_key_is_deleted_concurrently()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        instance.Time.Start(() => true);
        NewMessage[] keyed = [Message(1) with { DeduplicationKey = "k" }];
        await instance.Queues.EnqueueAsync("q", keyed, null, CancellationToken.None);
        // The proxy below intercepts the next read, which must be the read of the deduplication key. An enqueue may first read the queue to
        // count its messages, so get that done now with an extra enqueue.
        await instance.Queues.EnqueueAsync("q", [Message(2)], null, CancellationToken.None);
        string keys = (await instance.Queue.TreeAsync())!.Value.Keys;
        string shard = $"{keys}/{Assert.Single((await instance.Direct.GetChildrenAsync(keys))!.Names)}";
        string key = $"{shard}/{Assert.Single((await instance.Direct.GetChildrenAsync(shard))!.Names)}";
        await instance.Direct.SetDataAsync(key, "0 its-window-is-over"u8.ToArray(), -1);
        using var read = new ManualResetEventSlim();
        using var removed = new ManualResetEventSlim();
        Task answered = instance.Proxy.RewriteNextReply(
            reply =>
            {
                read.Set();
                removed.Wait();
                return reply;
            },
            RequestKind.MultiRead
        );

        Task<IReadOnlyList<EnqueueResult>> enqueue = instance.Queues.EnqueueAsync("q", keyed, null, CancellationToken.None);
        await Task.Run(read.Wait);
        await instance.Direct.DeleteAsync(key);
        removed.Set();

        Assert.Single(await Eventually.CompletesAsync("it is enqueued", enqueue));
        await answered;
        Assert.Equal(3, await instance.Queue.CountAsync(QueueFolder.Messages));
    }

    [Fact]
    public Task Key_rejects_duplicates_only_until_its_window_ends() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await ConfigureAsync(queues, new QueueSettings { DeduplicationWindow = TimeSpan.FromSeconds(3) });

            foreach (int number in (int[])[1, 2, 3])
            {
                await PutAsync(queues, Keyed(number));
                await cluster.PassAsync(TimeSpan.FromSeconds(2));
            }

            Assert.Equal([1, 3], await NumbersAsync(queues));
        });

    /// <summary>Runs a race on a new queue for each point between two round trips of an instance that is 20 ms from ZooKeeper.</summary>
    private static async Task RaceAsync(VirtualCluster cluster, Func<string, TimeSpan, Task> race)
    {
        await cluster.PassAsync(TimeSpan.FromSeconds(2));
        for (int ms = 0; ms < 600; ms += 20)
        {
            await race($"q{ms}", TimeSpan.FromMilliseconds(ms));
        }
    }

    private static NewMessage Keyed(int number, string? key = "key") => new(TestMessages.Bodies(number)[0]) { DeduplicationKey = key };

    private static Task<IReadOnlyList<LeasedMessage>> DequeueAsync(CoordinationInstance instance, string queue = "q") =>
        instance.Queues.DequeueAsync(queue, 10, TimeSpan.Zero, s_lease, default);

    private static async Task<IReadOnlyList<string>> EnqueueAsync(
        CoordinationInstance instance,
        string queue,
        NewMessage[] messages,
        bool inTransaction
    )
    {
        if (!inTransaction)
        {
            return await instance.Queues.EnqueueAsync(queue, messages, null, default).IdsAsync();
        }

        TransactionAnswer response = await instance.Transactions.RunAsync(
            [],
            [new TransactionOperation.Enqueue(queue, messages)],
            [],
            null,
            default
        );
        return [.. Assert.IsType<TransactionAnswer.Done>(response).Results[0].Enqueued!.Select(result => result.MessageId)];
    }
}
