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
