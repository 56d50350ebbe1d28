using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Transitions;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Feeds;
using Xunit;

namespace LockService.Recipes.Tests.Queues.Transitions;

/// <summary>Tests what <see cref="DeadLetterFeed"/> reports after a connection loss.</summary>
public sealed class DeadLetterFeedTests
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    [Fact]
    public Task Dead_letter_during_a_connection_loss_is_reported_by_a_resync_and_later_ones_by_events() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            (QueueRecipe listening, QueueRecipe other) = (cluster.Start(network: network).Queues, cluster.Start().Queues);
            IReadOnlyList<string> ids = await other.EnqueueAsync("q", TestMessages.Bodies(1, 2), default);
            using Subscription<QueueEvent> events = await listening.Messages.ListenAsync("q", null, default);
            Assert.Equal(0, Assert.Single(await events.ReadAsync(s_second, default)).State!.DeadLettered);

            network.Refuse(s_second);
            network.Cut();
            await RejectNextAsync();

            Assert.Empty(await events.ReadAsync(10 * s_second, default));
            QueueEvent resync = Assert.Single(await events.ReadAsync(s_second, default));
            Assert.Equal((QueueEventType.Resync, 1L), (resync.Type, resync.State!.DeadLettered));
            await RejectNextAsync();
            Assert.Equal(ids[1], Assert.Single(await events.ReadAsync(s_second, default)).MessageId);

            async Task RejectNextAsync()
            {
                LeasedMessage message = Assert.Single(await other.DequeueAsync("q", 1, TimeSpan.Zero, 60 * s_second, default));
                Assert.Empty(await other.NackAsync("q", [message.LeaseId], null, default, outcome: DeliveryEnd.Rejected));
            }
        });
}
