using System.Text;
using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Cleanup;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Instances;
using LockService.Testing;
using Xunit;
using static LockService.Recipes.Testing.TestMessages;
using static LockService.Recipes.Tests.Queues.QueueSteps;
using static LockService.Recipes.Tests.Queues.TimedMessages;

namespace LockService.Recipes.Tests.Queues.Cleanup;

/// <summary>
/// Tests that <see cref="DeliverySweep"/> takes over the leases and delays of a stopped instance, with the time that they have left.
/// </summary>
public sealed class DeliverySweepTests
{
    private static readonly TimeSpan s_shortLease = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_hour = TimeSpan.FromHours(1);

    [Fact]
    public Task Sweep_expires_the_message_leases_of_a_dead_instance() =>
        Scenario.RunAsync(async cluster =>
        {
            await using (CoordinationInstance dead = cluster.StartWithoutSweeps())
            {
                await dead.Queues.EnqueueAsync("q", Bodies(1), CancellationToken.None);
                await dead.Queues.DequeueAsync("q", 1, TimeSpan.Zero, s_shortLease, CancellationToken.None);
            }

            await using CoordinationInstance other = cluster.StartWithoutSweeps();
            var queue = new QueueNodes(cluster.Observer, "q");

            await other.Get<DeliverySweep>().SweepAsync(CancellationToken.None);
            TimeSpan found = cluster.Now;

            string delivery = Assert.Single(await queue.PathsAsync(QueueFolder.Deliveries));
            await Eventually.TrueAsync("the lease has expired", async () => await queue.CountAsync(QueueFolder.Retrying) == 1);
            cluster.AssertTook(found, s_shortLease);
            await Eventually.TrueAsync("the message is back", async () => await queue.CountAsync(QueueFolder.Retryable) == 1);
            Assert.Contains(
                "Returned",
                Encoding.UTF8.GetString((await cluster.Observer.GetDataAsync(delivery))!.Data.Span),
                StringComparison.Ordinal
            );
        });

    [Theory]
    [InlineData("lease")]
    [InlineData("delay")]
    public Task Timer_of_50s_ends_on_time_although_the_instance_restarts_every_20s(string timer) =>
        Scenario.RunAsync(async cluster =>
        {
            TimeSpan time = TimeSpan.FromSeconds(50);
            CoordinationInstance instance = cluster.Start();
            await instance.Queues.EnqueueAsync(
                "q",
                [Message(1) with { Delay = timer == "delay" ? time : TimeSpan.Zero }],
                null,
                CancellationToken.None
            );
            TimeSpan begin = cluster.Now;
            await instance.Queues.DequeueAsync("q", 1, TimeSpan.Zero, time, CancellationToken.None);
            for (int restart = 0; restart < 2; restart++)
            {
                await cluster.PassAsync(TimeSpan.FromSeconds(20));
                await instance.DisposeAsync();
                instance = cluster.Start();
            }

            Assert.Single(await instance.Queues.DequeueAsync("q", 1, TimeSpan.FromSeconds(20), s_lease, CancellationToken.None));
            Assert.InRange(cluster.Now - begin, time, time + TimeSpan.FromSeconds(5));
        });

    [Fact]
    public Task Saved_time_of_a_delivery_does_not_apply_to_the_next_delivery() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            await instance.Queues.EnqueueAsync("q", TestMessages.Bodies(0), default);
            string lease = (await instance.Queues.DequeueAsync("q", 1, TimeSpan.Zero, 50 * s_second, default))[0].LeaseId;
            await cluster.PassAsync(40 * s_second);
            await instance.DisposeAsync();
            await using (CoordinationInstance other = cluster.StartWithoutSweeps())
            {
                await other.Queues.NackAsync("q", [lease], TimeSpan.Zero, default);
                Assert.Single(await other.Queues.DequeueAsync("q", 1, TimeSpan.Zero, 50 * s_second, default));
            }

            Assert.Empty(await cluster.Start().Queues.DequeueAsync("q", 1, 48 * s_second, s_hour, default));
        });

    /// <summary>A sweep re-reads the tracked delays of only 20 segments. In the others it must still find untracked delays.</summary>
    [Fact]
    public Task First_sweep_takes_over_a_delay_beyond_the_first_20_segments() =>
        Scenario.RunAsync(async cluster =>
        {
            await using (CoordinationInstance dead = cluster.StartWithoutSweeps())
            {
                dead.Get<SharedClock>().Start(() => true);
                await dead.Queues.EnqueueAsync("q", [Message(1) with { Delay = 10 * s_second }], null, default);
            }

            // Empty segments of the highest priority stand in for 20,000 delivered messages.
            var queue = new QueueNodes(cluster.Observer, "q");
            QueueTree tree = (await queue.TreeAsync())!.Value;
            for (int i = 0; i < 20; i++)
            {
                await cluster.Observer.CreateAsync(tree.Segment(QueueFolder.Deliveries, new SegmentName(Priority: 9, i)));
            }

            await using CoordinationInstance other = cluster.StartWithoutSweeps();
            other.Get<SharedClock>().Start(() => true);

            await other.Get<DeliverySweep>().SweepAsync(default);

            await cluster.PassAsync(9 * s_second);
            Assert.Equal(0, await queue.CountAsync(QueueFolder.Returned));
            await cluster.PassAsync(s_second + s_late);
            Assert.Equal(1, await queue.CountAsync(QueueFolder.Returned));
        });

    [Fact]
    public Task Sweep_does_not_revive_a_dead_letter_that_it_has_listed_as_leased() =>
        Scenario.RunAsync(cluster => RaceAsync(cluster, roundTrips: 6, async (slow, fast, pause) =>
            {
                string id = (await PutAsync(fast.Queues, Message(1)))[0];
                string[] lease = await LeaseAsync(fast.Queues);

                Task sweep = slow.Get<DeliverySweep>().SweepAsync(default);
                await cluster.PassAsync(pause);
                Assert.Empty(await fast.Queues.NackAsync("q", lease, null, default, outcome: DeliveryEnd.Rejected));
                await sweep;
                await cluster.PassAsync(s_second / 2);

                Assert.Equal(MessageState.Dead, (await fast.Queues.Messages.FindAsync("q", id, default))!.State);
            }));
}
