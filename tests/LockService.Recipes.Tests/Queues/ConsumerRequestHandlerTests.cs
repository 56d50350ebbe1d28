using System.Text;
using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Queues;

/// <summary>Tests how <see cref="ConsumerRequestHandler"/> replays a dequeue that has an idempotency key.</summary>
public sealed class ConsumerRequestHandlerTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(60);

    [Fact]
    public Task Replayed_dequeue_returns_the_same_messages_with_restarted_leases() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe one = cluster.Start().Queues;
            QueueRecipe two = cluster.Start().Queues;
            await one.EnqueueAsync("q", TestMessages.Bodies(1, 2), CancellationToken.None);
            var lease = TimeSpan.FromSeconds(3);
            IReadOnlyList<LeasedMessage> first = await DequeueAsync(one, "k", lease);

            IReadOnlyList<LeasedMessage> last = first;
            for (int i = 0; i < 5; i++)
            {
                await cluster.PassAsync(lease * 0.95);
                last = await DequeueAsync(two, "k", lease);
            }

            Assert.Equal(first.Select(Shown), last.Select(Shown));
            Assert.All(last, message => Assert.Equal(1, message.DeliveryCount));
            Assert.Empty(await one.AckAsync("q", [.. first.Select(message => message.LeaseId)], CancellationToken.None));
        });

    [Fact]
    public Task Replayed_dequeue_returns_messages_beyond_the_maximum_hold_with_a_full_lease_that_cannot_be_extended() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await QueueSteps.ConfigureAsync(queues, new QueueSettings { MaxHold = TimeSpan.FromSeconds(1) });
            await queues.EnqueueAsync("q", TestMessages.Bodies(1), default);
            LeasedMessage first = Assert.Single(await DequeueAsync(queues, "k", s_lease));
            await cluster.PassAsync(s_lease / 2);

            LeasedMessage again = Assert.Single(await DequeueAsync(queues, "k", s_lease));

            Assert.Equal(Shown(first), Shown(again));
            await cluster.PassAsync(s_lease * 0.9);
            Assert.Equal([again.LeaseId], (await queues.ExtendAsync("q", [again.LeaseId], null, default)).OutOfTime);
            Assert.Empty(await queues.AckAsync("q", [again.LeaseId], default));
        });

    [Fact]
    public async Task Replayed_dequeue_omits_ended_leases_and_shortens_none()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.Queues.EnqueueAsync("q", TestMessages.Bodies(1, 2), CancellationToken.None);
        IReadOnlyList<LeasedMessage> first = await DequeueAsync(instance.Queues, "k", s_lease);
        await instance.Queues.AckAsync("q", [first[0].LeaseId], CancellationToken.None);
        string delivery = Assert.Single(await instance.Queue.PathsAsync(QueueFolder.Deliveries));
        string extended = (await instance.TextAsync(delivery))!.Replace("60000", "90000", StringComparison.Ordinal);
        await instance.Direct.SetDataAsync(delivery, Encoding.UTF8.GetBytes(extended), -1);

        IReadOnlyList<LeasedMessage> again = await DequeueAsync(instance.Queues, "k", s_lease);

        Assert.Equal([Shown(first[1])], again.Select(Shown));
        Assert.Equal(extended, await instance.TextAsync(delivery));
    }

    [Fact]
    public async Task Retry_of_a_keyed_dequeue_with_a_lost_reply_receives_the_same_messages()
    {
        await using TestInstance one = await TestInstance.StartAsync(zookeeper);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
        await one.Queues.EnqueueAsync("q", TestMessages.Bodies(1, 2, 3), CancellationToken.None);
        await one.CommitAsync(new AtomicWrite("/").Check("/", -1));
        using var leaving = new CancellationTokenSource();
        Task dropped = one.Proxy.DropNextReply(RequestKind.Multi);
        one.Proxy.Refuse();
        Task<IReadOnlyList<LeasedMessage>> lost = one.Queues.DequeueAsync(
            "q",
            2,
            TimeSpan.Zero,
            s_lease,
            TestKeys.Request("k"),
            leaving.Token
        );
        await Eventually.CompletesAsync("the reply is lost", dropped);
        await leaving.CancelAsync();
        one.Proxy.Admit();
        await Eventually.TrueAsync("the caller has left", () => lost.IsCompleted);

        // The lost request has leased the first two messages, so a request that is not recognized as its retry would get the third.
        Assert.Equal(2, (await two.Queues.GetAsync("q", default))!.Leased);
        IReadOnlyList<LeasedMessage> again = await DequeueAsync(two.Queues, "k", s_lease);
        Assert.Equal([1, 2], again.Select(TestMessages.Number));

        Assert.Equal(again.Select(Shown), (await DequeueAsync(one.Queues, "k", s_lease)).Select(Shown));
        Assert.All(again, message => Assert.Equal(1, message.DeliveryCount));
    }

    /// <summary>If the retry waited to the end, the lease would expire first, and the message would lose a delivery.</summary>
    [Fact]
    public Task Waiting_retry_receives_the_message_that_the_original_leases_after_the_retry_has_arrived() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork far = cluster.NewNetwork();
            QueueRecipe one = cluster.Start().Queues;
            QueueRecipe two = cluster.Start(network: far).Queues;
            await one.EnqueueAsync("q", TestMessages.Bodies(1), default);
            await DequeueAsync(one, "earlier", s_lease);
            far.Latency = TimeSpan.FromMilliseconds(50);
            Task<IReadOnlyList<LeasedMessage>> original = one.DequeueAsync("q", 1, s_lease, s_lease, TestKeys.Request("k"), default);
            Task<IReadOnlyList<LeasedMessage>> retry = two.DequeueAsync("q", 1, s_lease, s_lease, TestKeys.Request("k"), default);
            await cluster.PassAsync(TimeSpan.FromSeconds(1));

            // The original wins the message, because its instance is closer to ZooKeeper.
            await one.EnqueueAsync("q", TestMessages.Bodies(2), default);
            LeasedMessage leased = Assert.Single(await original);
            await cluster.PassAsync(TimeSpan.FromSeconds(3));

            Assert.True(retry.IsCompleted);
            Assert.Equal(Shown(leased), Shown(Assert.Single(await retry)));
        });

    /// <summary>The record is read when the wait starts, and again at the store deadline of 2.5 s.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(2400)]
    public Task Cancelled_dequeue_ends_although_the_read_of_its_record_hangs(int stallAfterMs) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            QueueRecipe queues = cluster.Start(network: network).Queues;
            await DequeueAsync(queues, "earlier", s_lease);
            network.Latency = TimeSpan.FromMilliseconds(10);
            using var leaving = new CancellationTokenSource();
            Task poll = queues.DequeueAsync("q", 1, s_lease, s_lease, TestKeys.Request("k"), leaving.Token);
            await cluster.PassAsync(TimeSpan.FromMilliseconds(stallAfterMs + 1));
            network.Stall(TimeSpan.FromSeconds(2));
            await cluster.PassAsync(TimeSpan.FromSeconds(0.2));

            await leaving.CancelAsync();
            await cluster.PassAsync(TimeSpan.FromSeconds(0.1));

            Assert.True(poll.IsCanceled);
        });

    /// <summary>The second read of the record, at 2.5 s, finds the dequeue's own record before its write has been reported.</summary>
    [Theory]
    [InlineData(170)] // While the record is read for the replay.
    [InlineData(470)] // While the replay reads the message.
    public Task Dequeue_that_finds_its_own_record_before_a_stall_reports_an_unknown_outcome(int stallAfterMs) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            QueueRecipe here = cluster.Start(network: network).Queues;
            QueueRecipe elsewhere = cluster.Start().Queues;
            await DequeueAsync(here, "earlier", s_lease);
            network.Latency = TimeSpan.FromMilliseconds(50);
            Task poll = here.DequeueAsync("q", 1, s_lease, s_lease, TestKeys.Request("k"), default);
            await cluster.PassAsync(TimeSpan.FromSeconds(1.2));
            await elsewhere.EnqueueAsync("q", TestMessages.Bodies(1), default);
            while ((await elsewhere.GetAsync("q", default))!.Leased == 0)
            {
                await cluster.PassAsync(TimeSpan.FromMilliseconds(1));
            }

            // The write's reply is lost. On the next connection, the read returns before the pipeline has resolved the write.
            network.Cut();
            network.Stall(TimeSpan.FromSeconds(1), ProxyDirections.ToClient);
            await cluster.PassAsync(TimeSpan.FromMilliseconds(1000 + stallAfterMs));
            network.Stall(TimeSpan.FromSeconds(3));

            await Assert.ThrowsAsync<OutcomeUnknownException>(() => poll);
        });

    private static Task<IReadOnlyList<LeasedMessage>> DequeueAsync(QueueRecipe queues, string key, TimeSpan lease) =>
        queues.DequeueAsync("q", 2, TimeSpan.Zero, lease, TestKeys.Request(key), CancellationToken.None);

    private static string Shown(LeasedMessage message) =>
        $"{message.MessageId} {message.LeaseId} {Encoding.UTF8.GetString(message.Body.Span)}";
}
