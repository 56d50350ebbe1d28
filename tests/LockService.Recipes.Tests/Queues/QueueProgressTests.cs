using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Documents;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Recipes.Tests.Queues;

/// <summary>Every queue operation completes, however stale the instance's cached view of the queue is.</summary>
public sealed class QueueProgressTests
{
    private static readonly TimeSpan s_lease = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(1, false)]
    [InlineData(1, true)]
    public Task Dequeue_after_a_paused_queue_was_deleted_sees_only_the_current_queue(int operatorInstance, bool recreate) =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe[] instances = [site.Start().Queues, site.Start().Queues];
            QueueRecipe consumer = instances[0];
            QueueRecipe operators = instances[operatorInstance];
            await consumer.EnqueueAsync("q", TestMessages.Bodies(1), default);
            Assert.Single(await consumer.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, default));
            await consumer.EnqueueAsync("q", TestMessages.Bodies(2), default);
            await operators.PauseAsync("q", pauses: true, null, default);
            Assert.Empty(await consumer.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, default));
            await operators.RemoveAsync("q", StateCondition.None, null, default);
            if (recreate)
            {
                await consumer.EnqueueAsync("q", TestMessages.Bodies(3), default);
            }

            IReadOnlyList<LeasedMessage> messages = await consumer.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, default);

            Assert.Equal(recreate ? [3] : [], messages.Select(TestMessages.Number));
            Assert.False(consumer.IsPaused("q"));
        });

    [Fact]
    public Task Ack_of_a_lease_from_a_deleted_queue_does_not_report_a_valid_lease_in_the_same_batch_as_lost() =>
        Scenario.RunAsync(async site =>
        {
            await using Coordination stale = site.StartWithoutUpkeep();
            QueueRecipe other = site.Start().Queues;
            await stale.Queues.EnqueueAsync("q", TestMessages.Bodies(1), default);
            LeasedMessage old = Assert.Single(await other.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, default));
            await other.RemoveAsync("q", StateCondition.None, null, default);
            await other.EnqueueAsync("q", TestMessages.Bodies(2), default);
            LeasedMessage valid = Assert.Single(await other.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, default));
            await site.PassAsync(TimeSpan.FromSeconds(1));

            Assert.Equal([old.LeaseId], await stale.Queues.AckAsync("q", [old.LeaseId, valid.LeaseId], default));
        });

    [Fact]
    public Task Dequeue_whose_write_keeps_conflicting_fails_at_its_deadline() =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe queues = site.StartDistant(1, latencyMs: 5)[0].Queues;
            await queues.EnqueueAsync("q", TestMessages.Bodies(1), default);
            QueueTree tree = (await new QueueNodes(site.Observer, "q").TreeAsync())!.Value;
            await site.Observer.SetDataAsync(tree.PauseVersion, default, -1);

            Task dequeue = queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, default);

            await Assert.ThrowsAsync<StoreUnavailableException>(() => dequeue.WaitAsync(TimeSpan.FromSeconds(3), site.Clock));
        });

    [Fact]
    public Task Waiting_dequeue_whose_write_keeps_conflicting_backs_off() =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe queues = site.Start().Queues;
            await queues.EnqueueAsync("q", TestMessages.Bodies(1), default);
            QueueTree tree = (await new QueueNodes(site.Observer, "q").TreeAsync())!.Value;
            long before = (await site.Observer.SetDataAsync(tree.PauseVersion, default, -1)).ModifiedZxid;

            await Assert.ThrowsAsync<StoreUnavailableException>(() =>
                queues.DequeueAsync("q", 1, TimeSpan.FromSeconds(0.5), s_lease, default)
            );

            // The dequeue backs off for at least 10 ms after each conflict, which allows about 300 attempts in the 3 s until it fails. An
            // attempt takes a zxid for its read and for its write, and sometimes one to request a turn.
            long after = (await site.Observer.SetDataAsync(tree.PauseVersion, default, -1)).ModifiedZxid;
            Assert.InRange(after - before, 10, 3 * 300);
        });

    [Theory]
    [InlineData("tail")]
    [InlineData("returns")]
    public Task Missing_tail_or_returns_znode_fails_the_dequeue_but_not_the_listing_of_other_queues(string znode) =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe queues = site.Start().Queues;
            await queues.EnqueueAsync("q", TestMessages.Bodies(1), default);
            await queues.EnqueueAsync("intact", TestMessages.Bodies(2), default);
            QueueTree tree = (await new QueueNodes(site.Observer, "q").TreeAsync())!.Value;
            await site.Observer.DeleteAsync($"{tree.Backlog}/{znode}");

            var error = await Assert.ThrowsAsync<WrongKindException>(() => queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, default));

            Assert.Contains($"{tree.Backlog}/{znode} was deleted", error.Message, StringComparison.Ordinal);
            Assert.Contains((await queues.ListAsync("", "", 10, default)).Items, queue => queue.Name == "intact");
        });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public Task Random_operations_on_two_instances_complete_and_keep_the_queue_delivering(int seed) => PlayRandomAsync(seed, steps: 500);

    [Theory]
    [Trait("Category", "Long")]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    public Task Many_random_operations_on_two_instances_complete_and_keep_the_queue_delivering(int seed) =>
        PlayRandomAsync(seed, steps: 10_000);

    /// <summary>
    /// Runs random queue operations on two instances. An operation that cannot complete fails the test, either with a
    /// <see cref="StoreUnavailableException"/> or, if it spins, with the scenario's timeout.
    /// </summary>
    private static Task PlayRandomAsync(int seed, int steps) =>
        Scenario.RunAsync(async site =>
        {
            var random = new Random(seed);
            QueueRecipe[] instances = [site.Start().Queues, site.Start().Queues];
            List<string> ids = ["none"];
            List<string> leases = ["none"];
            for (int step = 0; step < steps; step++)
            {
                QueueRecipe queues = instances[random.Next(4) == 0 ? 1 : 0];
                try
                {
                    await RunAsync(queues);
                }
                catch (QueueFullException)
                {
                    // Expected, because the random settings may give the queue a very small maximum length.
                }
            }

            async Task RunAsync(QueueRecipe queues)
            {
                switch (random.Next(17))
                {
                    case 0 or 1 or 2:
                        var message = new NewMessage(TestMessages.Bodies(1)[0])
                        {
                            Priority = random.Next(2),
                            GroupId = Pick(null, null, "a", "b"),
                            DeduplicationKey = Pick(null, null, null, "k"),
                            TimeToLive = Pick<TimeSpan?>(null, null, TimeSpan.FromMilliseconds(300)),
                        };
                        ids.AddRange(await queues.EnqueueAsync("q", [message], null, default).IdsAsync());
                        break;
                    case 3 or 4 or 5:
                        TimeSpan wait = TimeSpan.FromMilliseconds(Pick(0, 0, 20));
                        IReadOnlyList<LeasedMessage> leased = await queues.DequeueAsync("q", 2, wait, s_lease, default);
                        leases.AddRange(leased.Select(message => message.LeaseId));
                        break;
                    case 6:
                        await queues.AckAsync("q", [Recent(leases)], default);
                        break;
                    case 7:
                        await queues.NackAsync("q", [Recent(leases)], Pick(TimeSpan.Zero, s_lease), default);
                        break;
                    case 8 or 9:
                        await queues.PauseAsync("q", pauses: random.Next(2) == 0, null, default);
                        break;
                    case 10:
                        await queues.RemoveAsync("q", StateCondition.None, null, default);
                        break;
                    case 11:
                        await queues.Messages.PurgeAsync("q", null, null, default);
                        break;
                    case 12:
                        await queues.Messages.RedriveAsync("q", null, null, default);
                        break;
                    case 13:
                        var settings = new QueueSettings
                        {
                            MaxLength = Pick(2, 100),
                            MaxDeliveries = Pick(1, 5),
                            OnDeadLetter = Pick(DeadLetterEffect.Continue, DeadLetterEffect.Stop),
                            Deduplicate = Pick(DeduplicationScope.Window, DeduplicationScope.UntilAcked),
                        };
                        await queues.SetAsync("q", settings, StateCondition.None, null, default);
                        break;
                    case 14:
                        TimeSpan? delay = Pick<TimeSpan?>(null, TimeSpan.Zero, s_lease);
                        ids.Add(
                            (await queues.Messages.ChangeAsync("q", Recent(ids), delay, Pick<int?>(null, 0, 1), null, default)).MessageId
                        );
                        break;
                    case 15:
                        await queues.Messages.RemoveAsync("q", Recent(ids), isForced: true, null, default);
                        await site.PassAsync(TimeSpan.FromMilliseconds(Pick(0, 200, 3_000)));
                        break;
                    default:
                        await AssertReadyMessageIsDeliveredAsync(queues);
                        break;
                }
            }

            async Task AssertReadyMessageIsDeliveredAsync(QueueRecipe queues)
            {
                string id = (await queues.EnqueueAsync("q", [new NewMessage(TestMessages.Bodies(2)[0])], null, default))[0].MessageId;
                QueueState state = (await queues.GetAsync("q", default))!;
                Assert.True(state.Ready > 0, $"The counts omit the ready message {id}.");
                IReadOnlyList<LeasedMessage> leased = await Pick(instances).DequeueAsync("q", 1, TimeSpan.Zero, s_lease, default);
                Assert.Equal(state.IsPaused ? 0 : 1, leased.Count);
            }

            T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];

            string Recent(List<string> values) => values[^Math.Min(values.Count, 1 + random.Next(3))];
        });

    /// <summary>Each priority takes a round trip of 60 ms to load, and a turn lasts at most 250 ms.</summary>
    [Fact]
    public Task Competing_instances_drain_a_queue_that_takes_longer_than_a_turn_to_load() =>
        Scenario.RunAsync(async site =>
        {
            Coordination[] instances = site.StartDistant(3, latencyMs: 30);
            NewMessage[] messages = [.. Enumerable.Range(0, 30).Select(i => new NewMessage("1"u8.ToArray()) { Priority = i < 10 ? i : 0 })];
            await instances[0].Queues.EnqueueAsync("q", messages, null, default);

            await Task.WhenAll(instances.Select(ConsumeAsync));

            static async Task ConsumeAsync(Coordination instance)
            {
                for (int i = 0; i < 10; i++)
                {
                    Assert.Single(await instance.Queues.DequeueAsync("q", 1, TimeSpan.FromMinutes(1), TimeSpan.FromHours(1), default));
                }
            }
        });

    [Fact]
    public Task Ready_message_that_the_cache_lacks_is_delivered_within_a_minute() =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe queues = site.Start().Queues;
            await queues.EnqueueAsync("q", TestMessages.Bodies(1), default);
            string lease = Assert.Single(await queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, default)).LeaseId;
            await queues.AckAsync("q", [lease], default);
            QueueTree tree = (await new QueueNodes(site.Observer, "q").TreeAsync())!.Value;

            await site.Observer.CreateAsync(
                tree.Message(DeliveryId.Parse(lease)!.Value.Message),
                TestMessages.Bodies(1)[0],
                CreateMode.Persistent
            );

            Assert.Single(await queues.DequeueAsync("q", 1, TimeSpan.FromMinutes(1), s_lease, default));
        });

    [Fact]
    public Task Dequeue_times_out_promptly_while_earlier_long_polls_keep_receiving_messages() =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe consumer = site.StartDistant(1, latencyMs: 10)[0].Queues;
            QueueRecipe producer = site.Start().Queues;
            Task polls = Task.WhenAll(Enumerable.Range(0, 150).Select(_ => consumer.DequeueAsync("q", 1, s_lease, s_lease, default)));
            Task producing = ProduceAsync();
            await site.PassAsync(TimeSpan.FromSeconds(0.5));

            Assert.Empty(
                await consumer.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, default).WaitAsync(TimeSpan.FromSeconds(0.5), site.Clock)
            );
            await producing;

            async Task ProduceAsync()
            {
                while (!polls.IsCompleted)
                {
                    await producer.EnqueueAsync("q", TestMessages.Bodies(1), default);
                    await site.PassAsync(TimeSpan.FromMilliseconds(15));
                }
            }
        });
}
