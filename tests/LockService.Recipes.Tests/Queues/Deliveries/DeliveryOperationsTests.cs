using LockService.Recipes.Preview.Transactions;
using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Deliveries;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using LockService.ZooKeeper;
using Xunit;
using static LockService.Recipes.Tests.Queues.QueueSteps;
using static LockService.Recipes.Tests.Queues.TimedMessages;

namespace LockService.Recipes.Tests.Queues.Deliveries;

/// <summary>Tests <see cref="DeliveryOperations"/> with acknowledgements that are late and extensions that are retried.</summary>
/// <remarks>The ordinary cases are in <see cref="QueueRecipeTests"/>.</remarks>
public sealed class DeliveryOperationsTests
{
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_hour = TimeSpan.FromHours(1);

    [Fact]
    public Task Late_acknowledgement_does_not_affect_the_next_delivery() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await queues.EnqueueAsync("q", TestMessages.Bodies(1), CancellationToken.None);
            LeasedMessage late = Assert.Single(
                await queues.DequeueAsync("q", 1, TimeSpan.Zero, TimeSpan.FromMilliseconds(500), CancellationToken.None)
            );
            LeasedMessage next = Assert.Single(
                await queues.DequeueAsync("q", 1, TimeSpan.FromSeconds(30), s_lease, CancellationToken.None)
            );

            Assert.Equal([late.LeaseId], await queues.AckAsync("q", [late.LeaseId], CancellationToken.None));

            Assert.Empty(await queues.AckAsync("q", [next.LeaseId], CancellationToken.None));
        });

    [Fact]
    public Task Waiting_extensions_of_one_lease_each_get_their_own_list_of_lost_leases() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await queues.EnqueueAsync("q", TestMessages.Bodies(1), default);
            string lease = Assert.Single(await queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, default)).LeaseId;

            ExtendResult[] results = await Task.WhenAll(
                queues.ExtendAsync("q", [lease], null, default),
                queues.ExtendAsync("q", [lease, "x", "y"], null, default),
                queues.ExtendAsync("q", ["z", lease], null, default),
                queues.ExtendAsync("other", [lease], null, default)
            );

            IReadOnlyList<string>[] lost = [.. results.Select(result => result.Lost)];
            Assert.Equal(
                [
                    [],
                    ["x", "y"],
                    ["z"],
                    [lease],
                ],
                lost
            );
        });

    [Fact]
    public Task Ack_of_a_lease_from_a_deleted_queue_does_not_report_a_valid_lease_in_the_same_batch_as_lost() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance stale = cluster.StartWithoutSweeps();
            QueueRecipe other = cluster.Start().Queues;
            await stale.Queues.EnqueueAsync("q", TestMessages.Bodies(1), default);
            LeasedMessage old = Assert.Single(await other.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, default));
            await other.RemoveAsync("q", StateCondition.None, null, default);
            await other.EnqueueAsync("q", TestMessages.Bodies(2), default);
            LeasedMessage valid = Assert.Single(await other.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, default));
            await cluster.PassAsync(TimeSpan.FromSeconds(1));

            Assert.Equal([old.LeaseId], await stale.Queues.AckAsync("q", [old.LeaseId, valid.LeaseId], default));
        });

    [Fact]
    public Task Retried_extension_restarts_the_lease_and_reports_a_lease_that_has_ended() =>
        Scenario.RunAsync(async cluster =>
        {
            (QueueRecipe a, QueueRecipe b) = (cluster.Start().Queues, cluster.Start().Queues);
            await a.EnqueueAsync("q", TestMessages.Bodies(1), default);
            string[] leases = [Assert.Single(await a.DequeueAsync("q", 1, TimeSpan.Zero, s_second, default)).LeaseId];
            Assert.Empty(await ExtendAsync(a));
            await cluster.PassAsync(2.5 * s_second);

            Assert.Empty(await ExtendAsync(b));

            Assert.Empty(await a.DequeueAsync("q", 1, 2.9 * s_second, s_hour, default));
            Assert.Single(await a.DequeueAsync("q", 1, 2 * s_second, s_hour, default));
            Assert.Equal(leases, await ExtendAsync(b));

            async Task<IReadOnlyList<string>> ExtendAsync(QueueRecipe queues) =>
                (await queues.ExtendAsync("q", leases, 3 * s_second, default)).Lost;
        });

    [Fact]
    public Task Neither_an_extension_nor_its_replay_shortens_a_lease() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await queues.EnqueueAsync("q", TestMessages.Bodies(1), default);
            string[] leases = [Assert.Single(await queues.DequeueAsync("q", 1, TimeSpan.Zero, s_second, default)).LeaseId];
            await queues.ExtendAsync("q", leases, s_second, default);
            await queues.ExtendAsync("q", leases, s_hour, default);

            await queues.ExtendAsync("q", leases, s_second, default);
            await queues.ExtendAsync("q", leases, s_second, default);

            Assert.Empty(await queues.DequeueAsync("q", 1, 5 * s_second, s_hour, default));
        });

    [Fact]
    public Task Lease_id_with_another_incarnation_acknowledges_nothing() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await PutAsync(queues, Message(1));
            string[] lease = await LeaseAsync(queues);
            DeliveryId other = DeliveryId.Parse(lease[0])!.Value with { Incarnation = "0123456789abcdef" };

            Assert.Single(await queues.AckAsync("q", [other.ToLeaseId()], default));
            Assert.Empty(await queues.AckAsync("q", lease, default));
        });

    [Fact]
    public Task Lease_is_reported_as_lost_while_the_messages_of_its_deleted_queue_are_still_stored() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            await PutAsync(instance.Queues, Message(1));
            string[] lease = await LeaseAsync(instance.Queues);
            QueueTree tree = await TreeAsync(cluster);

            // Wait until the instance has stopped watching the queue.
            await cluster.PassAsync(5 * s_second);
            await cluster.Observer.CommitAsync(new Transaction().Delete(tree.Tail).Delete(tree.Pointer));

            Assert.Equal(lease, await instance.Queues.AckAsync("q", lease, default));
        });

    [Fact]
    public Task Transaction_that_also_names_a_lease_under_another_queue_is_rejected_only_if_that_branch_is_selected() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            await PutAsync(instance.Queues, Message(1));
            var ack = new TransactionOperation.Ack("q", await LeaseAsync(instance.Queues));
            var misplaced = new TransactionOperation.Ack("other", ack.LeaseIds);

            Assert.IsType<TransactionAnswer.Rejected>(await instance.Transactions.RunAsync([], [ack, misplaced], [], null, default));
            Assert.IsType<TransactionAnswer.Done>(await instance.Transactions.RunAsync([], [ack], [misplaced], null, default));
        });

    [Fact]
    public Task Transaction_is_rejected_if_it_acknowledges_a_lease_twice_or_after_its_end() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            await PutAsync(instance.Queues, Message(1));
            var ack = new TransactionOperation.Ack("q", await LeaseAsync(instance.Queues));

            Assert.IsType<TransactionAnswer.Rejected>(await instance.Transactions.RunAsync([], [ack, ack], [], null, default));
            Assert.IsType<TransactionAnswer.Done>(await instance.Transactions.RunAsync([], [ack], [], null, default));
            Assert.IsType<TransactionAnswer.Rejected>(await instance.Transactions.RunAsync([], [ack], [], null, default));
        });
}
