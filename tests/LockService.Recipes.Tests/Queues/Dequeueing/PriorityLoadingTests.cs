using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Dequeueing;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using Xunit;
using static LockService.Recipes.Tests.Queues.QueueSteps;
using static LockService.Recipes.Tests.Queues.TimedMessages;

namespace LockService.Recipes.Tests.Queues.Dequeueing;

/// <summary>Tests that <see cref="ReadyWindow"/> and <see cref="ReadySearch"/> read the priorities of a queue together.</summary>
public sealed class PriorityLoadingTests
{
    /// <summary>
    /// With <paramref name="usedSegments"/>, the queue is old, and the dequeue must first find the segments that still exist. A queue that
    /// is too young for that step has its backlogs counted in a round trip of their own (<paramref name="counts"/>).
    /// </summary>
    [Theory]
    [InlineData(0, false, 0)]
    [InlineData(50, false, 0)]
    [InlineData(0, true, 0)]
    [InlineData(1.5, false, 1)]
    public Task Ten_priorities_take_as_many_round_trips_as_one(double usedSegments, bool areRetries, int counts) =>
        Scenario.RunAsync(async cluster =>
        {
            Assert.Equal(await CountAsync(priorities: 1) + counts, await CountAsync(priorities: 10));

            async Task<int> CountAsync(int priorities)
            {
                VirtualNetwork network = cluster.NewNetwork();
                await using CoordinationInstance other = cluster.StartWithoutSweeps();
                await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
                await ConfigureAsync(instance.Queues, new QueueSettings());
                await SkipSegmentsAsync(cluster, priorities, usedSegments);
                await PutAsync(
                    other.Queues,
                    [.. Enumerable.Range(0, 10).Select(i => Message(i) with { Priority = (9 - i) * priorities / 10 })]
                );
                if (areRetries)
                {
                    Assert.Empty(await other.Queues.NackAsync("q", await LeaseAsync(other.Queues, 10), TimeSpan.Zero, default));
                }

                List<int> numbers = [];
                int roundTrips = await cluster.CountRoundTripsAsync(network, async () => numbers = await NumbersAsync(instance.Queues));

                Assert.Equal(Enumerable.Range(0, 10), numbers);
                await other.Queues.RemoveAsync("q", StateCondition.None, null, default);
                return roundTrips;
            }
        });

    /// <summary>The distant instance conflicts and reloads, while the other enqueues between any two of its requests.</summary>
    [Fact]
    public Task Message_that_arrives_during_a_reload_is_not_overtaken_by_a_later_one() =>
        Scenario.RunAsync(cluster => RaceAsync(cluster, roundTrips: 4, async (slow, fast, pause) =>
            {
                await PutAsync(slow.Queues, Message(0) with { Priority = 5 }, Message(1) with { Priority = 5 }, Message(2));
                Assert.Equal([0], await NumbersAsync(slow.Queues, max: 1));
                Assert.Equal([1], await NumbersAsync(fast.Queues, max: 1));

                Task<List<int>> first = NumbersAsync(slow.Queues, max: 1);
                await cluster.PassAsync(pause);
                await PutAsync(fast.Queues, Message(3) with { Priority = 5 }, Message(4));
                List<int> numbers = await first;
                await PutAsync(fast.Queues, Message(5) with { Priority = 5 }, Message(6));
                numbers.AddRange(await NumbersAsync(slow.Queues));

                Assert.Equal([3, 5], numbers.Where(number => number % 2 == 1));
                Assert.Equal([2, 4, 6], numbers.Where(number => number % 2 == 0));
            }));

    [Fact]
    [Trait("Category", "Integration")]
    public Task Listings_of_ten_full_segments_keep_to_the_limit_on_a_reply() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe producer = cluster.Start().Queues;
            await ConfigureAsync(producer, new QueueSettings { MaxLength = 100_000 });
            foreach (int[] chunk in Enumerable.Range(0, 10_000).Chunk(100))
            {
                await PutAsync(producer, [.. chunk.Select(i => Message(i) with { Priority = i % 10, GroupId = $"g{i % 10}" })]);
            }

            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance small = cluster.StartWithoutSweeps(
                options => options with { ZooKeeperMegabytes = 16 },
                network
            );

            Assert.Equal([9], await NumbersAsync(small.Queues, max: 1));

            Assert.InRange(network.LargestReply, 1, 256 * 1024);
        });

    /// <summary>
    /// With <paramref name="usedSegments"/>, the priorities above the backlogs have had messages too, so the tail alone does not show where
    /// the backlogs begin.
    /// </summary>
    [Theory]
    [Trait("Category", "Integration")]
    [InlineData(9, 0, false)]
    [InlineData(7, 1, false)]
    [InlineData(7, 50, false)]
    [InlineData(9, 0, true)]
    public Task First_dequeue_does_not_list_the_priorities_below_a_backlog(int highest, int usedSegments, bool areRetries) =>
        Scenario.RunAsync(async cluster =>
        {
            const int MessagesEach = 600;
            long ofOne = await CountBytesAsync(lowest: highest);

            Assert.InRange(await CountBytesAsync(lowest: 0), ofOne, 3 * ofOne / 2);

            async Task<long> CountBytesAsync(int lowest)
            {
                await using CoordinationInstance other = cluster.StartWithoutSweeps();
                await ConfigureAsync(other.Queues, new QueueSettings());
                await SkipSegmentsAsync(cluster, priorities: 10, usedSegments);
                int count = (highest - lowest + 1) * MessagesEach;
                foreach (int[] chunk in Enumerable.Range(0, count).Chunk(100))
                {
                    await PutAsync(other.Queues, [.. chunk.Select(i => Message(i) with { Priority = highest - (i / MessagesEach) })]);
                }

                List<string[]> leases = [];
                while (areRetries && leases.Count < count / 50)
                {
                    leases.Add(await LeaseAsync(other.Queues, 50));
                }

                foreach (string[] ids in leases)
                {
                    Assert.Empty(await other.Queues.NackAsync("q", ids, TimeSpan.Zero, default));
                }

                VirtualNetwork network = cluster.NewNetwork();
                await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
                await ConfigureAsync(instance.Queues, new QueueSettings());
                long before = network.BytesReceived;
                Assert.Equal([0], await NumbersAsync(instance.Queues, max: 1));
                long bytes = network.BytesReceived - before;
                await other.Queues.RemoveAsync("q", StateCondition.None, null, default);
                return bytes;
            }
        });

    [Fact]
    [Trait("Category", "Integration")]
    public Task Turns_at_a_backlog_do_not_list_the_priorities_that_they_do_not_reach() =>
        Scenario.RunAsync(async cluster =>
            Assert.InRange(await CountBytesPerMessageAsync(cluster, priorities: 10, consumers: 16, failureRate: 0), 1, 5_000)
        );

    /// <summary>A failure makes the other instance read the queue from scratch, and its next dequeue may find only a retry.</summary>
    [Fact]
    [Trait("Category", "Integration")]
    public Task Turns_with_retries_read_no_more_of_ten_backlogs_than_of_one() =>
        Scenario.RunAsync(async cluster =>
        {
            long ofOne = await CountBytesPerMessageAsync(cluster, priorities: 1, consumers: 2, failureRate: 0.3);
            long ofTen = await CountBytesPerMessageAsync(cluster, priorities: 10, consumers: 2, failureRate: 0.3);

            Assert.InRange(ofTen, 1, 3 * ofOne / 2);
        });

    private static async Task<long> CountBytesPerMessageAsync(VirtualCluster cluster, int priorities, int consumers, double failureRate)
    {
        string queue = $"q{priorities}";
        var load = new QueueLoad(cluster, instanceCount: 2, TimeSpan.FromMilliseconds(40))
        {
            Priorities = priorities,
            FailureRate = failureRate,
        };
        await load.PrepareAsync([queue], 1_000 * priorities);
        load.StartConsumers(consumers, 1, _ => queue);
        await cluster.PassAsync(TimeSpan.FromSeconds(2));
        (long bytes, int messages) = (load.BytesReceived, load.Messages);

        await cluster.PassAsync(TimeSpan.FromSeconds(failureRate == 0 ? 4 : 20));
        await load.StopAsync();
        return (load.BytesReceived - bytes) / (load.Messages - messages);
    }
}
