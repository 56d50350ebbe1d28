using System.Diagnostics;
using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Dequeueing;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Recipes.Tests.Queues.Dequeueing;

/// <summary>
/// Tests that <see cref="MessageLeaser"/> returns a message that it has leased but cannot deliver, and how it traces its write.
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
            CoordinationInstance instance = cluster.Start(network: network);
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

    [Fact]
    public Task Message_whose_body_cannot_be_read_fails_the_dequeue_and_returns_without_counting_a_delivery() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            QueueRecipe queues = cluster.Start(network: network).Queues;
            await cluster.Start().Queues.EnqueueAsync("q", TestMessages.Bodies(1, 2), default);
            LeasedMessage first = Assert.Single(await queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, default));
            Assert.Empty(await queues.AckAsync("q", [first.LeaseId], default));
            var nodes = new QueueNodes(cluster.Observer, "q");
            string message = Assert.Single(await nodes.PathsAsync(QueueFolder.Messages));
            network.Latency = TimeSpan.FromMilliseconds(100);
            Task dequeue = queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, default);
            await Eventually.TrueAsync("the message is leased", async () => await nodes.CountAsync(QueueFolder.Leased) == 1);

            // The replies to the write and to the read of the body are still in transit. Both are lost, and the second read is denied.
            await cluster.Observer.AllowOnlyAsync(message, Permissions.Write);
            network.Cut();

            OutcomeUnknownException failure = await Assert.ThrowsAsync<OutcomeUnknownException>(() => dequeue);
            Assert.Contains("could not be read", failure.Message, StringComparison.Ordinal);
            await cluster.Observer.AllowOnlyAsync(message, Permissions.All);
            Assert.Equal(1, Assert.Single(await queues.DequeueAsync("q", 1, s_lease / 2, s_lease, default)).DeliveryCount);
        });

    [Fact]
    public Task Write_that_serves_two_dequeues_has_one_span_that_links_to_both() =>
        Scenario.RunAsync(async cluster =>
        {
            List<Activity> spans = [];
            using var listener = new ActivityListener
            {
                ShouldListenTo = source => source.Name == "LockService.Recipes",
                Sample = (ref _) => ActivitySamplingResult.AllData,
                ActivityStopped = spans.Add,
            };
            ActivitySource.AddActivityListener(listener);
            QueueRecipe queues = cluster.Start().Queues;
            Task<ActivitySpanId[]> requests = Task.WhenAll(TracedDequeueAsync(), TracedDequeueAsync());
            await cluster.PassAsync(TimeSpan.FromMilliseconds(100));

            await queues.EnqueueAsync("q", TestMessages.Bodies(1, 2), default);

            ActivitySpanId[] callers = await requests;
            await cluster.PassAsync(TimeSpan.FromMilliseconds(100));
            Activity lease = Assert.Single(spans, span => span.OperationName == "lease");
            Assert.All(callers, caller => Assert.Contains(lease.Links, link => link.Context.SpanId == caller));

            async Task<ActivitySpanId> TracedDequeueAsync()
            {
                using var request = new Activity("request");
                request.Start();
                Assert.Single(await queues.DequeueAsync("q", 1, s_lease, s_lease, default));
                return request.SpanId;
            }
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
