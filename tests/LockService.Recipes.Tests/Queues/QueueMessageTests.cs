using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Store.Requests;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Queues;

/// <summary>An operator's view of messages and operations on them.</summary>
public sealed class QueueMessageTests
{
    private static readonly CancellationToken s_never = CancellationToken.None;
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_wait = TimeSpan.FromSeconds(30);

    [Fact]
    public Task Message_keeps_its_last_five_deliveries_even_as_a_dead_letter() =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe queues = site.Start().Queues;
            await queues.SetAsync("q", new QueueSettings { MaxDeliveries = 7 }, StateCondition.None, null, s_never);
            string id = (await queues.EnqueueAsync("q", TestMessages.Bodies(1), s_never))[0];
            for (int i = 1; i <= 7; i++)
            {
                TimeSpan lease = i == 6 ? TimeSpan.FromSeconds(1) : s_lease;
                LeasedMessage message = Assert.Single(
                    await queues.DequeueAsync("q", 1, s_wait, lease, null, s_never, owner: $"consumer {i}")
                );
                if (i != 6)
                {
                    Assert.Empty(await queues.NackAsync("q", [message.LeaseId], TimeSpan.Zero, s_never, $"reason {i}"));
                }
            }

            SeenMessage dead = (await queues.Messages.FindAsync("q", id, s_never))!;

            Assert.Equal((MessageState.Dead, 7), (dead.State, dead.DeliveryCount));
            Assert.Equal(
                [
                    ("consumer 3", DeliveryEnd.Failed, "reason 3"),
                    ("consumer 4", DeliveryEnd.Failed, "reason 4"),
                    ("consumer 5", DeliveryEnd.Failed, "reason 5"),
                    ("consumer 6", DeliveryEnd.Expired, null),
                    ("consumer 7", DeliveryEnd.Failed, "reason 7"),
                ],
                dead.Deliveries.Select(delivery => (delivery.Owner, delivery.Ended, delivery.Reason))
            );
            Assert.Equal(dead.Deliveries.OrderBy(delivery => delivery.AtMs), dead.Deliveries);
            // A redrive resets the delivery count but keeps the history.
            Assert.Equal(1, await queues.Messages.RedriveAsync("q", [id, "another"], null, s_never));
            Assert.Equal(1, Assert.Single(await queues.DequeueAsync("q", 1, s_wait, s_lease, s_never)).DeliveryCount);
            Assert.Equal("reason 7", (await queues.Messages.FindAsync("q", id, s_never))!.Deliveries[^2].Reason);
        });

    /// <summary>The nack's transaction must stay below 1 MiB, because ZooKeeper closes the connection on a larger request.</summary>
    [Fact]
    public Task Repeated_nack_of_100_messages_with_the_longest_reasons_and_owners_fits_in_a_transaction() =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe queues = site.Start().Queues;
            // The last nack turns the messages into dead letters. For each one, the transaction creates and deletes a znode that notifies
            // event streams, and its path contains the queue's name. So use a name that is very long when escaped.
            string queue = string.Concat(Enumerable.Repeat("\U00020000", 50));
            await queues.SetAsync(queue, new QueueSettings { MaxDeliveries = 6 }, StateCondition.None, null, s_never);
            await queues.EnqueueAsync(queue, TestMessages.Bodies([.. Enumerable.Range(0, 100)]), s_never);
            string reason = string.Concat(Enumerable.Repeat("\u20ac", 1_000));
            string owner = string.Concat(Enumerable.Repeat("\U0001F600", 200));
            for (int i = 0; i < 6; i++)
            {
                var leases = new List<string>();
                while (leases.Count < 100)
                {
                    leases.AddRange(
                        (await queues.DequeueAsync(queue, 100, s_wait, s_lease, null, s_never, owner: owner)).Select(message =>
                            message.LeaseId
                        )
                    );
                }

                Assert.Empty(await queues.NackAsync(queue, leases, TimeSpan.Zero, s_never, reason));
            }

            SeenMessage first = (await queues.Messages.ListAsync(queue, MessageState.Dead, "", 1, s_never))!.Items[0];
            Assert.Equal([null, null, null, null, reason], first.Deliveries.Select(delivery => delivery.Reason));
        });

    [Fact]
    public Task Operator_can_change_the_delay_of_a_message_unless_it_is_leased() =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe queues = site.Start().Queues;
            QueueMessages messages = queues.Messages;
            string id = (await queues.EnqueueAsync("q", TestMessages.Bodies(1), s_never))[0];
            Assert.Equal((MessageChange.Done, id), await messages.ChangeAsync("q", id, TimeSpan.FromMinutes(5), null, null, s_never));
            SeenMessage delayed = (await messages.FindAsync("q", id, s_never))!;
            Assert.Equal(MessageState.Delayed, delayed.State);
            Assert.InRange((delayed.AvailableAt!.Value - delayed.EnqueuedAt).TotalSeconds, 299, 302);
            Assert.Empty(await queues.DequeueAsync("q", 1, s_wait, s_lease, s_never));

            Assert.Equal((MessageChange.Done, id), await messages.ChangeAsync("q", id, TimeSpan.Zero, null, null, s_never));

            LeasedMessage leased = Assert.Single(await queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, s_never));
            Assert.Equal((MessageChange.Leased, id), await messages.ChangeAsync("q", id, TimeSpan.Zero, null, null, s_never));
            Assert.Equal(MessageChange.Leased, await messages.RemoveAsync("q", id, isForced: false, null, s_never));
            Assert.Equal(MessageChange.Done, await messages.RemoveAsync("q", id, isForced: true, null, s_never));
            Assert.Equal([leased.LeaseId], await queues.AckAsync("q", [leased.LeaseId], s_never));
            Assert.Equal(MessageChange.NotFound, await messages.RemoveAsync("q", id, isForced: true, null, s_never));
            Assert.Equal((MessageChange.NotFound, id), await messages.ChangeAsync("q", id, TimeSpan.Zero, null, null, s_never));
        });

    [Fact]
    public Task Priority_change_keeps_the_history_and_group_of_a_message() =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe queues = site.Start().Queues;
            IReadOnlyList<string> ids = await queues
                .EnqueueAsync(
                    "q",
                    [.. TestMessages.Bodies(1, 2, 3).Select(body => new NewMessage(body) { GroupId = $"{body.Length}" })],
                    null,
                    s_never
                )
                .IdsAsync();
            LeasedMessage first = Assert.Single(await queues.DequeueAsync("q", 3, TimeSpan.Zero, s_lease, s_never));
            Assert.Empty(await queues.NackAsync("q", [first.LeaseId], TimeSpan.FromMinutes(1), s_never, "why"));

            (MessageChange change, string id) = await queues.Messages.ChangeAsync("q", ids[0], null, 9, null, s_never);

            Assert.Equal(MessageChange.Done, change);
            Assert.Null(await queues.Messages.FindAsync("q", ids[0], s_never));
            SeenMessage moved = (await queues.Messages.FindAsync("q", id, s_never))!;
            Assert.Equal(
                (9, MessageState.Delayed, 1, "why", (string?)"1"),
                (moved.Priority, moved.State, moved.DeliveryCount, moved.Deliveries[0].Reason, moved.GroupId)
            );
            // The message still blocks its group.
            LeasedMessage next = Assert.Single(await queues.DequeueAsync("q", 3, TimeSpan.FromMinutes(2), s_lease, s_never));
            Assert.Equal((1, 2, id), (TestMessages.Number(next), next.DeliveryCount, next.MessageId));
        });

    [Fact]
    public Task Purge_deletes_messages_in_the_given_state_and_keeps_leased_ones() =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe queues = site.Start().Queues;
            await queues.SetAsync("q", new QueueSettings { MaxDeliveries = 1 }, StateCondition.None, null, s_never);
            await queues.EnqueueAsync("q", TestMessages.Bodies([.. Enumerable.Range(0, 100)]), s_never);
            await queues.EnqueueAsync("q", [new NewMessage(TestMessages.Bodies(100)[0]) { Delay = s_lease }], null, s_never);
            IReadOnlyList<LeasedMessage> leased = await queues.DequeueAsync("q", 2, TimeSpan.Zero, s_lease, s_never);
            Assert.Empty(await queues.NackAsync("q", [leased[0].LeaseId], TimeSpan.Zero, s_never));

            Assert.Equal(1, await queues.Messages.PurgeAsync("q", MessageState.Dead, null, s_never));
            Assert.Equal(98, await queues.Messages.PurgeAsync("q", MessageState.Ready, null, s_never));
            Assert.Equal((0L, 1L, 1L, 0L), Counts(await queues.GetAsync("q", s_never)));
            Assert.Equal(1, await queues.Messages.PurgeAsync("q", null, null, s_never));
            Assert.Equal((0L, 0L, 1L, 0L), Counts(await queues.GetAsync("q", s_never)));
            Assert.Null(await queues.Messages.PurgeAsync("none", null, null, s_never));
        });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public Task Retried_purge_with_the_same_key_deletes_nothing_more(int ready) =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe queues = site.Start().Queues;
            var key = new KeyedRequest("test", "k", new byte[32]);
            await queues.EnqueueAsync(
                "q",
                [new NewMessage(TestMessages.Bodies(0)[0]) { Delay = ready == 0 ? s_lease : TimeSpan.Zero }],
                null,
                s_never
            );
            Assert.Equal(ready, await queues.Messages.PurgeAsync("q", MessageState.Ready, key, s_never));
            await queues.EnqueueAsync("q", TestMessages.Bodies(1), s_never);

            Assert.Equal(ready, await queues.Messages.PurgeAsync("q", MessageState.Ready, key, s_never));

            Assert.Equal(1, (await queues.GetAsync("q", s_never))!.Ready);
        });

    [Fact]
    public Task Partly_applied_purge_reports_an_unknown_outcome() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            QueueRecipe queues = site.Start(network: network).Queues;
            QueueRecipe onlooker = site.Start().Queues;
            await queues.EnqueueAsync(
                "q",
                [.. Enumerable.Range(0, 10).Select(priority => new NewMessage(TestMessages.Bodies(priority)[0]) { Priority = priority })],
                null,
                s_never
            );
            // Wait for the initial sweeps, so that the fault hits a read of the purge.
            await site.PassAsync(TimeSpan.FromSeconds(5));
            Task<long?> purge = queues.Messages.PurgeAsync("q", MessageState.Ready, null, s_never);
            await Eventually.TrueAsync("some are removed", async () => (await onlooker.GetAsync("q", s_never))!.Ready < 8);

            network.CutBeforeForwarding(RequestKind.MultiRead);
            network.Refuse(TimeSpan.FromSeconds(8));

            OutcomeUnknownException told = await Assert.ThrowsAsync<OutcomeUnknownException>(() => purge);
            Assert.IsType<StoreUnavailableException>(told.InnerException);
        });

    [Fact]
    public Task Pause_is_not_starved_by_concurrent_enqueues() =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe queues = site.Start().Queues;
            await queues.EnqueueAsync("q", TestMessages.Bodies(0), s_never);
            bool ends = false;
            Task[] producers =
            [
                .. Enumerable
                    .Range(0, 20)
                    .Select(async number =>
                    {
                        while (!ends)
                        {
                            await queues.EnqueueAsync("q", TestMessages.Bodies(number), s_never);
                        }
                    }),
            ];
            await site.PassAsync(TimeSpan.FromMilliseconds(200));
            TimeSpan began = site.Now;

            for (int i = 0; i < 4; i++)
            {
                await queues.PauseAsync("q", pauses: i % 2 == 0, null, s_never);
            }

            Assert.InRange(site.Now - began, TimeSpan.Zero, TimeSpan.FromSeconds(1));
            ends = true;
            await Task.WhenAll(producers);
        });

    [Fact]
    public Task Paused_queue_accepts_messages_and_delivers_none_on_any_instance() =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe one = site.Start().Queues;
            QueueRecipe two = site.Start().Queues;
            await two.EnqueueAsync("q", TestMessages.Bodies(1, 2, 3), s_never);
            // This dequeue fills the second instance's cache of ready messages, so its next dequeue tries to lease one without first
            // reading that the queue is paused.
            Assert.Single(await two.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, s_never));

            Assert.True((await one.PauseAsync("q", pauses: true, null, s_never))!.IsPaused);

            Assert.Empty(await two.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, s_never));
            Assert.True(two.IsPaused("q"));
            await two.EnqueueAsync("q", TestMessages.Bodies(4), s_never);
            await two.SetAsync("q", new QueueSettings { MaxLength = 9 }, StateCondition.None, null, s_never);
            Assert.True((await two.GetAsync("q", s_never)) is { IsPaused: true, Ready: 3 });
            Task<IReadOnlyList<LeasedMessage>> waiting = two.DequeueAsync("q", 9, s_wait, s_lease, s_never);
            Assert.False((await one.PauseAsync("q", pauses: false, null, s_never))!.IsPaused);
            Assert.Equal([2, 3, 4], (await waiting).Select(TestMessages.Number));
            Assert.Null(await one.PauseAsync("none", pauses: true, null, s_never));
        });

    [Fact]
    public Task Redelivery_backoff_doubles_up_to_its_maximum() =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe queues = site.Start().Queues;
            var settings = new QueueSettings { Backoff = TimeSpan.FromSeconds(10), MaxBackoff = TimeSpan.FromSeconds(30) };
            await queues.SetAsync("q", settings, StateCondition.None, null, s_never);
            await queues.EnqueueAsync("q", TestMessages.Bodies(1), s_never);
            foreach (int seconds in (int[])[10, 20, 30, 30])
            {
                LeasedMessage message = Assert.Single(
                    await queues.DequeueAsync("q", 1, TimeSpan.FromMinutes(1), TimeSpan.FromSeconds(1), s_never)
                );
                Assert.Empty(await queues.NackAsync("q", [message.LeaseId], null, s_never));

                TimeSpan began = site.Now;
                await site.PassAsync(TimeSpan.FromSeconds((seconds / 2.0) - 0.5));
                await Eventually.TrueAsync("it is ready", async () => await queues.GetAsync("q", s_never) is { Ready: 1 });
                Assert.InRange((site.Now - began).TotalSeconds, (seconds / 2.0) - 0.1, seconds + 2);
            }
        });

    [Theory]
    [InlineData(null, 1)]
    [InlineData(0, 0)]
    public Task Nack_backs_off_from_one_second_unless_the_queue_turns_that_off(int? queueSeconds, int firstSeconds) =>
        Scenario.RunAsync(async site =>
        {
            if (queueSeconds is { } configured)
            {
                var settings = new QueueSettings { Backoff = TimeSpan.FromSeconds(configured) };
                await site.Start().Queues.SetAsync("q", settings, StateCondition.None, null, s_never);
            }

            QueueRecipe queues = site.Start().Queues;
            await queues.EnqueueAsync("q", TestMessages.Bodies(1), s_never);
            LeasedMessage message = Assert.Single(await queues.DequeueAsync("q", 1, s_wait, s_lease, s_never));
            foreach (int seconds in (int[])[firstSeconds, 2 * firstSeconds, 4 * firstSeconds])
            {
                Assert.Empty(await queues.NackAsync("q", [message.LeaseId], null, s_never));
                TimeSpan began = site.Now;

                message = Assert.Single(await queues.DequeueAsync("q", 1, s_wait, s_lease, s_never));

                Assert.InRange((site.Now - began).TotalSeconds, (seconds / 2.0) - 0.1, seconds + 0.5);
            }
        });

    [Fact]
    public void Zero_backoff_stays_zero_after_a_thousand_deliveries() =>
        Assert.Equal(TimeSpan.Zero, new QueueSettings { Backoff = TimeSpan.Zero }.BackoffAfter(1_100));

    [Fact]
    public Task Nack_uses_the_settings_written_by_another_instance() =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe one = site.Start().Queues;
            QueueRecipe two = site.Start().Queues;
            await one.EnqueueAsync("q", TestMessages.Bodies(1), s_never);
            LeasedMessage message = Assert.Single(await one.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, s_never));
            // Wait until the first instance has stopped watching the queue, so that no watch event tells it about the new settings.
            await site.PassAsync(TimeSpan.FromSeconds(5));
            await two.SetAsync("q", new QueueSettings { MaxDeliveries = 1 }, StateCondition.None, null, s_never);

            Assert.Empty(await one.NackAsync("q", [message.LeaseId], null, s_never));

            Assert.Equal(1, (await one.GetAsync("q", s_never))!.DeadLettered);
        });

    [Fact]
    public Task Deduplication_key_follows_its_message_through_priority_changes() =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe queues = site.Start().Queues;
            await queues.SetAsync(
                "q",
                new QueueSettings { Deduplicate = DeduplicationScope.UntilAcked },
                StateCondition.None,
                null,
                s_never
            );
            NewMessage[] keyed = [new NewMessage(TestMessages.Bodies(1)[0]) { DeduplicationKey = "k" }];
            string id = (await queues.EnqueueAsync("q", keyed, null, s_never))[0].MessageId;
            foreach (int priority in (int[])[5, 9, 0])
            {
                id = (await queues.Messages.ChangeAsync("q", id, null, priority, null, s_never)).MessageId;
                // Let the sweep run, which deletes expired keys.
                await site.PassAsync(TimeSpan.FromMinutes(2));
                Assert.Equal(id, (await queues.EnqueueAsync("q", keyed, null, s_never))[0].MessageId);
            }

            LeasedMessage message = Assert.Single(await queues.DequeueAsync("q", 9, TimeSpan.Zero, s_lease, s_never));
            Assert.Empty(await queues.AckAsync("q", [message.LeaseId], s_never));
            Assert.NotEqual(id, (await queues.EnqueueAsync("q", keyed, null, s_never))[0].MessageId);
        });

    [Fact]
    public Task Deduplication_key_rejects_duplicates_until_its_message_is_acknowledged_or_expired() =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe queues = site.Start().Queues;
            await queues.SetAsync(
                "q",
                new QueueSettings { Deduplicate = DeduplicationScope.UntilAcked },
                StateCondition.None,
                null,
                s_never
            );
            string first = await EnqueueAsync(TimeSpan.FromDays(1));
            // Longer than the maximum deduplication window plus a sweep interval.
            await site.PassAsync(TimeSpan.FromMinutes(70));
            Assert.Equal(first, await EnqueueAsync(null));
            LeasedMessage message = Assert.Single(await queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, s_never));
            Assert.Equal(first, await EnqueueAsync(null));

            Assert.Empty(await queues.AckAsync("q", [message.LeaseId], s_never));

            string second = await EnqueueAsync(TimeSpan.FromSeconds(1));
            Assert.NotEqual(first, second);
            // An expired message frees its key even before it is deleted.
            await site.PassAsync(TimeSpan.FromSeconds(1.1));
            Assert.NotEqual(second, await EnqueueAsync(null));

            async Task<string> EnqueueAsync(TimeSpan? life) =>
                (
                    await queues.EnqueueAsync(
                        "q",
                        [new NewMessage(TestMessages.Bodies(1)[0]) { DeduplicationKey = "k", TimeToLive = life }],
                        null,
                        s_never
                    )
                )[0].MessageId;
        });

    private static (long, long, long, long) Counts(QueueState? queue) => (queue!.Ready, queue.Delayed, queue.Leased, queue.DeadLettered);
}
