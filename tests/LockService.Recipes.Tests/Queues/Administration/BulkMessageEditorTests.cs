using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Administration;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation.Clients;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Store.Requests;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;
using static LockService.Recipes.Tests.Queues.QueueSteps;
using static LockService.Recipes.Tests.Queues.TimedMessages;

namespace LockService.Recipes.Tests.Queues.Administration;

/// <summary>Tests how <see cref="BulkMessageEditor"/> purges and redrives messages, including retries after a partial failure.</summary>
public sealed class BulkMessageEditorTests
{
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_hour = TimeSpan.FromHours(1);
    private static readonly TimeSpan s_latency = TimeSpan.FromMilliseconds(20);

    /// <summary>Five round trips, after which a bulk change has read its messages but has not changed them.</summary>
    private static readonly TimeSpan s_untilFirstWrite = 5 * 2 * s_latency;

    [Fact]
    public Task Purge_deletes_messages_in_the_given_state_and_keeps_leased_ones() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await queues.SetAsync("q", new QueueSettings { MaxDeliveries = 1 }, StateCondition.None, null, CancellationToken.None);
            await queues.EnqueueAsync("q", TestMessages.Bodies([.. Enumerable.Range(0, 100)]), CancellationToken.None);
            await queues.EnqueueAsync("q", [new NewMessage(TestMessages.Bodies(100)[0]) { Delay = s_lease }], null, CancellationToken.None);
            IReadOnlyList<LeasedMessage> leased = await queues.DequeueAsync("q", 2, TimeSpan.Zero, s_lease, CancellationToken.None);
            Assert.Empty(await queues.NackAsync("q", [leased[0].LeaseId], TimeSpan.Zero, CancellationToken.None));

            Assert.Equal(1, await queues.Messages.PurgeAsync("q", MessageState.Dead, null, CancellationToken.None));
            Assert.Equal(98, await queues.Messages.PurgeAsync("q", MessageState.Ready, null, CancellationToken.None));
            Assert.Equal((0L, 1L, 1L, 0L), Counts(await queues.GetAsync("q", CancellationToken.None)));
            Assert.Equal(1, await queues.Messages.PurgeAsync("q", null, null, CancellationToken.None));
            Assert.Equal((0L, 0L, 1L, 0L), Counts(await queues.GetAsync("q", CancellationToken.None)));
            Assert.Null(await queues.Messages.PurgeAsync("none", null, null, CancellationToken.None));
        });

    [Fact]
    public Task Purge_keeps_the_messages_that_are_enqueued_while_it_runs() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance slow = cluster.StartWithoutSweeps(network: network);
            QueueRecipe fast = cluster.Start().Queues;
            await PutAsync(slow.Queues, Message(0) with { Priority = 9 }, Message(1));

            // Priority 9 is read after priority 0.
            network.Latency = s_latency;
            Task<long?> purge = slow.Queues.Messages.PurgeAsync("q", null, null, default);
            await cluster.PassAsync(3 * 2 * s_latency);
            await PutAsync(fast, Message(2) with { Priority = 9 });

            Assert.Equal(2, await purge);
            Assert.Equal([2], await NumbersAsync(fast));
        });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public Task Retried_purge_with_the_same_key_deletes_nothing_more(int ready) =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            var key = new KeyedRequest("test", "k", new byte[32]);
            await queues.EnqueueAsync(
                "q",
                [new NewMessage(TestMessages.Bodies(0)[0]) { Delay = ready == 0 ? s_lease : TimeSpan.Zero }],
                null,
                CancellationToken.None
            );
            Assert.Equal(ready, await queues.Messages.PurgeAsync("q", MessageState.Ready, key, CancellationToken.None));
            await queues.EnqueueAsync("q", TestMessages.Bodies(1), CancellationToken.None);

            Assert.Equal(ready, await queues.Messages.PurgeAsync("q", MessageState.Ready, key, CancellationToken.None));

            Assert.Equal(1, (await queues.GetAsync("q", CancellationToken.None))!.Ready);
        });

    [Fact]
    public Task Partly_applied_purge_reports_an_unknown_outcome() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            QueueRecipe queues = cluster.Start(network: network).Queues;
            QueueRecipe onlooker = cluster.Start().Queues;
            await queues.EnqueueAsync(
                "q",
                [.. Enumerable.Range(0, 10).Select(priority => new NewMessage(TestMessages.Bodies(priority)[0]) { Priority = priority })],
                null,
                CancellationToken.None
            );
            // Wait for the initial sweeps, so that the fault hits a read of the purge.
            await cluster.PassAsync(TimeSpan.FromSeconds(5));
            network.Latency = s_latency;
            Task<long?> purge = queues.Messages.PurgeAsync("q", MessageState.Ready, null, CancellationToken.None);
            await Eventually.TrueAsync("some are removed", async () => (await onlooker.GetAsync("q", CancellationToken.None))!.Ready < 8);

            network.CutBeforeForwarding(RequestKind.MultiRead);
            network.Refuse(TimeSpan.FromSeconds(8));

            OutcomeUnknownException told = await Assert.ThrowsAsync<OutcomeUnknownException>(() => purge);
            Assert.IsType<StoreUnavailableException>(told.InnerException);
        });

    [Theory]
    [InlineData("purge")]
    [InlineData("redrive")]
    public Task Stalled_bulk_change_has_no_effect_after_its_retry_has_succeeded(string request) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            (QueueRecipe a, QueueRecipe b) = (cluster.Start(network: network).Queues, cluster.Start().Queues);
            await a.SetAsync("q", new QueueSettings { MaxDeliveries = 1 }, StateCondition.None, null, default);
            await AddDeadLettersAsync(75);
            await AddDeadLettersAsync(75);
            network.Stall(s_second / 2, ProxyDirections.ToClient);
            Task<long?> stalled = ChangeAsync(a);

            Assert.Equal(150, await ChangeAsync(b));
            await b.Messages.PurgeAsync("q", null, null, default);
            await AddDeadLettersAsync(90);
            await AddDeadLettersAsync(90);

            Assert.Equal(150, await stalled);
            Assert.Equal(180, (await b.GetAsync("q", default))!.DeadLettered);

            Task<long?> ChangeAsync(QueueRecipe queues) =>
                request == "purge"
                    ? queues.Messages.PurgeAsync("q", null, Caller.Key(request, "key"), default)
                    : queues.Messages.RedriveAsync("q", null, Caller.Key(request, "key"), default);

            async Task AddDeadLettersAsync(int count)
            {
                await b.EnqueueAsync("q", TestMessages.Bodies([.. Enumerable.Range(0, count)]), default);
                IReadOnlyList<LeasedMessage> leased = await b.DequeueAsync("q", count, TimeSpan.Zero, s_hour, default);
                await b.NackAsync("q", [.. leased.Select(message => message.LeaseId)], TimeSpan.Zero, default);
            }
        });

    [Fact]
    public Task Retry_finishes_a_purge_whose_first_write_committed_late() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            QueueRecipe queues = instance.Queues;
            await queues.EnqueueAsync("q", TestMessages.Bodies([.. Enumerable.Range(0, 100)]), default);
            await queues.EnqueueAsync("q", TestMessages.Bodies([.. Enumerable.Range(100, 100)]), default);
            network.StallAtNext(RequestKind.Multi, 3 * s_second);
            await Assert.ThrowsAsync<OutcomeUnknownException>(PurgeAsync);

            Assert.InRange((await PurgeAsync())!.Value, 1, 199);

            Assert.Equal(0, (await queues.GetAsync("q", default))!.Ready);

            Task<long?> PurgeAsync() => queues.Messages.PurgeAsync("q", null, Caller.Key("purge", "key"), default);
        });

    [Fact]
    public Task Redrive_that_fails_at_one_message_after_a_conflict_leaves_the_later_ones_dead() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance slow = cluster.StartWithoutSweeps(network: network);
            QueueRecipe fast = cluster.Start().Queues;
            await ConfigureAsync(fast, new QueueSettings { MaxDeliveries = 1 });
            IReadOnlyList<string> ids = await PutAsync(slow.Queues, Message(0), Message(1), Message(2), Message(3));
            Assert.Empty(await fast.NackAsync("q", await LeaseAsync(fast, count: 4), TimeSpan.Zero, default));
            QueueTree tree = await TreeAsync(cluster);
            await cluster.Observer.AllowOnlyAsync(tree.Delivery(DeliveryId.MessageOf(tree.Incarnation, ids[2])!.Value), Permissions.Read);

            network.Latency = s_latency;
            Task<long?> redrive = slow.Queues.Messages.RedriveAsync("q", null, null, default);
            await cluster.PassAsync(s_untilFirstWrite);
            Assert.Equal(MessageChangeResult.Done, await fast.Messages.RemoveAsync("q", ids[0], isForced: false, null, default));

            await Assert.ThrowsAsync<OutcomeUnknownException>(() => redrive);
            Assert.Equal([1], await NumbersAsync(fast));
        });

    [Fact]
    public Task Purge_reports_an_unknown_outcome_if_one_deletion_is_rejected_and_the_reply_to_a_later_one_is_lost() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance slow = cluster.StartWithoutSweeps(network: network);
            QueueRecipe fast = cluster.Start().Queues;
            await PutAsync(slow.Queues, Message(0));
            IReadOnlyList<string> ids = await PutAsync(fast, Message(1) with { Delay = s_hour }, Message(2) with { Delay = s_hour });
            QueueTree tree = await TreeAsync(cluster);

            // A conflict on message 2 splits the write, and an ACL rejects the deletion of message 1.
            network.Latency = s_latency;
            Task<long?> purge = slow.Queues.Messages.PurgeAsync("q", null, null, default);
            await cluster.PassAsync(s_untilFirstWrite);
            Assert.Equal(MessageChangeResult.Done, await fast.Messages.RemoveAsync("q", ids[1], isForced: false, null, default));
            await cluster.Observer.AllowOnlyAsync(tree.Segment(QueueFolder.Delayed, new SegmentName(0, 0)), Permissions.Read);

            // Message 0 takes one more attempt, because the instance does not know that the directory of deliveries exists.
            var nodes = new QueueNodes(cluster.Observer, "q");
            await Eventually.TrueAsync("message 0 is deleted", async () => await nodes.CountAsync(QueueFolder.Messages) == 1);
            network.Cut();
            network.Refuse(8 * s_second);

            await Assert.ThrowsAsync<OutcomeUnknownException>(() => purge);
        });

    private static (long, long, long, long) Counts(QueueState? queue) => (queue!.Ready, queue.Delayed, queue.Leased, queue.DeadLettered);
}
