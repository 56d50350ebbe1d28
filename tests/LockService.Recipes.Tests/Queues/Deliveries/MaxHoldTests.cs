using System.Text;
using System.Text.Json.Nodes;
using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Deliveries;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation.Clients;
using LockService.Simulation.Scenarios;
using Xunit;
using static LockService.Recipes.Tests.Queues.QueueSteps;
using static LockService.Recipes.Tests.Queues.TimedMessages;

namespace LockService.Recipes.Tests.Queues.Deliveries;

/// <summary>Tests how <see cref="DeliveryOperations"/> applies <see cref="QueueSettings.MaxHold"/>.</summary>
public sealed class MaxHoldTests
{
    private const string RanOutOfTime = "Ran out of time: not acknowledged within the queue's maxHoldMs of 10000.";

    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(10);
    private static readonly QueueSettings s_limited = QueueSettings.OfNewQueue with { MaxHold = s_limit, MaxDeliveries = 2 };

    [Theory]
    [InlineData(0)]
    [InlineData(3_600)]
    [InlineData(-3_600)]
    public Task Hung_delivery_expires_a_full_lease_after_its_last_extension_and_ends_as_a_dead_letter(int clockJumpSeconds) =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe[] instances = [.. cluster.StartDistant(3, latencyMs: 5).Select(instance => instance.Queues)];
            await ConfigureAsync(instances[0], s_limited);
            string id = (await PutAsync(instances[0], Message(1) with { GroupId = "g" }, Message(2) with { GroupId = "g" }))[0];
            string[] first = await LeaseAsync(instances[1], lease: s_lease);
            cluster.SetZooKeeperClockError(TimeSpan.FromSeconds(clockJumpSeconds));

            Assert.InRange(await ExtendUntilLostAsync(cluster, first, instances), s_limit, s_limit + s_late);
            TimeSpan lostAt = cluster.Now;
            LeasedMessage second = Assert.Single(await instances[2].DequeueAsync("q", 2, 2 * s_lease, s_lease, default));

            Assert.InRange(cluster.Now - lostAt, s_lease - s_late, s_lease + s_late);
            Assert.Equal((id, 2), (second.MessageId, second.DeliveryCount));
            Assert.InRange(await ExtendUntilLostAsync(cluster, [second.LeaseId], instances), s_limit, s_limit + s_late);
            Assert.Empty(await instances[0].DequeueAsync("q", 2, 2 * s_lease, s_lease, default));
            ListedMessage dead = (await instances[0].Messages.FindAsync("q", id, default))!;
            Assert.Equal(MessageState.Dead, dead.State);
            Assert.All(dead.Deliveries, delivery => Assert.Equal((DeliveryEnd.Expired, RanOutOfTime), (delivery.Ended, delivery.Reason)));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Limit_that_is_set_at_another_instance_applies_to_a_running_delivery_and_keeps_the_pause(bool isPaused) =>
        Scenario.RunAsync(async cluster =>
        {
            (QueueRecipe consumer, QueueRecipe admin) = (cluster.Start().Queues, cluster.Start().Queues);
            await PutAsync(consumer, Message(1), Message(2));
            string[] lease = await LeaseAsync(consumer);
            await consumer.PauseAsync("q", isPaused, null, default);
            await cluster.PassAsync(6 * s_limit);

            await ConfigureAsync(admin, s_limited);

            Assert.InRange(await ExtendUntilLostAsync(cluster, lease, consumer), s_limit, s_limit + (3 * s_late));
            Assert.Equal(isPaused ? [] : [2], await NumbersAsync(consumer));
        });

    [Theory]
    [InlineData(0)]
    [InlineData(60)]
    public Task Limit_that_was_removed_or_raised_at_another_instance_costs_no_lease(int seconds) =>
        Scenario.RunAsync(async cluster =>
        {
            (QueueRecipe consumer, QueueRecipe admin) = (cluster.Start().Queues, cluster.Start().Queues);
            await ConfigureAsync(consumer, s_limited);
            await PutAsync(consumer, Message(1));
            string[] lease = await LeaseAsync(consumer);
            await cluster.PassAsync(2 * s_limit);

            await ConfigureAsync(admin, s_limited with { MaxHold = TimeSpan.FromSeconds(seconds) });

            Assert.Empty((await consumer.ExtendAsync("q", lease, null, default)).Lost);
        });

    [Fact]
    public Task Hold_continues_after_a_restart_of_the_only_instance() =>
        Scenario.RunAsync(async cluster =>
        {
            string[] lease;
            await using (CoordinationInstance stopped = cluster.Start())
            {
                await ConfigureAsync(stopped.Queues, s_limited);
                await PutAsync(stopped.Queues, Message(1));
                lease = await LeaseAsync(stopped.Queues);
                await cluster.PassAsync(s_limit / 2);
            }

            TimeSpan rest = await ExtendUntilLostAsync(cluster, lease, cluster.Start().Queues);

            Assert.InRange(rest, (s_limit / 2) - s_second, (s_limit / 2) + (2 * s_late));
        });

    [Fact]
    public Task Delivery_that_an_older_instance_began_counts_from_its_first_extension_and_not_from_an_earlier_delivery() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await ConfigureAsync(queues, s_limited);
            await PutAsync(queues, Message(1));
            string[] lease = await LeaseAsync(queues);
            await cluster.PassAsync(6 * s_limit);
            string path = (await TreeAsync(cluster)).Delivery(DeliveryId.Parse(lease[0])!.Value.Message);
            JsonNode record = JsonNode.Parse((await cluster.Observer.GetDataAsync(path))!.Data.Span)!;
            record["deliveries"]!.AsArray().Add(JsonNode.Parse("""{"atMs":1}"""));
            await cluster.Observer.SetDataAsync(path, Encoding.UTF8.GetBytes(record.ToJsonString()), -1);

            Assert.InRange(await ExtendUntilLostAsync(cluster, lease, queues), s_limit, s_limit + (2 * s_late));
        });

    [Fact]
    public Task Overdue_lease_is_not_extended_but_can_be_replayed_and_settled_and_does_not_affect_younger_ones() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await ConfigureAsync(queues, s_limited);
            IReadOnlyList<string> ids = await PutAsync(queues, Message(1), Message(2), Message(3));
            string[] old = [.. (await DequeueAsync()).Select(message => message.LeaseId)];
            await cluster.PassAsync(s_limit + s_second);
            string[] young = await LeaseAsync(queues);

            ExtendResult extended = await queues.ExtendAsync("q", [.. old, .. young, "unknown"], null, default);
            Assert.Equal([.. old, "unknown"], extended.Lost);
            Assert.Equal(old, extended.OutOfTime);
            Assert.Equal(old, (await DequeueAsync()).Select(message => message.LeaseId));
            Assert.Empty(await queues.AckAsync("q", [old[0]], default));
            Assert.Empty(await queues.NackAsync("q", [old[1], .. young], null, default, "Cancelled."));
            Assert.Equal($"{RanOutOfTime} Cancelled.", (await queues.Messages.FindAsync("q", ids[1], default))!.Deliveries[0].Reason);
            Assert.Equal("Cancelled.", (await queues.Messages.FindAsync("q", ids[2], default))!.Deliveries[0].Reason);

            Task<IReadOnlyList<LeasedMessage>> DequeueAsync() =>
                queues.DequeueAsync("q", 2, TimeSpan.Zero, 10 * s_limit, Caller.Key("dequeue", "key"), default);
        });

    [Theory]
    [InlineData(9, MessageState.Ready, DeliveryEnd.Released, null)]
    [InlineData(11, MessageState.Dead, DeliveryEnd.Failed, RanOutOfTime)]
    public Task Release_counts_as_a_failure_only_after_the_limit(int seconds, MessageState state, DeliveryEnd ended, string? reason) =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await ConfigureAsync(queues, s_limited with { MaxDeliveries = 1 });
            string id = (await PutAsync(queues, Message(1)))[0];
            string[] lease = await LeaseAsync(queues);
            await cluster.PassAsync(seconds * s_second);

            Assert.Empty(await queues.NackAsync("q", lease, null, default, outcome: DeliveryEnd.Released));

            ListedMessage message = (await queues.Messages.FindAsync("q", id, default))!;
            Assert.Equal((state, ended, reason), (message.State, message.Deliveries[0].Ended, message.Deliveries[0].Reason));
        });

    [Fact]
    public Task Extension_under_a_limit_takes_one_round_trip() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = StartWithClock(cluster, network);
            await ConfigureAsync(instance.Queues, s_limited);
            await PutAsync(instance.Queues, Message(1));
            string[] lease = await LeaseAsync(instance.Queues);

            Assert.Equal(1, await cluster.CountRoundTripsAsync(network, () => instance.Queues.ExtendAsync("q", lease, null, default)));
        });

    /// <summary>Extends a lease every second, at one instance after another.</summary>
    /// <returns>The time until an extension reported it as lost.</returns>
    private static async Task<TimeSpan> ExtendUntilLostAsync(VirtualCluster cluster, string[] lease, params QueueRecipe[] instances)
    {
        TimeSpan began = cluster.Now;
        for (int i = 0; i < 60; i++)
        {
            await cluster.PassAsync(s_second);
            if ((await instances[i % instances.Length].ExtendAsync("q", lease, null, default)).Lost is [_])
            {
                break;
            }
        }

        return cluster.Now - began;
    }
}
