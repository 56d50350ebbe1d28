using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Documents;
using Xunit;

namespace LockService.Recipes.Tests.Queues;

/// <summary>
/// Tests that random operations of <see cref="QueueRecipe"/> on two instances complete, however stale the instances' caches are.
/// </summary>
public sealed class QueueRandomOperationTests
{
    private static readonly TimeSpan s_lease = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public Task Random_operations_on_two_instances_complete_and_keep_the_queue_delivering(int seed) => PlayRandomAsync(seed, steps: 500);

    [Theory]
    [Trait("Category", "Long")]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    public Task Many_random_operations_on_two_instances_complete_and_keep_the_queue_delivering(int seed) =>
        PlayRandomAsync(seed, steps: 10_000);

    /// <summary>
    /// Runs random queue operations on two instances. An operation that cannot complete fails the test, either with a
    /// <see cref="StoreUnavailableException"/> or, if it spins, with the scenario's timeout.
    /// </summary>
    private static Task PlayRandomAsync(int seed, int steps) =>
        Scenario.RunAsync(async cluster =>
        {
            var random = new Random(seed);
            QueueRecipe[] instances = [cluster.Start().Queues, cluster.Start().Queues];
            List<string> ids = ["none"];
            List<string> leases = ["none"];
            for (int step = 0; step < steps; step++)
            {
                QueueRecipe queues = instances[random.Next(4) == 0 ? 1 : 0];
                try
                {
                    await RunAsync(queues);
                }
                catch (QueueFullException)
                {
                    // Expected, because the random settings may give the queue a very small maximum length.
                }
            }

            async Task RunAsync(QueueRecipe queues)
            {
                switch (random.Next(17))
                {
                    case 0 or 1 or 2:
                        var message = new NewMessage(TestMessages.Bodies(1)[0])
                        {
                            Priority = random.Next(2),
                            GroupId = Pick(null, null, "a", "b"),
                            DeduplicationKey = Pick(null, null, null, "k"),
                            TimeToLive = Pick<TimeSpan?>(null, null, TimeSpan.FromMilliseconds(300)),
                        };
                        ids.AddRange(await queues.EnqueueAsync("q", [message], null, default).IdsAsync());
                        break;
                    case 3 or 4 or 5:
                        TimeSpan wait = TimeSpan.FromMilliseconds(Pick(0, 0, 20));
                        IReadOnlyList<LeasedMessage> leased = await queues.DequeueAsync("q", 2, wait, s_lease, default);
                        leases.AddRange(leased.Select(message => message.LeaseId));
                        break;
                    case 6:
                        await queues.AckAsync("q", [Recent(leases)], default);
                        break;
                    case 7:
                        await queues.NackAsync("q", [Recent(leases)], Pick(TimeSpan.Zero, s_lease), default);
                        break;
                    case 8 or 9:
                        await queues.PauseAsync("q", pauses: random.Next(2) == 0, null, default);
                        break;
                    case 10:
                        await queues.RemoveAsync("q", StateCondition.None, null, default);
                        break;
                    case 11:
                        await queues.Messages.PurgeAsync("q", null, null, default);
                        break;
                    case 12:
                        await queues.Messages.RedriveAsync("q", null, null, default);
                        break;
                    case 13:
                        var settings = new QueueSettings
                        {
                            MaxLength = Pick(2, 100),
                            MaxDeliveries = Pick(1, 5),
                            OnDeadLetter = Pick(DeadLetterEffect.Continue, DeadLetterEffect.Stop),
                            Deduplicate = Pick(DeduplicationScope.Window, DeduplicationScope.UntilAcked),
                        };
                        await queues.SetAsync("q", settings, StateCondition.None, null, default);
                        break;
                    case 14:
                        TimeSpan? delay = Pick<TimeSpan?>(null, TimeSpan.Zero, s_lease);
                        ids.Add(
                            (await queues.Messages.ChangeAsync("q", Recent(ids), delay, Pick<int?>(null, 0, 1), null, default)).MessageId
                        );
                        break;
                    case 15:
                        await queues.Messages.RemoveAsync("q", Recent(ids), isForced: true, null, default);
                        await cluster.PassAsync(TimeSpan.FromMilliseconds(Pick(0, 200, 3_000)));
                        break;
                    default:
                        await AssertReadyMessageIsDeliveredAsync(queues);
                        break;
                }
            }

            async Task AssertReadyMessageIsDeliveredAsync(QueueRecipe queues)
            {
                string id = (await queues.EnqueueAsync("q", [new NewMessage(TestMessages.Bodies(2)[0])], null, default))[0].MessageId;
                QueueState state = (await queues.GetAsync("q", default))!;
                Assert.True(state.Ready > 0, $"The counts omit the ready message {id}.");
                IReadOnlyList<LeasedMessage> leased = await Pick(instances).DequeueAsync("q", 1, TimeSpan.Zero, s_lease, default);
                Assert.Equal(state.IsPaused ? 0 : 1, leased.Count);
            }

            T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];

            string Recent(List<string> values) => values[^Math.Min(values.Count, 1 + random.Next(3))];
        });
}
