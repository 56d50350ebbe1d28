using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Documents;
using Xunit;

namespace LockService.Recipes.Tests.Queues.Deliveries;

/// <summary>Tests that only a message's own failure counts against it when a consumer fails.</summary>
public sealed class ConsumerFailureTests
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(30);

    public static TheoryData<int, int> HundredRuns =>
        [.. from restartSeconds in (int[])[1, 10, 60, 300, 600] from seed in Enumerable.Range(0, 20) select (restartSeconds, seed)];

    /// <summary>A queue with default settings and a constant backlog, and a worker that takes ten messages at a time.</summary>
    [Theory]
    [InlineData(600, 0)]
    public Task Only_the_message_that_crashes_the_worker_becomes_a_dead_letter(int restartSeconds, int seed) =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            RandomSource.Seeded = new Random(seed);
            int poison = seed % 10;
            IReadOnlyList<string> ids = await queues.EnqueueAsync("q", TestMessages.Bodies([.. Enumerable.Range(0, 100)]), default);
            for (int crashes = 0; crashes < new QueueSettings().MaxDeliveries; )
            {
                Assert.InRange(cluster.Now, TimeSpan.Zero, TimeSpan.FromDays(1));
                foreach (LeasedMessage message in await queues.DequeueAsync("q", 10, s_lease, s_lease, default))
                {
                    if (TestMessages.Number(message) == poison)
                    {
                        crashes++;
                        await cluster.PassAsync(restartSeconds * s_second);
                        break;
                    }

                    await cluster.PassAsync(2 * s_second);
                    Assert.Empty(await queues.AckAsync("q", [message.LeaseId], default));
                    await queues.EnqueueAsync("q", TestMessages.Bodies(-1), default);
                }
            }

            await cluster.PassAsync(2 * s_lease);
            Assert.Equal(1, (await queues.GetAsync("q", default))!.DeadLettered);
            Assert.Equal(MessageState.Dead, (await queues.Messages.FindAsync("q", ids[poison], default))!.State);
        });

    [Theory]
    [Trait("Category", "Long")]
    [MemberData(nameof(HundredRuns))]
    public Task Only_the_poison_message_dies_in_100_runs(int restartSeconds, int seed) =>
        Only_the_message_that_crashes_the_worker_becomes_a_dead_letter(restartSeconds, seed);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Failed_or_expired_batch_returns_spread_over_the_second_half_of_the_maximum_backoff(bool expires) =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await queues.SetAsync(
                "q",
                new QueueSettings { Backoff = 40 * s_second, MaxBackoff = 40 * s_second },
                StateCondition.None,
                null,
                default
            );
            await queues.EnqueueAsync("q", TestMessages.Bodies(new int[50]), default);
            string[] leases = [.. (await queues.DequeueAsync("q", 50, TimeSpan.Zero, s_lease, default)).Select(message => message.LeaseId)];

            await (expires ? cluster.PassAsync(s_lease) : queues.NackAsync("q", leases, null, default));

            Assert.Equal(0, await CountReadyAfterAsync(19));
            Assert.InRange(await CountReadyAfterAsync(11), 5, 45);
            Assert.Equal(50, await CountReadyAfterAsync(11));

            async Task<long> CountReadyAfterAsync(int seconds)
            {
                await cluster.PassAsync(seconds * s_second);
                return (await queues.GetAsync("q", default))!.Ready;
            }
        });

    [Theory]
    [InlineData("expired", 16, 5)]
    [InlineData("expired", 0, 5)]
    [InlineData("expired", 3, 5)]
    [InlineData("expired", 2, 1)]
    [InlineData("failed", 2, 5)]
    [InlineData("expired expired", 0, 1)]
    [InlineData("expired failed expired", 16, 5)]
    public Task Message_is_delivered_alone_after_two_expiries_in_a_row_or_one_before_its_last_delivery(
        string ends,
        int maxDeliveries,
        int expected
    ) =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await queues.SetAsync("q", new QueueSettings { MaxDeliveries = maxDeliveries }, StateCondition.None, null, default);
            await queues.EnqueueAsync("q", TestMessages.Bodies(1, 2, 3), default);
            foreach (string end in ends.Split(' '))
            {
                string[] leases = [.. (await TakeAsync(queues)).Select(message => message.LeaseId)];
                Assert.Equal(3, leases.Length);
                await (
                    end == "expired" ? cluster.PassAsync(s_lease + (5 * s_second)) : queues.NackAsync("q", leases, TimeSpan.Zero, default)
                );
            }

            await queues.EnqueueAsync("q", TestMessages.Bodies(4, 5), default);
            IReadOnlyList<LeasedMessage>[] batches = await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => TakeAsync(queues)));

            Assert.Equal(5, batches.Sum(batch => batch.Count));
            Assert.Equal(expected, batches.Max(batch => batch.Count));
        });

    [Fact]
    public Task Released_message_never_dies_and_keeps_its_group_while_its_old_lease_ids_are_useless() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe[] instances = [cluster.Start().Queues, cluster.Start().Queues];
            string id = await EnqueueGroupAsync(instances[0], new QueueSettings { MaxDeliveries = 1 });
            List<string> ended = [];
            for (int i = 0; i < 20; i++)
            {
                LeasedMessage message = Assert.Single(await TakeAsync(instances[i % 2]));
                QueueRecipe other = instances[(i + 1) % 2];
                Assert.Equal((id, 1), (message.MessageId, message.DeliveryCount));
                Assert.Equal(ended, await other.AckAsync("q", ended, default));
                Assert.Equal(ended, await other.NackAsync("q", ended, null, default, outcome: DeliveryEnd.Released));

                Assert.Empty(await other.NackAsync("q", [message.LeaseId], null, default, outcome: DeliveryEnd.Released));
                ended.Add(message.LeaseId);
            }

            ListedMessage seen = (await instances[0].Messages.FindAsync("q", id, default))!;
            Assert.Equal((MessageState.Ready, 0), (seen.State, seen.DeliveryCount));
            Assert.Equal(Enumerable.Repeat(DeliveryEnd.Released, 5), seen.Deliveries.Select(delivery => delivery.Ended));
        });

    [Theory]
    [InlineData(DeadLetterEffect.Continue, 1)]
    [InlineData(DeadLetterEffect.Stop, 0)]
    public Task Rejected_message_is_an_ordinary_dead_letter_even_without_a_delivery_limit(DeadLetterEffect effect, int successors) =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            string id = await EnqueueGroupAsync(queues, new QueueSettings { MaxDeliveries = 0, OnDeadLetter = effect });
            string lease = Assert.Single(await TakeAsync(queues)).LeaseId;

            Assert.Empty(await queues.NackAsync("q", [lease], null, default, outcome: DeliveryEnd.Rejected));

            Assert.Equal(successors, (await TakeAsync(queues)).Count);
            Assert.Equal(1, await queues.Messages.RedriveAsync("q", [id], null, default));
        });

    private static Task<IReadOnlyList<LeasedMessage>> TakeAsync(QueueRecipe queues) =>
        queues.DequeueAsync("q", 10, TimeSpan.Zero, s_lease, default);

    /// <summary>Enqueues two messages of one group, and returns the id of the first.</summary>
    private static async Task<string> EnqueueGroupAsync(QueueRecipe queues, QueueSettings settings)
    {
        await queues.SetAsync("q", settings, StateCondition.None, null, default);
        var message = new NewMessage("1"u8.ToArray()) { GroupId = "g" };
        return (await queues.EnqueueAsync("q", [message, message], null, default))[0].MessageId;
    }
}
