using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Preview.Transactions;
using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Deliveries;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Queues.Transitions;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Clients;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;
using static LockService.Recipes.Tests.Queues.QueueSteps;
using static LockService.Recipes.Tests.Queues.TimedMessages;

namespace LockService.Recipes.Tests.Queues.Deliveries;

/// <summary>Tests that <see cref="DeliveryLifecycle"/> keeps the timer of a message correct despite races and late commits.</summary>
public sealed class DeliveryLifecycleTests
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_hour = TimeSpan.FromHours(1);
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData("enqueue")]
    [InlineData("transaction")]
    [InlineData("dequeue")]
    [InlineData("extend")]
    [InlineData("nack")]
    [InlineData("change")]
    public Task Write_that_commits_after_its_timeout_starts_its_timer(string request) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(options => options with { SweepInterval = s_hour }, network);
            QueueRecipe queues = instance.Queues;
            NewMessage[] delayed = [new(TestMessages.Bodies(1)[0]) { Delay = s_second }];
            await cluster.PassAsync(2 * s_second);
            string id = (await queues.EnqueueAsync("q", TestMessages.Bodies(0), default))[0];
            string[] leases = request is "dequeue" or "change"
                ? []
                : [(await queues.DequeueAsync("q", 1, TimeSpan.Zero, request == "extend" ? s_second : s_hour, default))[0].LeaseId];

            network.StallAtNext(RequestKind.Multi, 3 * s_second);
            await Assert.ThrowsAsync<OutcomeUnknownException>(() =>
                request switch
                {
                    "enqueue" => queues.EnqueueAsync("q", delayed, null, default),
                    "transaction" => instance.Transactions.RunAsync(
                        [],
                        [new TransactionOperation.Enqueue("q", delayed)],
                        [],
                        null,
                        default
                    ),
                    "dequeue" => queues.DequeueAsync("q", 1, TimeSpan.Zero, s_second, Caller.Key("dequeue", "key"), default),
                    "extend" => queues.ExtendAsync("q", leases, s_second, default),
                    "nack" => queues.NackAsync("q", leases, s_second, default),
                    _ => (Task)queues.Messages.ChangeAsync("q", id, s_second, null, null, default),
                }
            );

            Assert.Single(await queues.DequeueAsync("q", 1, 5 * s_second, s_hour, default));
        });

    /// <summary>
    /// The commit callback of a nack arrives after the message has been leased again, and must not cancel the expiry timer of the new
    /// lease. The instance runs without sweeps, because a sweep would restore a wrongly cancelled timer and hide the bug.
    /// </summary>
    [Fact]
    public Task Late_commit_callback_for_the_previous_lease_does_not_stop_the_expiry_of_the_current_one() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            await instance.Queues.EnqueueAsync("q", [Message(1)], null, CancellationToken.None);
            LeasedMessage first = Assert.Single(await instance.Queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, CancellationToken.None));
            DeliveryId delivery = DeliveryId.Parse(first.LeaseId)!.Value;
            var tree = new QueueTree(instance.Get<CoordinationOptions>().Root, "q", delivery.Incarnation);
            Assert.Empty(await instance.Queues.NackAsync("q", [first.LeaseId], TimeSpan.Zero, CancellationToken.None));
            Assert.Single(await instance.Queues.DequeueAsync("q", 1, TimeSpan.Zero, TimeSpan.FromSeconds(2), CancellationToken.None));

            var leased = new VersionedDelivery(delivery.Message, 0, new DeliveryRecord { DeliveryCount = 1 });
            var nacked = new DeliveryTransition(leased, new DeliveryRecord { State = DeliveryState.Returned, DeliveryCount = 1 });
            instance.Get<DeliveryLifecycle>().OnCommitted(tree, [nacked], new CommitResult(ErrorCode.Ok, -1, 1));

            Assert.Equal(
                3,
                Assert
                    .Single(await instance.Queues.DequeueAsync("q", 1, TimeSpan.FromSeconds(10), s_lease, CancellationToken.None))
                    .DeliveryCount
            );
        });

    [Fact]
    public Task Extension_that_succeeds_during_an_expiry_keeps_the_lease() =>
        Scenario.RunAsync(cluster => RaceAsync(cluster, roundTrips: 4, async (slow, fast, pause) =>
            {
                await PutAsync(slow.Queues, Message(1));
                string[] lease = await LeaseAsync(slow.Queues, lease: s_second);
                await cluster.PassAsync(s_second + pause);

                (IReadOnlyList<string> lost, _) = await fast.Queues.ExtendAsync("q", lease, s_hour, default);
                await cluster.PassAsync(s_second);

                Assert.Equal(lost, await fast.Queues.AckAsync("q", lease, default));
            }));

    [Fact]
    public Task Dequeue_that_loses_a_message_does_not_apply_its_shorter_lease_to_the_winner() =>
        Scenario.RunAsync(async cluster =>
        {
            (QueueRecipe a, QueueRecipe b) = (cluster.Start().Queues, cluster.Start().Queues);
            await PutAsync(a, Message(1), Message(2));
            await LeaseAsync(a);
            string[] winner = await LeaseAsync(b);

            Assert.Empty(await a.DequeueAsync("q", 1, 5 * s_second, s_second, default));

            Assert.Empty(await b.AckAsync("q", winner, default));
        });

    [Fact]
    public Task Acknowledgement_frees_the_timer_of_its_lease() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            await PutAsync(instance.Queues, Message(1));
            string[] lease = await LeaseAsync(instance.Queues);
            string path = Assert.Single(await new QueueNodes(cluster.Observer, "q").PathsAsync(QueueFolder.Deliveries));
            Assert.True(instance.Get<LeaseExpiryTable>().IsTracked(path));

            Assert.Empty(await instance.Queues.AckAsync("q", lease, default));

            Assert.False(instance.Get<LeaseExpiryTable>().IsTracked(path));
        });
}
