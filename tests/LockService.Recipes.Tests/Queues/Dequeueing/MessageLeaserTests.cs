using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Dequeueing;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Queues.Dequeueing;

/// <summary>
/// Tests that <see cref="MessageLeaser"/> returns a message that it has leased to a request that is cancelled or has timed out.
/// </summary>
public sealed class MessageLeaserTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Message_leased_to_a_cancelled_request_returns_without_counting_a_delivery()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await PrepareAsync(instance);
        Task dropped = instance.Proxy.DropNextReply(RequestKind.Multi);
        instance.Proxy.Refuse();
        using var leaving = new CancellationTokenSource();
        Task<IReadOnlyList<LeasedMessage>> gone = instance.Queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, leaving.Token);
        await Eventually.CompletesAsync("it is taken", dropped);

        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => gone);
        instance.Proxy.Admit();

        Assert.Equal(1, Assert.Single(await DequeueAsync(instance)).DeliveryCount);
    }

    [Fact]
    public Task Message_returns_to_the_queue_when_a_timed_out_dequeue_turns_out_to_have_committed() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            Coordination instance = cluster.Start(network: network);
            await instance.Queues.EnqueueAsync("q", TestMessages.Bodies(1, 2), default);
            await instance.Queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, default);
            network.StallAtNext(RequestKind.Multi, TimeSpan.FromSeconds(4));

            await Assert.ThrowsAsync<OutcomeUnknownException>(() => instance.Queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, default));
            Assert.False(network.IsFaultWaiting);

            Assert.Equal(
                1,
                Assert.Single(await instance.Queues.DequeueAsync("q", 1, TimeSpan.FromSeconds(20), s_lease, default)).DeliveryCount
            );
        });

    /// <summary>
    /// Leaves one ready message in a queue whose directories already exist, so that the next delivery takes exactly one transaction.
    /// </summary>
    private static async Task PrepareAsync(TestInstance instance)
    {
        await instance.Queues.EnqueueAsync("q", TestMessages.Bodies(1, 2), CancellationToken.None);
        await DequeueAsync(instance);
    }

    private static Task<IReadOnlyList<LeasedMessage>> DequeueAsync(TestInstance instance) =>
        Eventually.CompletesAsync(
            "a message is delivered",
            instance.Queues.DequeueAsync("q", 1, TimeSpan.FromSeconds(30), s_lease, CancellationToken.None)
        );
}
