using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Administration;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using Xunit;
using static LockService.Recipes.Tests.Queues.QueueSteps;
using static LockService.Recipes.Tests.Queues.TimedMessages;

namespace LockService.Recipes.Tests.Queues.Administration;

/// <summary>Tests that consumers get no messages of a group that <see cref="BulkMessageEditor"/> is purging.</summary>
public sealed class PurgeOrderTests
{
    private static readonly TimeSpan s_hour = TimeSpan.FromHours(1);

    [Theory]
    [InlineData(DeliveryEnd.Rejected, 0)]
    [InlineData(DeliveryEnd.Rejected, 9)]
    [InlineData(DeliveryEnd.Failed, 0)]
    public Task Waiting_consumers_get_no_message_of_a_blocked_group_that_spans_segments_and_priorities(DeliveryEnd end, int priority) =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe purging = cluster.StartDistant(1, latencyMs: 20)[0].Queues;
            QueueRecipe other = cluster.Start().Queues;
            await PutAsync(other, InGroup(0) with { Priority = priority });
            Assert.Empty(await other.NackAsync("q", await LeaseAsync(other), s_hour, default, outcome: end));
            for (int segment = 0; segment < 3; segment++)
            {
                await PutAsync(other, [.. Enumerable.Range(1, 100).Select(InGroup)]);
                await PutAsync(other, [.. Enumerable.Range(1, 100).Select(number => InGroup(number) with { Priority = number % 10 })]);
                await SkipToNextSegmentAsync(cluster);
            }

            Task<IReadOnlyList<LeasedMessage>[]> waiting = Task.WhenAll(WaitAsync(other), WaitAsync(purging));
            long? purged = await purging.Messages.PurgeAsync("q", null, null, default);

            Assert.Empty((await waiting).SelectMany(messages => messages));
            Assert.Equal(601, purged);
        });

    [Fact]
    public Task Message_whose_delay_ends_at_any_moment_of_a_purge_is_deleted_before_its_dead_letter() =>
        Scenario.RunAsync(cluster => RaceAsync(cluster, roundTrips: 14, async (slow, fast, pause) =>
            {
                IReadOnlyList<string> ids = await PutAsync(fast.Queues, InGroup(0), InGroup(1) with { Delay = s_hour }, InGroup(2));
                Assert.Empty(await fast.Queues.NackAsync("q", await LeaseAsync(fast.Queues), null, default, outcome: DeliveryEnd.Rejected));

                Task<long?> purge = slow.Queues.Messages.PurgeAsync("q", null, null, default);
                await cluster.PassAsync(pause);
                await fast.Queues.Messages.ChangeAsync("q", ids[1], TimeSpan.Zero, null, null, default);

                Assert.Equal(3, await purge);
                Assert.Empty(await NumbersAsync(fast.Queues));
            }));

    [Fact]
    public Task Consumer_that_continues_during_a_purge_gets_no_message_whose_predecessor_was_deleted() =>
        Scenario.RunAsync(cluster => RaceAsync(cluster, roundTrips: 12, async (slow, fast, pause) =>
            {
                foreach (int[] numbers in Enumerable.Range(0, 300).Chunk(100))
                {
                    await PutAsync(fast.Queues, [.. numbers.Select(InGroup)]);
                }

                string[] first = await LeaseAsync(fast.Queues);
                Task<long?> purge = slow.Queues.Messages.PurgeAsync("q", null, null, default);
                await cluster.PassAsync(pause);
                Assert.Empty(await fast.Queues.AckAsync("q", first, default));
                List<int> next = await NumbersAsync(fast.Queues);

                Assert.All(next, number => Assert.Equal(1, number));
                Assert.Equal(299 - next.Count, await purge);
            }));

    [Theory]
    [InlineData(null, 301, 0)]
    [InlineData(MessageState.Ready, 299, 0)]
    [InlineData(MessageState.Delayed, 1, 0)]
    [InlineData(MessageState.Dead, 1, 1)]
    public Task Purge_of_a_group_keeps_all_other_messages(MessageState? state, int purged, int continuing) =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await PutAsync(queues, InGroup(0), Message(0) with { GroupId = "other" }, InGroup(0) with { Delay = s_hour });
            Assert.Empty(await queues.NackAsync("q", await LeaseAsync(queues, count: 2), null, default, outcome: DeliveryEnd.Rejected));
            foreach (int[] numbers in Enumerable.Range(1, 299).Chunk(100))
            {
                await PutAsync(queues, [.. numbers.Select(InGroup)]);
                await PutAsync(queues, Message(0) with { GroupId = "other" }, Message(0));
                await SkipToNextSegmentAsync(cluster);
            }

            Assert.Equal(new GroupPurgeResult(purged, Leased: 0), await queues.Messages.PurgeGroupAsync("q", "g", state, null, default));

            QueueState left = (await queues.GetAsync("q", default))!;
            Assert.Equal(308 - purged, left.Ready + left.Delayed + left.DeadLettered);
            Assert.Equal(3 + continuing, (await NumbersAsync(queues)).Count);
        });

    [Fact]
    public Task Other_groups_are_delivered_without_a_stall_while_a_long_blocked_group_is_purged() => DeliverDuringPurgeAsync(16_384);

    [Fact]
    [Trait("Category", "Long")]
    public Task Other_groups_are_delivered_without_a_stall_while_a_group_of_99000_messages_is_purged() => DeliverDuringPurgeAsync(99_000);

    private static Task DeliverDuringPurgeAsync(int count) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            QueueRecipe queues = instance.Queues;
            foreach (int[] numbers in Enumerable.Range(0, count).Chunk(100))
            {
                await PutAsync(queues, [.. numbers.Select(InGroup)]);
            }

            Assert.Empty(await queues.NackAsync("q", await LeaseAsync(queues), null, default, outcome: DeliveryEnd.Rejected));
            await DeliverAsync();
            network.Latency = TimeSpan.FromMilliseconds(20);

            Task<GroupPurgeResult?> purge = queues.Messages.PurgeGroupAsync("q", "g", null, null, default);
            List<double> roundTrips = [];
            while (!purge.IsCompleted)
            {
                roundTrips.Add(await DeliverAsync() / (2 * network.Latency));
            }

            Assert.Equal(new GroupPurgeResult(count, Leased: 0), await purge);
            Assert.InRange(roundTrips.Max(), 1, 20);

            async Task<TimeSpan> DeliverAsync()
            {
                await PutAsync(queues, Message(1) with { GroupId = "other" });
                TimeSpan began = cluster.Now;
                string[] lease = await LeaseAsync(queues);
                TimeSpan taken = cluster.Now - began;
                Assert.Empty(await queues.AckAsync("q", lease, default));
                return taken;
            }
        });

    private static NewMessage InGroup(int number) => Message(number) with { GroupId = "g" };

    private static Task<IReadOnlyList<LeasedMessage>> WaitAsync(QueueRecipe queues) =>
        queues.DequeueAsync("q", 1, TimeSpan.FromSeconds(20), s_hour, default);
}
