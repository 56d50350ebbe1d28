using LockService.Simulation.Scenarios;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>What operators see of messages, and do with them.</summary>
public sealed class QueueMessageTests
{
    private static readonly CancellationToken s_never = CancellationToken.None;
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_wait = TimeSpan.FromSeconds(30);

    [Fact]
    public Task A_message_remembers_its_last_five_deliveries_also_as_a_dead_letter() =>
        Scenario.PlayAsync(async site =>
        {
            Queues queues = site.Start().Queues;
            await queues.SetAsync("q", new QueueSettings { MaxDeliveries = 7 }, StateCondition.None, null, s_never);
            string id = (await queues.EnqueueAsync("q", QueueTests.Bodies(1), s_never))[0];
            for (int i = 1; i <= 7; i++)
            {
                TimeSpan lease = i == 6 ? TimeSpan.FromSeconds(1) : s_lease;
                LeasedMessage message = Assert.Single(
                    await queues.DequeueAsync("q", 1, s_wait, lease, null, s_never, owner: $"consumer {i}")
                );
                if (i != 6)
                {
                    Assert.Empty(await queues.NackAsync("q", [message.LeaseId], TimeSpan.Zero, null, s_never, $"reason {i}"));
                }
            }

            SeenMessage dead = (await queues.Messages.FindAsync("q", id, s_never))!;

            Assert.Equal((MessageState.Dead, 7), (dead.State, dead.DeliveryCount));
            Assert.Equal(
                [
                    ("consumer 3", DeliveryEnd.Nacked, "reason 3"),
                    ("consumer 4", DeliveryEnd.Nacked, "reason 4"),
                    ("consumer 5", DeliveryEnd.Nacked, "reason 5"),
                    ("consumer 6", DeliveryEnd.Expired, null),
                    ("consumer 7", DeliveryEnd.Nacked, "reason 7"),
                ],
                dead.Deliveries.Select(delivery => (delivery.Owner, delivery.Ended, delivery.Reason))
            );
            Assert.Equal(dead.Deliveries.OrderBy(delivery => delivery.AtMs), dead.Deliveries);
            // Put back it is as good as new, and still remembers.
            Assert.Equal(1, await queues.Messages.RedriveAsync("q", [id, "another"], 9, null, s_never));
            Assert.Equal(1, Assert.Single(await queues.DequeueAsync("q", 1, s_wait, s_lease, s_never)).DeliveryCount);
            Assert.Equal("reason 7", (await queues.Messages.FindAsync("q", id, s_never))!.Deliveries[^2].Reason);
        });

    /// <summary>ZooKeeper refuses requests of more than 1 MiB, and closes the connection.</summary>
    [Fact]
    public Task A_hundred_messages_are_given_back_with_the_longest_reasons_and_owners_again_and_again() =>
        Scenario.PlayAsync(async site =>
        {
            Queues queues = site.Start().Queues;
            // The name is in the node that tells of dead letters, with each letter escaped.
            string queue = string.Concat(Enumerable.Repeat("\U00020000", 50));
            await queues.SetAsync(queue, new QueueSettings { MaxDeliveries = 6 }, StateCondition.None, null, s_never);
            await queues.EnqueueAsync(queue, QueueTests.Bodies([.. Enumerable.Range(0, 100)]), s_never);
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

                Assert.Empty(await queues.NackAsync(queue, leases, TimeSpan.Zero, null, s_never, reason));
            }

            SeenMessage first = (await queues.Messages.ListAsync(queue, MessageState.Dead, "", 1, s_never))!.Items[0];
            Assert.Equal([null, null, null, null, reason], first.Deliveries.Select(delivery => delivery.Reason));
        });

    [Fact]
    public Task A_message_is_delivered_when_an_operator_wants_it() =>
        Scenario.PlayAsync(async site =>
        {
            Queues queues = site.Start().Queues;
            QueueMessages messages = queues.Messages;
            string id = (await queues.EnqueueAsync("q", QueueTests.Bodies(1), s_never))[0];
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
    public Task A_message_with_another_priority_takes_its_history_along() =>
        Scenario.PlayAsync(async site =>
        {
            Queues queues = site.Start().Queues;
            IReadOnlyList<string> ids = await queues.EnqueueAsync(
                "q",
                [.. QueueTests.Bodies(1, 2, 3).Select(body => new NewMessage(body) { GroupId = $"{body.Length}" })],
                null,
                s_never
            );
            LeasedMessage first = Assert.Single(await queues.DequeueAsync("q", 3, TimeSpan.Zero, s_lease, s_never));
            Assert.Empty(await queues.NackAsync("q", [first.LeaseId], TimeSpan.FromMinutes(1), null, s_never, "why"));

            (MessageChange change, string id) = await queues.Messages.ChangeAsync("q", ids[0], null, 9, null, s_never);

            Assert.Equal(MessageChange.Done, change);
            Assert.Null(await queues.Messages.FindAsync("q", ids[0], s_never));
            SeenMessage moved = (await queues.Messages.FindAsync("q", id, s_never))!;
            Assert.Equal(
                (9, MessageState.Delayed, 1, "why", (string?)"1"),
                (moved.Priority, moved.State, moved.DeliveryCount, moved.Deliveries[0].Reason, moved.GroupId)
            );
            // Its group goes on waiting for it.
            LeasedMessage next = Assert.Single(await queues.DequeueAsync("q", 3, TimeSpan.FromMinutes(2), s_lease, s_never));
            Assert.Equal((1, 2, id), (QueueTests.Number(next), next.DeliveryCount, next.MessageId));
        });

    [Fact]
    public Task A_purge_removes_what_is_in_the_state_and_leaves_what_consumers_have() =>
        Scenario.PlayAsync(async site =>
        {
            Queues queues = site.Start().Queues;
            await queues.SetAsync("q", new QueueSettings { MaxDeliveries = 1 }, StateCondition.None, null, s_never);
            await queues.EnqueueAsync("q", QueueTests.Bodies([.. Enumerable.Range(0, 100)]), s_never);
            await queues.EnqueueAsync("q", [new NewMessage(QueueTests.Bodies(100)[0]) { Delay = s_lease }], null, s_never);
            IReadOnlyList<LeasedMessage> leased = await queues.DequeueAsync("q", 2, TimeSpan.Zero, s_lease, s_never);
            Assert.Empty(await queues.NackAsync("q", [leased[0].LeaseId], TimeSpan.Zero, null, s_never));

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
    public Task A_purge_that_is_repeated_removes_nothing_more(int ready) =>
        Scenario.PlayAsync(async site =>
        {
            Queues queues = site.Start().Queues;
            var key = new KeyedRequest("test", "k", new byte[32]);
            await queues.EnqueueAsync(
                "q",
                [new NewMessage(QueueTests.Bodies(0)[0]) { Delay = ready == 0 ? s_lease : TimeSpan.Zero }],
                null,
                s_never
            );
            Assert.Equal(ready, await queues.Messages.PurgeAsync("q", MessageState.Ready, key, s_never));
            await queues.EnqueueAsync("q", QueueTests.Bodies(1), s_never);

            Assert.Equal(ready, await queues.Messages.PurgeAsync("q", MessageState.Ready, key, s_never));

            Assert.Equal(1, (await queues.GetAsync("q", s_never))!.Ready);
        });

    [Fact]
    public Task A_purge_that_is_cut_off_does_not_tell_that_nothing_was_done() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Queues queues = site.Start(network: network).Queues;
            Queues onlooker = site.Start().Queues;
            await queues.EnqueueAsync(
                "q",
                [.. Enumerable.Range(0, 10).Select(priority => new NewMessage(QueueTests.Bodies(priority)[0]) { Priority = priority })],
                null,
                s_never
            );
            // Nothing else is read then: the first sweeps are over.
            await site.PassAsync(TimeSpan.FromSeconds(5));
            Task<long?> purge = queues.Messages.PurgeAsync("q", MessageState.Ready, null, s_never);
            await Eventually.TrueAsync("some are removed", async () => (await onlooker.GetAsync("q", s_never))!.Ready < 8);

            network.CutBeforeForwarding(RequestKind.MultiRead);
            network.Refuse(TimeSpan.FromSeconds(8));

            EffectUnknownException told = await Assert.ThrowsAsync<EffectUnknownException>(() => purge);
            Assert.IsType<StoreUnavailableException>(told.InnerException);
        });

    [Fact]
    public Task A_queue_can_be_paused_while_many_enqueue() =>
        Scenario.PlayAsync(async site =>
        {
            Queues queues = site.Start().Queues;
            await queues.EnqueueAsync("q", QueueTests.Bodies(0), s_never);
            bool ends = false;
            Task[] producers =
            [
                .. Enumerable
                    .Range(0, 20)
                    .Select(async number =>
                    {
                        while (!ends)
                        {
                            await queues.EnqueueAsync("q", QueueTests.Bodies(number), s_never);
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
    public Task A_paused_queue_takes_messages_and_hands_out_none_on_any_instance() =>
        Scenario.PlayAsync(async site =>
        {
            Queues one = site.Start().Queues;
            Queues two = site.Start().Queues;
            await two.EnqueueAsync("q", QueueTests.Bodies(1, 2, 3), s_never);
            // From here on this instance knows what is ready, and needs not to look.
            Assert.Single(await two.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, s_never));

            Assert.True((await one.PauseAsync("q", pauses: true, null, s_never))!.IsPaused);

            Assert.Empty(await two.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, s_never));
            Assert.True(two.IsPaused("q"));
            await two.EnqueueAsync("q", QueueTests.Bodies(4), s_never);
            await two.SetAsync("q", new QueueSettings { MaxLength = 9 }, StateCondition.None, null, s_never);
            Assert.True((await two.GetAsync("q", s_never)) is { IsPaused: true, Ready: 3 });
            Task<IReadOnlyList<LeasedMessage>> waiting = two.DequeueAsync("q", 9, s_wait, s_lease, s_never);
            Assert.False((await one.PauseAsync("q", pauses: false, null, s_never))!.IsPaused);
            Assert.Equal([2, 3, 4], (await waiting).Select(QueueTests.Number));
            Assert.Null(await one.PauseAsync("none", pauses: true, null, s_never));
        });

    [Fact]
    public Task Messages_come_back_later_each_time_up_to_a_limit() =>
        Scenario.PlayAsync(async site =>
        {
            Queues queues = site.Start().Queues;
            var settings = new QueueSettings { Backoff = TimeSpan.FromSeconds(10), MaxBackoff = TimeSpan.FromSeconds(30) };
            await queues.SetAsync("q", settings, StateCondition.None, null, s_never);
            await queues.EnqueueAsync("q", QueueTests.Bodies(1), s_never);
            foreach (int seconds in (int[])[10, 20, 30, 30])
            {
                LeasedMessage message = Assert.Single(
                    await queues.DequeueAsync("q", 1, TimeSpan.FromMinutes(1), TimeSpan.FromSeconds(1), s_never)
                );
                if (message.DeliveryCount != 2)
                {
                    // The second time its lease ends by itself.
                    Assert.Empty(await queues.NackAsync("q", [message.LeaseId], null, null, s_never));
                }

                TimeSpan began = site.Now;
                await Eventually.TrueAsync("it is ready", async () => await queues.GetAsync("q", s_never) is { Ready: 1 });
                Assert.InRange((site.Now - began).TotalSeconds, seconds - 0.1, seconds + 2);
            }
        });

    [Fact]
    public void A_queue_without_pauses_between_deliveries_has_none_after_a_thousand() =>
        Assert.Equal(TimeSpan.Zero, new QueueSettings().BackoffAfter(1_100));

    [Fact]
    public Task A_message_that_is_given_back_heeds_settings_that_another_instance_has_made() =>
        Scenario.PlayAsync(async site =>
        {
            Queues one = site.Start().Queues;
            Queues two = site.Start().Queues;
            await one.EnqueueAsync("q", QueueTests.Bodies(1), s_never);
            LeasedMessage message = Assert.Single(await one.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, s_never));
            // From then on the first instance does not follow the queue.
            await site.PassAsync(TimeSpan.FromSeconds(5));
            await two.SetAsync("q", new QueueSettings { MaxDeliveries = 1 }, StateCondition.None, null, s_never);

            Assert.Empty(await one.NackAsync("q", [message.LeaseId], null, null, s_never));

            Assert.Equal(1, (await one.GetAsync("q", s_never))!.DeadLettered);
        });

    [Fact]
    public Task A_key_keeps_others_out_though_its_message_gets_another_priority_again_and_again() =>
        Scenario.PlayAsync(async site =>
        {
            Queues queues = site.Start().Queues;
            await queues.SetAsync(
                "q",
                new QueueSettings { Deduplicate = DeduplicationScope.UntilAcked },
                StateCondition.None,
                null,
                s_never
            );
            NewMessage[] keyed = [new NewMessage(QueueTests.Bodies(1)[0]) { DeduplicationKey = "k" }];
            string id = (await queues.EnqueueAsync("q", keyed, null, s_never))[0];
            foreach (int priority in (int[])[5, 9, 0])
            {
                id = (await queues.Messages.ChangeAsync("q", id, null, priority, null, s_never)).MessageId;
                // The sweep removes keys that hold no more.
                await site.PassAsync(TimeSpan.FromMinutes(2));
                Assert.Equal(id, (await queues.EnqueueAsync("q", keyed, null, s_never))[0]);
            }

            LeasedMessage message = Assert.Single(await queues.DequeueAsync("q", 9, TimeSpan.Zero, s_lease, s_never));
            Assert.Empty(await queues.AckAsync("q", [message.LeaseId], s_never));
            Assert.NotEqual(id, (await queues.EnqueueAsync("q", keyed, null, s_never))[0]);
        });

    [Fact]
    public Task A_key_keeps_others_out_until_its_message_is_done() =>
        Scenario.PlayAsync(async site =>
        {
            Queues queues = site.Start().Queues;
            await queues.SetAsync(
                "q",
                new QueueSettings { Deduplicate = DeduplicationScope.UntilAcked },
                StateCondition.None,
                null,
                s_never
            );
            string first = await EnqueueAsync(TimeSpan.FromDays(1));
            // Longer than the longest window, and than the sweeps need to remove keys.
            await site.PassAsync(TimeSpan.FromMinutes(70));
            Assert.Equal(first, await EnqueueAsync(null));
            LeasedMessage message = Assert.Single(await queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, s_never));
            Assert.Equal(first, await EnqueueAsync(null));

            Assert.Empty(await queues.AckAsync("q", [message.LeaseId], s_never));

            string second = await EnqueueAsync(TimeSpan.FromSeconds(1));
            Assert.NotEqual(first, second);
            // What has had its time is as good as done, also before it is removed.
            await site.PassAsync(TimeSpan.FromSeconds(1.1));
            Assert.NotEqual(second, await EnqueueAsync(null));

            async Task<string> EnqueueAsync(TimeSpan? life) =>
                (
                    await queues.EnqueueAsync(
                        "q",
                        [new NewMessage(QueueTests.Bodies(1)[0]) { DeduplicationKey = "k", TimeToLive = life }],
                        null,
                        s_never
                    )
                )[0];
        });

    private static (long, long, long, long) Counts(QueueState? queue) => (queue!.Ready, queue.Delayed, queue.Leased, queue.DeadLettered);
}
