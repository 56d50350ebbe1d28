using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using Xunit;

namespace LockService.Recipes.Tests.Queues;

/// <summary>Counts the messages for each round trip to ZooKeeper, the requests and the used deliveries of queues under load.</summary>
[Trait("Category", "Integration")]
public sealed class QueueThroughputTests
{
    private static readonly TimeSpan s_roundTrip = TimeSpan.FromMilliseconds(45);

    [Theory]
    [InlineData(1, 64, 1, 0, 14, 0.6)]
    [InlineData(2, 64, 1, 0, 7.5, 1.7)]
    [InlineData(3, 64, 1, 0, 7.5, 2)]
    [InlineData(1, 64, 1, 500, 10, 1.1)]
    [InlineData(2, 64, 1, 500, 5, 2.5)]
    [InlineData(1, 8, 90, 0, 150, 0.05)]
    [InlineData(2, 8, 90, 0, 68, 0.1)]
    public Task Consumers_of_one_queue_get_many_messages_for_each_round_trip(
        int instances,
        int consumers,
        int max,
        int groups,
        double atLeast,
        double maxRequestsOfMessage
    ) =>
        Scenario.RunAsync(async cluster =>
        {
            var load = new QueueLoad(cluster, instances, s_roundTrip);
            await load.PrepareAsync(["q"], max == 1 ? 2_500 : 12_000, groups);
            int requestsBefore = load.ZooKeeperRequests;
            load.StartConsumers(consumers, max, _ => "q");

            double rate = await load.MeasureMessagesPerRoundTripAsync(warmUp: max == 1 ? 40 : 20, roundTrips: max == 1 ? 60 : 30);
            await load.StopAsync();

            Assert.Empty(load.Failures);
            Assert.InRange(rate, atLeast, consumers * max / 2.0);
            Assert.InRange((load.ZooKeeperRequests - requestsBefore) / (double)load.Messages, 0, maxRequestsOfMessage);
        });

    /// <summary>A message takes three operations to lease and three to acknowledge, and with a group one more for each.</summary>
    [Theory]
    [InlineData(2, 1, 0)]
    [InlineData(3, 1, 0)]
    [InlineData(4, 1, 0)]
    [InlineData(3, 4, 0)]
    [InlineData(3, 1, 16_000)]
    public Task Turn_in_a_segment_that_another_instance_began_writes_only_once(int instances, int priorities, int groups) =>
        Scenario.RunAsync(async cluster =>
        {
            var load = new QueueLoad(cluster, instances, s_roundTrip) { Priorities = priorities };
            await load.PrepareAsync(["q"], 16_000, groups);
            load.StartConsumers(16, 90, _ => "q");

            // With groups, each instance must first learn that their 256 shards exist.
            await cluster.PassAsync((groups == 0 ? 30 : 150) * s_roundTrip);
            (int operations, int messages) = (load.WriteOperations, load.Messages);

            await cluster.PassAsync(50 * s_roundTrip);
            await load.StopAsync();

            Assert.Empty(load.Failures);
            Assert.InRange(load.Messages - messages, 2_000, 15_000);
            Assert.InRange((load.WriteOperations - operations) / (double)(load.Messages - messages), 5, groups == 0 ? 7 : 9);
        });

    /// <summary>
    /// With <paramref name="usedSegments"/>, the queue is old, and a dequeue must first find the segments that still exist. A failure or a
    /// group makes the other instances read the queue from scratch.
    /// </summary>
    [Theory]
    [InlineData(1, 10, 0, 0, 0)]
    [InlineData(2, 10, 0, 0, 0)]
    [InlineData(3, 10, 0, 0, 0)]
    [InlineData(4, 10, 0, 0, 0)]
    [InlineData(5, 10, 0, 0, 0)]
    [InlineData(3, 3, 0, 0, 0)]
    [InlineData(3, 1, 0, 0, 0)]
    [InlineData(3, 10, 50, 0, 0)]
    [InlineData(3, 10, 50.95, 0.1, 0)]
    [InlineData(2, 10, 50, 0.1, 0)]
    [InlineData(3, 10, 0, 0.1, 0)]
    [InlineData(3, 10, 50, 0.1, 0)]
    [InlineData(3, 10, 0, 0, 100)]
    [InlineData(3, 10, 50, 0.1, 100)]
    public Task Waiting_consumers_keep_up_with_messages_of_many_priorities(
        int instances,
        int priorities,
        double usedSegments,
        double failureRate,
        int groups
    ) =>
        Scenario.RunAsync(async cluster =>
        {
            const int PerSecond = 27;
            var load = new QueueLoad(cluster, instances, TimeSpan.FromMilliseconds(40))
            {
                Wait = TimeSpan.FromSeconds(5),
                Priorities = priorities,
                FailureRate = failureRate,
            };
            await load.PrepareAsync(["q"], messagesEach: 0);
            await QueueSteps.SkipSegmentsAsync(cluster, priorities, usedSegments);
            load.StartPacedProducer(PerSecond, "q", groups);
            load.StartConsumers(16, 1, _ => "q");

            await cluster.PassAsync(TimeSpan.FromSeconds(40));
            (int sent, int done) = (load.Sent, load.Messages);
            await load.StopAsync();

            // No more than the messages of the last second are unfinished.
            Assert.InRange(done, sent - PerSecond, sent);
            Assert.Empty(load.Failures);
        });

    [Theory]
    [InlineData(120, 1)]
    [InlineData(120, 10)]
    [InlineData(300, 1)]
    public Task Small_dequeue_from_an_idle_queue_does_not_wait_behind_the_batches_of_its_client(int busyQueues, int messages) =>
        Scenario.RunAsync(async cluster =>
        {
            var load = new QueueLoad(cluster, instanceCount: 1, TimeSpan.FromMilliseconds(100));
            string[] names = [.. Enumerable.Range(0, busyQueues).Select(number => $"q{number}")];
            await load.PrepareAsync(names, 36_000 / busyQueues);
            QueueRecipe queues = load.Instances[0].Queues;
            await queues.EnqueueAsync("idle", TestMessages.Bodies(new int[messages]), default);
            await cluster.PassAsync(TimeSpan.FromSeconds(5));
            load.StartConsumers(busyQueues, 90, number => names[number]);
            await cluster.PassAsync(TimeSpan.FromSeconds(3));
            TimeSpan start = cluster.Now;

            IReadOnlyList<LeasedMessage> leased = await queues.DequeueAsync("idle", 90, TimeSpan.Zero, TimeSpan.FromMinutes(1), default);

            Assert.Equal(messages, leased.Count);
            Assert.InRange(cluster.Now - start, TimeSpan.Zero, TimeSpan.FromSeconds(2));
            await load.StopAsync();
        });

    [Theory]
    [InlineData(1, 330)]
    [InlineData(2, 130)]
    public Task Eight_producers_of_100_enqueue_many_messages_for_each_round_trip(int instances, double atLeast) =>
        Scenario.RunAsync(async cluster =>
        {
            var load = new QueueLoad(cluster, instances, s_roundTrip);
            await load.PrepareAsync(["q"], messagesEach: 0);
            load.StartProducers(8, 100, "q");

            double rate = await load.MeasureMessagesPerRoundTripAsync(warmUp: 20, roundTrips: 30);
            await load.StopAsync();

            Assert.Empty(load.Failures);
            Assert.InRange(rate, atLeast, 800);
        });

    /// <summary>With one delivery allowed, a message that is leased to a failed dequeue stays leased, and then becomes a dead letter.</summary>
    [Theory]
    [InlineData(1, 5, 5, 3_000, 2, 120)]
    [InlineData(1, 400, 400, 90, 2, 120)]
    [InlineData(2, 100, 50, 720, 2, 120)]
    [InlineData(1, 40, 40, 30, 100_000, 10)]
    public Task Overload_keeps_the_rate_and_uses_up_no_delivery(
        int instances,
        int consumers,
        int queues,
        int each,
        int bytes,
        int atLeast
    ) =>
        Scenario.RunAsync(async cluster =>
        {
            var load = new QueueLoad(cluster, instances, s_roundTrip);
            string[] names = [.. Enumerable.Range(0, queues).Select(number => $"q{number}")];
            await load.PrepareAsync(names, each, settings: new QueueSettings { MaxDeliveries = 1 }, bodyBytes: bytes);
            load.StartConsumers(consumers, 90, number => names[number / instances]);

            double rate = await load.MeasureMessagesPerRoundTripAsync(warmUp: 20, roundTrips: consumers == 5 ? 30 : 70);
            await load.StopAsync();

            Assert.InRange(rate, atLeast, double.MaxValue);
            Assert.All(load.Failures, failure => Assert.IsType<OverloadedException>(failure));
            QueueState?[] states = await Task.WhenAll(names.Select(name => load.Instances[0].Queues.GetAsync(name, default)));
            Assert.Equal((0L, 0L), (states.Sum(state => state!.Leased), states.Sum(state => state!.DeadLettered)));
            Assert.Equal(queues * each, load.Messages + states.Sum(state => state!.Ready));
        });

    /// <summary>The near instance leases all ready messages with each write, and its acks then unblock the next ones.</summary>
    /// <remarks>At 100 ms, loading a queue for the first time, two conflicts and the first turn take longer than a dequeue's deadline.</remarks>
    [Theory]
    [InlineData(6, 60, 0)]
    [InlineData(12, 50, 0)]
    [InlineData(12, 100, 5)]
    public Task Instance_that_keeps_up_with_few_groups_does_not_starve_a_distant_instance(
        int groups,
        int distantRoundTripMs,
        int warmUpSeconds
    ) =>
        Scenario.RunAsync(async cluster =>
        {
            var load = new QueueLoad(cluster, instanceCount: 2, TimeSpan.FromMilliseconds(10));
            await load.PrepareAsync(["q"], 3_000, groups);
            load.SetRoundTrip(instance: 1, TimeSpan.FromMilliseconds(distantRoundTripMs));
            load.StartConsumers(16, 3, _ => "q");
            await cluster.PassAsync(TimeSpan.FromSeconds(warmUpSeconds));
            load.Failures.Clear();

            await cluster.PassAsync(TimeSpan.FromSeconds(4));
            await load.StopAsync();

            Assert.Empty(load.Failures);
            Assert.InRange(load.Messages, 100, 2_999);
        });

    [Fact]
    public Task Instance_that_keeps_up_with_its_producers_does_not_starve_a_distant_instance() =>
        Scenario.RunAsync(async cluster =>
        {
            var load = new QueueLoad(cluster, instanceCount: 2, TimeSpan.FromMilliseconds(10));
            await load.PrepareAsync(["q"], messagesEach: 0);
            load.SetRoundTrip(instance: 1, TimeSpan.FromMilliseconds(60));
            load.StartProducers(count: 1, messages: 2, "q");
            load.StartConsumers(16, 3, _ => "q");

            await cluster.PassAsync(TimeSpan.FromSeconds(4));
            await load.StopAsync();

            Assert.Empty(load.Failures);
        });

    [Fact]
    public Task Retries_at_another_instance_get_their_original_messages_from_behind_400_consumers() =>
        Scenario.RunAsync(async cluster =>
        {
            var load = new QueueLoad(cluster, instanceCount: 2, s_roundTrip);
            await load.PrepareAsync(["q"], 20_000);
            IReadOnlyList<LeasedMessage>[] originals = await DequeueAllAsync(load.Instances[0]);
            load.StartConsumers(400, 90, _ => "q");
            await cluster.PassAsync(5 * s_roundTrip);
            TimeSpan start = cluster.Now;

            IReadOnlyList<LeasedMessage>[] retries = await DequeueAllAsync(load.Instances[1]);

            Assert.Equal(originals.Select(one => Assert.Single(one).LeaseId), retries.Select(one => Assert.Single(one).LeaseId));
            Assert.InRange((cluster.Now - start) / s_roundTrip, 1, 40);
            await load.StopAsync();

            static Task<IReadOnlyList<LeasedMessage>[]> DequeueAllAsync(CoordinationInstance instance) =>
                Task.WhenAll(
                    Enumerable
                        .Range(0, 200)
                        .Select(number =>
                            instance.Queues.DequeueAsync(
                                "q",
                                1,
                                TimeSpan.Zero,
                                TimeSpan.FromMinutes(1),
                                TestKeys.Request($"r{number}"),
                                default
                            )
                        )
                );
        });
}
