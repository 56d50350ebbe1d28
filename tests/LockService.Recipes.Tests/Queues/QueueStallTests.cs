using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Listing;
using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Tests.Queues;

/// <summary>The statistic behind the alert QueueStalled. The sweep runs once a minute.</summary>
public sealed class QueueStallTests
{
    [Fact]
    public Task Only_the_queue_without_a_consumer_is_stalled_until_a_message_is_leased() =>
        Scenario.RunAsync(async site =>
        {
            Coordination instance = site.Start(options => options with { MetricNames = ["queues/slow", "queues/brisk"] });
            await EnqueueAsync(instance, "abandoned", 3);
            await EnqueueAsync(instance, "slow", 30);
            await EnqueueAsync(instance, "brisk", 1);

            // No sweep finds a leased message: the backlog of "slow" shrinks, and that of "brisk" is constant but always new.
            for (int minute = 0; minute < 12; minute++)
            {
                await site.PassAsync(TimeSpan.FromMinutes(1));
                await ConsumeAsync(instance, "slow");
                await ConsumeAsync(instance, "brisk");
                await EnqueueAsync(instance, "brisk", 1);
            }

            Assert.InRange(StalledMinutes(instance, ""), 9, 12);
            Assert.InRange(StalledMinutes(instance, "slow"), 0, 1.5);
            Assert.InRange(StalledMinutes(instance, "brisk"), 0, 1.5);

            Assert.Single(await DequeueAsync(instance, "abandoned"));
            await site.PassAsync(TimeSpan.FromMinutes(2));

            Assert.Equal(0, StalledMinutes(instance, ""));
        });

    [Fact]
    public Task Time_in_which_this_instance_did_not_count_is_no_stall() =>
        Scenario.RunAsync(async site =>
        {
            await using Coordination instance = site.StartWithoutUpkeep();
            await EnqueueAsync(instance, "q", 1);
            await instance.Get<QueueStatistics>().CountAsync(default);
            await site.PassAsync(TimeSpan.FromMinutes(10));

            await instance.Get<QueueStatistics>().CountAsync(default);

            Assert.Equal(0, StalledMinutes(instance, ""));
        });

    private static double StalledMinutes(Coordination instance, string label) =>
        instance.Get<QueueStatistics>().Last.Single(found => found.Label == label).Stalled.TotalMinutes;

    private static async Task EnqueueAsync(Coordination instance, string queue, int count) =>
        await instance.Queues.EnqueueAsync(queue, [.. Enumerable.Repeat(new NewMessage("{}"u8.ToArray()), count)], null, default);

    private static Task<IReadOnlyList<LeasedMessage>> DequeueAsync(Coordination instance, string queue) =>
        instance.Queues.DequeueAsync(queue, 1, TimeSpan.FromSeconds(1), TimeSpan.FromHours(1), null, default);

    private static async Task ConsumeAsync(Coordination instance, string queue)
    {
        LeasedMessage message = Assert.Single(await DequeueAsync(instance, queue));
        Assert.Empty(await instance.Queues.AckAsync(queue, [message.LeaseId], CancellationToken.None));
    }
}
