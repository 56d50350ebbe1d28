using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Administration;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using Xunit;

namespace LockService.Recipes.Tests.Queues.Administration;

/// <summary>Tests how <see cref="QueueChanges"/> pauses a queue, and deletes a paused one.</summary>
public sealed class QueueChangesTests
{
    private static readonly CancellationToken s_never = CancellationToken.None;
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_wait = TimeSpan.FromSeconds(30);

    [Fact]
    public Task Pause_is_not_starved_by_concurrent_enqueues() =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe queues = site.Start().Queues;
            await queues.EnqueueAsync("q", TestMessages.Bodies(0), s_never);
            bool ends = false;
            Task[] producers =
            [
                .. Enumerable
                    .Range(0, 20)
                    .Select(async number =>
                    {
                        while (!ends)
                        {
                            await queues.EnqueueAsync("q", TestMessages.Bodies(number), s_never);
                        }
                    }),
            ];
            await site.PassAsync(TimeSpan.FromMilliseconds(200));
            TimeSpan began = site.Now;

            for (int i = 0; i < 4; i++)
            {
                await queues.PauseAsync("q", pauses: i % 2 == 0, null, s_never);
            }

            Assert.InRange(site.Now - began, TimeSpan.Zero, TimeSpan.FromSeconds(1));
            ends = true;
            await Task.WhenAll(producers);
        });

    [Fact]
    public Task Paused_queue_accepts_messages_and_delivers_none_on_any_instance() =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe one = site.Start().Queues;
            QueueRecipe two = site.Start().Queues;
            await two.EnqueueAsync("q", TestMessages.Bodies(1, 2, 3), s_never);
            // This dequeue fills the second instance's cache of ready messages, so its next dequeue tries to lease one without first
            // reading that the queue is paused.
            Assert.Single(await two.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, s_never));

            Assert.True((await one.PauseAsync("q", pauses: true, null, s_never))!.IsPaused);

            Assert.Empty(await two.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, s_never));
            Assert.True(two.IsPaused("q"));
            await two.EnqueueAsync("q", TestMessages.Bodies(4), s_never);
            await two.SetAsync("q", new QueueSettings { MaxLength = 9 }, StateCondition.None, null, s_never);
            Assert.True((await two.GetAsync("q", s_never)) is { IsPaused: true, Ready: 3 });
            Task<IReadOnlyList<LeasedMessage>> waiting = two.DequeueAsync("q", 9, s_wait, s_lease, s_never);
            Assert.False((await one.PauseAsync("q", pauses: false, null, s_never))!.IsPaused);
            Assert.Equal([2, 3, 4], (await waiting).Select(TestMessages.Number));
            Assert.Null(await one.PauseAsync("none", pauses: true, null, s_never));
        });

    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(1, false)]
    [InlineData(1, true)]
    public Task Dequeue_after_a_paused_queue_was_deleted_sees_only_the_current_queue(int operatorInstance, bool recreate) =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe[] instances = [site.Start().Queues, site.Start().Queues];
            QueueRecipe consumer = instances[0];
            QueueRecipe operators = instances[operatorInstance];
            await consumer.EnqueueAsync("q", TestMessages.Bodies(1), default);
            Assert.Single(await consumer.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, default));
            await consumer.EnqueueAsync("q", TestMessages.Bodies(2), default);
            await operators.PauseAsync("q", pauses: true, null, default);
            Assert.Empty(await consumer.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, default));
            await operators.RemoveAsync("q", StateCondition.None, null, default);
            if (recreate)
            {
                await consumer.EnqueueAsync("q", TestMessages.Bodies(3), default);
            }

            IReadOnlyList<LeasedMessage> messages = await consumer.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, default);

            Assert.Equal(recreate ? [3] : [], messages.Select(TestMessages.Number));
            Assert.False(consumer.IsPaused("q"));
        });
}
