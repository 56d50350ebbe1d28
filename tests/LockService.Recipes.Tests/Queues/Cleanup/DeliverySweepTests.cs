using System.Text;
using LockService.Recipes.Queues.Cleanup;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Testing;
using Xunit;
using static LockService.Recipes.Testing.TestMessages;
using static LockService.Recipes.Tests.Queues.TimedMessages;

namespace LockService.Recipes.Tests.Queues.Cleanup;

/// <summary>
/// Tests that <see cref="DeliverySweep"/> takes over the leases and delays of a stopped instance, with the time that they have left.
/// </summary>
public sealed class DeliverySweepTests
{
    private static readonly CancellationToken s_never = CancellationToken.None;
    private static readonly TimeSpan s_shortLease = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_hour = TimeSpan.FromHours(1);

    [Fact]
    public Task Sweep_expires_the_message_leases_of_a_dead_instance() =>
        Scenario.RunAsync(async site =>
        {
            await using (Coordination dead = site.StartWithoutSweeps())
            {
                await dead.Queues.EnqueueAsync("q", Bodies(1), s_never);
                await dead.Queues.DequeueAsync("q", 1, TimeSpan.Zero, s_shortLease, s_never);
            }

            await using Coordination other = site.StartWithoutSweeps();
            var queue = new QueueNodes(site.Observer, "q");

            await other.Get<DeliverySweep>().SweepAsync(s_never);
            TimeSpan found = site.Now;

            string delivery = Assert.Single(await queue.PathsAsync(QueueFolder.Deliveries));
            await Eventually.TrueAsync("the lease has expired", async () => await queue.CountAsync(QueueFolder.Retrying) == 1);
            site.AssertTook(found, s_shortLease);
            await Eventually.TrueAsync("the message is back", async () => await queue.CountAsync(QueueFolder.Returned) == 1);
            Assert.Contains(
                "Returned",
                Encoding.UTF8.GetString((await site.Observer.GetDataAsync(delivery))!.Data.Span),
                StringComparison.Ordinal
            );
        });

    [Theory]
    [InlineData("lease")]
    [InlineData("delay")]
    public Task Timer_of_50s_ends_on_time_although_the_instance_restarts_every_20s(string timer) =>
        Scenario.RunAsync(async site =>
        {
            TimeSpan time = TimeSpan.FromSeconds(50);
            Coordination instance = site.Start();
            await instance.Queues.EnqueueAsync("q", [Message(1) with { Delay = timer == "delay" ? time : TimeSpan.Zero }], null, s_never);
            TimeSpan begin = site.Now;
            await instance.Queues.DequeueAsync("q", 1, TimeSpan.Zero, time, s_never);
            for (int restart = 0; restart < 2; restart++)
            {
                await site.PassAsync(TimeSpan.FromSeconds(20));
                await instance.DisposeAsync();
                instance = site.Start();
            }

            Assert.Single(await instance.Queues.DequeueAsync("q", 1, TimeSpan.FromSeconds(20), s_lease, s_never));
            Assert.InRange(site.Now - begin, time, time + TimeSpan.FromSeconds(5));
        });

    [Fact]
    public Task Saved_time_of_a_delivery_does_not_apply_to_the_next_delivery() =>
        Scenario.RunAsync(async site =>
        {
            Coordination instance = site.Start();
            await instance.Queues.EnqueueAsync("q", TestMessages.Bodies(0), default);
            string lease = (await instance.Queues.DequeueAsync("q", 1, TimeSpan.Zero, 50 * s_second, default))[0].LeaseId;
            await site.PassAsync(40 * s_second);
            await instance.DisposeAsync();
            await using (Coordination other = site.StartWithoutSweeps())
            {
                await other.Queues.NackAsync("q", [lease], TimeSpan.Zero, default);
                Assert.Single(await other.Queues.DequeueAsync("q", 1, TimeSpan.Zero, 50 * s_second, default));
            }

            Assert.Empty(await site.Start().Queues.DequeueAsync("q", 1, 48 * s_second, s_hour, default));
        });
}
