using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Dequeueing;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using Xunit;

namespace LockService.Recipes.Tests.Queues.Dequeueing;

/// <summary>Tests that <see cref="ReadyWindow"/> lets neither retries nor first deliveries starve.</summary>
public sealed class RetryFairnessTests
{
    private const int Failing = 10;
    private static readonly TimeSpan s_delay = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_hour = TimeSpan.FromHours(1);

    [Theory]
    [InlineData("released", 1, false)]
    [InlineData("released", 2, false)]
    [InlineData("released", 2, true)]
    [InlineData("failed", 2, false)]
    [InlineData("failed without a backoff", 1, false)]
    [InlineData("expired", 2, true)]
    [InlineData("released, then delayed", 1, true)]
    [InlineData("rejected, then delayed", 1, false)]
    public Task Every_message_is_delivered_in_order_and_retried_although_the_first_ones_keep_returning(
        string how,
        int count,
        bool groups
    ) =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe[] instances = await StartAsync(cluster, count);
            NewMessage[] messages = [.. Enumerable.Range(0, Failing).Select(i => Message(i) with { GroupId = groups ? $"{i}" : null })];
            messages[^2] = messages[^2] with { Delay = s_delay };
            await instances[0].EnqueueAsync("q", messages, null, default);

            List<int> delivered = [];
            while (delivered.Count < 6 * Failing)
            {
                QueueRecipe queues = instances[delivered.Count % count];
                TimeSpan lease = how == "expired" ? s_delay : s_hour;
                LeasedMessage message = Assert.Single(await queues.DequeueAsync("q", 1, TimeSpan.Zero, lease, default));
                delivered.Add(TestMessages.Number(message));
                await ReturnAsync(queues, message, how);
                await cluster.PassAsync(2 * s_delay);
            }

            Assert.Equal(Enumerable.Range(0, Failing), delivered.Take(2 * Failing).Distinct());
            Assert.Equal(Enumerable.Range(0, Failing), delivered.Skip(2 * Failing).Distinct().Order());
        });

    /// <summary>New retries keep appearing behind the first message, so a round that had no fixed end would never return to it.</summary>
    [Fact]
    public Task Retry_is_not_starved_by_a_steady_flow_of_new_messages_that_fail_once() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = (await StartAsync(cluster, 1))[0];
            await queues.EnqueueAsync("q", TestMessages.Bodies(0, 1, 1, 1), default);
            await queues.NackAsync("q", [.. (await TakeAsync(queues, 3)).Select(message => message.LeaseId)], TimeSpan.Zero, default);

            int retries = 0;
            for (int i = 0; i < 40; i++)
            {
                LeasedMessage message = Assert.Single(await TakeAsync(queues, 1));
                bool isFirst = TestMessages.Number(message) == 0;
                retries += isFirst ? 1 : 0;
                if (message.DeliveryCount == 1)
                {
                    await queues.EnqueueAsync("q", TestMessages.Bodies(1), default);
                }

                if (isFirst || message.DeliveryCount == 1)
                {
                    await queues.NackAsync("q", [message.LeaseId], TimeSpan.Zero, default);
                }
            }

            Assert.InRange(retries, 3, 20);
        });

    [Theory]
    [InlineData(DeliveryEnd.Failed, "9,1,4,2,5,3")]
    [InlineData(DeliveryEnd.Released, "9,1,2,3,4,5")]
    public Task Batch_alternates_within_a_priority_but_a_release_without_a_delay_keeps_its_position(DeliveryEnd outcome, string expected) =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await queues.EnqueueAsync("q", [.. Enumerable.Range(1, 5).Select(Message), Message(9) with { Priority = 9 }], null, default);
            string[] leases = [.. (await TakeAsync(queues, 4)).Select(message => message.LeaseId)];

            await queues.NackAsync("q", leases, TimeSpan.Zero, default, outcome: outcome);

            Assert.Equal(expected, string.Join(',', (await TakeAsync(queues, 10)).Select(TestMessages.Number)));
        });

    /// <summary>This is the worst case, because a return at another instance empties the cache before every dequeue.</summary>
    [Theory]
    [InlineData(1_200)]
    public Task Dequeue_reads_little_however_many_retries_are_ready(int retries) =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance other = cluster.StartWithoutSweeps();
            List<string[]> batches = [];
            for (int i = 0; i < retries; i += 50)
            {
                await other.Queues.EnqueueAsync("q", TestMessages.Bodies(new int[50]), default);
                batches.Add([.. (await TakeAsync(other.Queues, 50)).Select(message => message.LeaseId)]);
            }

            foreach (string[] leases in batches)
            {
                Assert.Empty(await other.Queues.NackAsync("q", leases, TimeSpan.Zero, default));
            }

            await other.Queues.EnqueueAsync("q", TestMessages.Bodies(1, 2, 3), default);
            VirtualNetwork network = cluster.NewNetwork();
            network.Latency = TimeSpan.FromMilliseconds(10);
            await using CoordinationInstance distant = cluster.StartWithoutSweeps(network: network);

            // A new instance spends some round trips on finding the directories of both kinds of message, and on opening its pipelines.
            LeasedMessage message = (await TakeAsync(distant.Queues, 2))[0];
            foreach (int expected in (int[])[0, 2, 0, 3])
            {
                await other.Queues.NackAsync("q", [message.LeaseId], TimeSpan.Zero, default);
                (TimeSpan began, long received) = (cluster.Now, network.BytesReceived);

                message = Assert.Single(await TakeAsync(distant.Queues, 1));

                Assert.Equal(expected, TestMessages.Number(message));
                Assert.InRange((cluster.Now - began) / (2 * network.Latency), 1, 11);
                Assert.InRange(network.BytesReceived - received, 1, 200_000);
            }

            // The other instance made all of the retries ready, which are more than it caches.
            int left = retries + 1;
            while (await TakeAsync(other.Queues, 90) is { Count: > 0 } taken)
            {
                left -= taken.Count;
            }

            Assert.Equal(0, left);
        });

    [Fact]
    [Trait("Category", "Long")]
    public Task Dequeue_reads_little_with_50000_retries() => Dequeue_reads_little_however_many_retries_are_ready(50_000);

    private static NewMessage Message(int number) => new(TestMessages.Bodies(number)[0]);

    private static Task<IReadOnlyList<LeasedMessage>> TakeAsync(QueueRecipe queues, int max) =>
        queues.DequeueAsync("q", max, TimeSpan.Zero, s_hour, default);

    private static async Task<QueueRecipe[]> StartAsync(VirtualCluster cluster, int count)
    {
        QueueRecipe[] instances = [.. Enumerable.Range(0, count).Select(_ => cluster.Start().Queues)];
        var settings = new QueueSettings
        {
            MaxDeliveries = 0,
            Backoff = s_delay,
            MaxBackoff = s_delay,
        };
        await instances[0].SetAsync("q", settings, StateCondition.None, null, default);
        return instances;
    }

    private static async Task ReturnAsync(QueueRecipe queues, LeasedMessage message, string how)
    {
        (DeliveryEnd outcome, TimeSpan? delay) = how switch
        {
            "released" => (DeliveryEnd.Released, s_delay),
            "failed" => (DeliveryEnd.Failed, default(TimeSpan?)),
            "failed without a backoff" => (DeliveryEnd.Failed, TimeSpan.Zero),
            "released, then delayed" => (DeliveryEnd.Released, null),
            "rejected, then delayed" => (DeliveryEnd.Rejected, null),
            _ => (DeliveryEnd.Expired, null),
        };
        if (outcome != DeliveryEnd.Expired)
        {
            Assert.Empty(await queues.NackAsync("q", [message.LeaseId], delay, default, outcome: outcome));
        }

        if (how.EndsWith("delayed", StringComparison.Ordinal))
        {
            await queues.Messages.ChangeAsync("q", message.MessageId, s_delay, null, null, default);
        }
    }
}
