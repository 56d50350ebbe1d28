using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Queues.Deliveries;

/// <summary>Tests the backoff that <see cref="QueueSettings"/> puts before the next delivery of a message.</summary>
public sealed class RedeliveryBackoffTests
{
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_wait = TimeSpan.FromSeconds(30);

    [Fact]
    public Task Redelivery_backoff_doubles_up_to_its_maximum() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            var settings = new QueueSettings { Backoff = TimeSpan.FromSeconds(10), MaxBackoff = TimeSpan.FromSeconds(30) };
            await queues.SetAsync("q", settings, StateCondition.None, null, CancellationToken.None);
            await queues.EnqueueAsync("q", TestMessages.Bodies(1), CancellationToken.None);
            foreach (int seconds in (int[])[10, 20, 30, 30])
            {
                LeasedMessage message = Assert.Single(
                    await queues.DequeueAsync("q", 1, TimeSpan.FromMinutes(1), TimeSpan.FromSeconds(1), CancellationToken.None)
                );
                Assert.Empty(await queues.NackAsync("q", [message.LeaseId], null, CancellationToken.None));

                TimeSpan began = cluster.Now;
                await cluster.PassAsync(TimeSpan.FromSeconds((seconds / 2.0) - 0.5));
                await Eventually.TrueAsync("it is ready", async () => await queues.GetAsync("q", CancellationToken.None) is { Ready: 1 });
                Assert.InRange((cluster.Now - began).TotalSeconds, (seconds / 2.0) - 0.1, seconds + 2);
            }
        });

    [Theory]
    [InlineData(null, 1)]
    [InlineData(0, 0)]
    public Task Nack_backs_off_from_one_second_unless_the_queue_turns_that_off(int? queueSeconds, int firstSeconds) =>
        Scenario.RunAsync(async cluster =>
        {
            if (queueSeconds is { } configured)
            {
                var settings = new QueueSettings { Backoff = TimeSpan.FromSeconds(configured) };
                await cluster.Start().Queues.SetAsync("q", settings, StateCondition.None, null, CancellationToken.None);
            }

            QueueRecipe queues = cluster.Start().Queues;
            await queues.EnqueueAsync("q", TestMessages.Bodies(1), CancellationToken.None);
            LeasedMessage message = Assert.Single(await queues.DequeueAsync("q", 1, s_wait, s_lease, CancellationToken.None));
            foreach (int seconds in (int[])[firstSeconds, 2 * firstSeconds, 4 * firstSeconds])
            {
                Assert.Empty(await queues.NackAsync("q", [message.LeaseId], null, CancellationToken.None));
                TimeSpan began = cluster.Now;

                message = Assert.Single(await queues.DequeueAsync("q", 1, s_wait, s_lease, CancellationToken.None));

                Assert.InRange((cluster.Now - began).TotalSeconds, (seconds / 2.0) - 0.1, seconds + 0.5);
            }
        });

    [Fact]
    public void Zero_backoff_stays_zero_after_a_thousand_deliveries() =>
        Assert.Equal(TimeSpan.Zero, new QueueSettings { Backoff = TimeSpan.Zero }.BackoffAfter(1_100));

    [Fact]
    public Task Nack_uses_the_settings_written_by_another_instance() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe one = cluster.Start().Queues;
            QueueRecipe two = cluster.Start().Queues;
            await one.EnqueueAsync("q", TestMessages.Bodies(1), CancellationToken.None);
            LeasedMessage message = Assert.Single(await one.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, CancellationToken.None));
            // Wait until the first instance has stopped watching the queue, so that no watch event tells it about the new settings.
            await cluster.PassAsync(TimeSpan.FromSeconds(5));
            await two.SetAsync("q", new QueueSettings { MaxDeliveries = 1 }, StateCondition.None, null, CancellationToken.None);

            Assert.Empty(await one.NackAsync("q", [message.LeaseId], null, CancellationToken.None));

            Assert.Equal(1, (await one.GetAsync("q", CancellationToken.None))!.DeadLettered);
        });
}
