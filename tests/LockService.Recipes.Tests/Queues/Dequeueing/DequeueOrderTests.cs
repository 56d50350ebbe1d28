using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Dequeueing;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.ZooKeeper;
using Xunit;
using static LockService.Recipes.Tests.Queues.QueueSteps;

namespace LockService.Recipes.Tests.Queues.Dequeueing;

/// <summary>
/// Tests that an instance that has cached the head of a queue (<see cref="ReadyWindow"/>) delivers the same message as an instance that has
/// just started.
/// </summary>
public sealed class DequeueOrderTests
{
    private static readonly TimeSpan s_lease = TimeSpan.FromHours(1);

    [Theory]
    [InlineData("group", false, 0)]
    [InlineData("group", true, 0)]
    [InlineData("group", true, 100)]
    [InlineData(null, false, 0)]
    [InlineData(null, true, 0)]
    public Task Higher_priority_from_another_instance_overtakes_a_cached_message(string? group, bool isEnqueuedLast, int pauseMs) =>
        Scenario.RunAsync(async cluster =>
        {
            (QueueRecipe a, QueueRecipe b) = (cluster.Start().Queues, cluster.Start().Queues);
            await EnqueueAsync(a, Message(0));
            await DequeueAsync(b);
            Func<Task>[] enqueues = [() => EnqueueAsync(a, Message(1, group, priority: 5)), () => EnqueueAsync(b, Message(2, group))];
            foreach (Func<Task> enqueue in isEnqueuedLast ? enqueues.Reverse() : enqueues)
            {
                await enqueue();
            }

            await cluster.PassAsync(TimeSpan.FromMilliseconds(pauseMs));

            Assert.Equal(1, TestMessages.Number(await DequeueAsync(b)));
        });

    [Fact]
    public Task Higher_priority_overtakes_a_cached_message_of_its_group_on_one_instance() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await EnqueueAsync(queues, Message(0), Message(2, "group"));
            await DequeueAsync(queues);

            await EnqueueAsync(queues, Message(1, "group", priority: 5));

            Assert.Equal(1, TestMessages.Number(await DequeueAsync(queues)));
        });

    [Theory]
    [InlineData("nack", 0, 0)]
    [InlineData("ack", 0, 1)]
    [InlineData("priority", 0, 3)]
    [InlineData("priority", 1, 3)]
    public Task Message_that_became_ready_overtakes_a_cached_message(string how, int changedAt, int expected) =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe[] instances = [cluster.Start().Queues, cluster.Start().Queues];
            QueueRecipe changing = instances[changedAt];
            IReadOnlyList<string> ids = await EnqueueAsync(instances[0], Message(0, "group"), Message(1, "group"), Message(2), Message(3));
            LeasedMessage first = await DequeueAsync(instances[1]);

            await (
                how switch
                {
                    "nack" => changing.NackAsync("q", [first.LeaseId], TimeSpan.Zero, default),
                    "ack" => changing.AckAsync("q", [first.LeaseId], default),
                    _ => (Task)changing.Messages.ChangeAsync("q", ids[3], null, priority: 9, null, default),
                }
            );

            Assert.Equal(expected, TestMessages.Number(await DequeueAsync(instances[1])));
        });

    [Fact]
    public Task Dequeue_from_the_cache_takes_one_round_trip_while_another_instance_enqueues_without_priorities() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe consumer = cluster.StartDistant(1, latencyMs: 10)[0].Queues;
            await EnqueueAsync(consumer, Message(0), Message(1));
            await DequeueAsync(consumer);
            await EnqueueAsync(cluster.Start().Queues, Message(2));
            TimeSpan start = cluster.Now;

            await DequeueAsync(consumer);

            Assert.InRange(cluster.Now - start, TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(39));
        });

    [Fact]
    public Task Long_backlog_of_a_blocked_group_does_not_hold_up_other_messages_and_is_read_only_once() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe a = cluster.Start().Queues;
            QueueRecipe b = cluster.StartDistant(1, latencyMs: 10)[0].Queues;
            for (int from = 0; from < 11_500; from += 100)
            {
                await EnqueueAsync(a, [.. Enumerable.Range(from, 100).Select(number => Message(number, "busy"))]);
            }

            await DequeueAsync(b);
            Assert.Empty(await b.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, default));
            await EnqueueAsync(a, Message(-1, priority: 9), Message(-2), Message(-3, "other"));
            IReadOnlyList<LeasedMessage> others = await b.DequeueAsync("q", 10, TimeSpan.Zero, s_lease, default);
            Assert.Equal([-1, -2, -3], others.Select(TestMessages.Number));

            // A nack at another instance empties the cache.
            await a.NackAsync("q", [others[1].LeaseId], TimeSpan.Zero, default);
            TimeSpan start = cluster.Now;
            Assert.Equal(-2, TestMessages.Number(await DequeueAsync(b)));
            Assert.InRange((cluster.Now - start) / TimeSpan.FromMilliseconds(20), 1, 25);
        });

    [Fact]
    public Task Group_with_more_messages_than_the_cache_holds_is_delivered_completely_and_in_order() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            for (int from = 0; from < 300; from += 100)
            {
                await EnqueueAsync(
                    queues,
                    [.. Enumerable.Range(from, 100).Select(number => Message(number, "group", number < 250 ? 1 : 0))]
                );
            }

            for (int number = 0; number < 300; number++)
            {
                LeasedMessage message = Assert.Single(await queues.DequeueAsync("q", 2, TimeSpan.Zero, s_lease, default));
                Assert.Equal(number, TestMessages.Number(message));
                await queues.AckAsync("q", [message.LeaseId], default);
            }
        });

    [Fact]
    public Task Messages_that_do_not_fit_into_a_response_are_the_next_at_another_instance() =>
        Scenario.RunAsync(async cluster =>
        {
            (QueueRecipe a, QueueRecipe b) = (cluster.StartDistant(1, latencyMs: 30)[0].Queues, cluster.Start().Queues);
            List<string> ids = [];
            for (int i = 0; i < 22; i++)
            {
                ids.AddRange(await b.EnqueueAsync("q", [new NewMessage(new byte[250_000])], null, default).IdsAsync());
            }

            IReadOnlyList<LeasedMessage> first = await a.DequeueAsync("q", 20, TimeSpan.Zero, TimeSpan.FromHours(1), default);
            IReadOnlyList<LeasedMessage> second = await b.DequeueAsync("q", 20, TimeSpan.Zero, TimeSpan.FromHours(1), default);

            Assert.Equal(16, first.Count);
            Assert.Equal(ids, first.Concat(second).Select(message => message.MessageId));
        });

    [Fact]
    public Task Local_enqueue_does_not_overtake_an_earlier_one_at_another_instance() =>
        Scenario.RunAsync(async cluster =>
        {
            (QueueRecipe a, QueueRecipe b) = (cluster.Start().Queues, cluster.Start().Queues);
            await EnqueueAsync(a, Message(0));
            await DequeueAsync(a);

            await EnqueueAsync(b, Message(1));
            await EnqueueAsync(a, Message(2), Message(3));

            Assert.Equal([1], await NumbersAsync(a, max: 1));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Message_that_is_enqueued_during_a_dequeue_does_not_overtake_a_higher_priority_of_its_group(bool usesIndex) =>
        Scenario.RunAsync(cluster => RaceAsync(cluster, roundTrips: 10, async (slow, fast, pause) =>
            {
                if (usesIndex)
                {
                    await EnqueueAsync(slow.Queues, Message(-1, "blocked", priority: 1), Message(-2, "blocked", priority: 1));
                    await DequeueAsync(fast.Queues);
                }

                await EnqueueAsync(slow.Queues, Message(0));

                Task<List<int>> dequeue = NumbersAsync(slow.Queues, max: 2);
                await cluster.PassAsync(pause);
                await EnqueueAsync(fast.Queues, Message(1, "group", priority: 5), Message(2, "group"));

                Assert.DoesNotContain(2, await dequeue);
            }));

    [Fact]
    public Task Group_keeps_its_position_after_another_instance_took_the_cached_message_before_it() =>
        Scenario.RunAsync(async cluster =>
        {
            (QueueRecipe a, QueueRecipe b) = (cluster.Start().Queues, cluster.Start().Queues);
            await EnqueueAsync(a, Message(0), Message(1), Message(2, "group"), Message(3));
            await DequeueAsync(a);
            await DequeueAsync(b);

            Assert.Equal([2, 3], await NumbersAsync(a));
        });

    [Fact]
    public Task Higher_priority_is_next_in_a_group_with_more_messages_than_the_cache_holds() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await EnqueueAsync(queues, Message(0, "group"));
            string[] first = await LeaseAsync(queues);
            await EnqueueAsync(queues, [.. Enumerable.Repeat(Message(2, "group"), 100)]);
            await EnqueueAsync(queues, Message(1, "group", priority: 5));

            Assert.Empty(await queues.AckAsync("q", first, default));

            Assert.Equal([1], await NumbersAsync(queues));
        });

    [Fact]
    public Task Released_message_that_blocks_a_higher_priority_of_its_group_keeps_its_own_position() =>
        Scenario.RunAsync(async cluster =>
        {
            (QueueRecipe a, QueueRecipe b) = (cluster.Start().Queues, cluster.Start().Queues);
            await EnqueueAsync(a, Message(0), Message(1, "group"));
            Assert.Empty(await a.NackAsync("q", await LeaseAsync(a, count: 2), null, default, outcome: DeliveryEnd.Released));
            await EnqueueAsync(a, Message(2, "group", priority: 5));

            Assert.Equal([0], await NumbersAsync(b, max: 1));
            Assert.Equal([1], await NumbersAsync(b));
        });

    [Fact]
    public Task Search_across_many_segments_is_not_misled_by_those_of_a_higher_priority() =>
        Scenario.RunAsync(async cluster =>
        {
            (QueueRecipe a, QueueRecipe b) = (cluster.Start().Queues, cluster.Start().Queues);
            await EnqueueAsync(a, Message(2));
            await AdvanceTailAsync(cluster, segment: 3);
            await EnqueueAsync(a, Message(1, priority: 5), Message(3));

            Assert.Equal([1, 2, 3], await NumbersAsync(b));
        });

    [Fact]
    public Task Search_across_many_segments_lists_the_last_one_although_its_counts_show_no_ready_message() =>
        Scenario.RunAsync(async cluster =>
        {
            (QueueRecipe a, QueueRecipe b) = (cluster.Start().Queues, cluster.Start().Queues);
            await ConfigureAsync(a, new QueueSettings());
            await AdvanceTailAsync(cluster, segment: 3);
            await EnqueueAsync(a, Message(0), Message(1));
            MessageName leased = DeliveryId.Parse((await DequeueAsync(a)).LeaseId)!.Value.Message;

            // A delivery without its message is what the counts show if a message is enqueued and leased between two of the reads.
            await cluster.Observer.DeleteAsync((await TreeAsync(cluster)).Message(leased), -1);

            Assert.Equal([1], await NumbersAsync(b));
        });

    [Fact]
    public Task Released_message_that_blocks_its_group_is_delivered_although_its_segment_is_skipped() =>
        Scenario.RunAsync(async cluster =>
        {
            (QueueRecipe a, QueueRecipe b) = (cluster.Start().Queues, cluster.Start().Queues);
            await EnqueueAsync(b, Message(1, "group"));
            await AdvanceTailAsync(cluster, segment: 1);
            Assert.Empty(await b.NackAsync("q", await LeaseAsync(a), null, default, outcome: DeliveryEnd.Released));

            // The group has more messages of a higher priority than the cache holds, so its segment of priority 0 seems useless.
            await EnqueueAsync(b, [.. Enumerable.Repeat(Message(2, "group", priority: 5), 100)]);
            await EnqueueAsync(b, Message(2, "group", priority: 5), Message(0, priority: 3));
            Assert.Equal([0], await NumbersAsync(a, max: 1));

            // The index would find the message too, so suspend it with more events than it is worth.
            QueueTree tree = await TreeAsync(cluster);
            var events = new Transaction();
            for (int i = 0; i < 1_200; i++)
            {
                events.SetData(tree.Keys, default, -1);
            }

            Assert.True((await cluster.Observer.CommitAsync(events)).Committed);
            await cluster.PassAsync(TimeSpan.FromSeconds(1.5));

            Assert.Equal([1], await NumbersAsync(a));
        });

    /// <summary>Makes every priority continue in the given segment, which stands in for thousands of acknowledged messages.</summary>
    private static async Task AdvanceTailAsync(VirtualCluster cluster, long segment)
    {
        var tail = new TailRecord { Next = [.. Enumerable.Repeat(segment * SegmentName.Size, MessageName.Priorities)] };
        await cluster.Observer.SetDataAsync((await TreeAsync(cluster)).Tail, tail.ToBytes(), -1);
    }

    private static NewMessage Message(int number, string? group = null, int priority = 0) =>
        new(TestMessages.Bodies(number)[0]) { GroupId = group, Priority = priority };

    private static Task<IReadOnlyList<string>> EnqueueAsync(QueueRecipe queues, params NewMessage[] messages) =>
        queues.EnqueueAsync("q", messages, null, default).IdsAsync();

    private static async Task<LeasedMessage> DequeueAsync(QueueRecipe queues) =>
        Assert.Single(await queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, default));
}
