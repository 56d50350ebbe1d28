using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Dequeueing;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using Xunit;

namespace LockService.Recipes.Tests.Queues.Dequeueing;

/// <summary>
/// Tests that <see cref="MessageGroups"/> delivers the messages of one group one at a time, and different groups in parallel.
/// </summary>
public sealed class MessageGroupsTests
{
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_wait = TimeSpan.FromSeconds(30);

    [Fact]
    public Task Only_one_message_per_group_is_leased_at_a_time() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe one = cluster.Start().Queues;
            QueueRecipe two = cluster.Start().Queues;
            await one.EnqueueAsync(
                "q",
                [Message(1, "a"), Message(2, "a"), Message(3, "b"), Message(4, null), Message(5, "b")],
                null,
                CancellationToken.None
            );

            IReadOnlyList<LeasedMessage> first = await one.DequeueAsync("q", 9, TimeSpan.Zero, s_lease, CancellationToken.None);

            Assert.Equal([1, 3, 4], first.Select(TestMessages.Number));
            Assert.Empty(await two.DequeueAsync("q", 9, TimeSpan.Zero, s_lease, CancellationToken.None));
            // A consumer that waits at another instance receives the group's next message.
            Task<IReadOnlyList<LeasedMessage>> waiting = two.DequeueAsync("q", 9, s_wait, s_lease, CancellationToken.None);
            Assert.Empty(await one.AckAsync("q", [first[0].LeaseId], CancellationToken.None));
            Assert.Equal(2, TestMessages.Number(Assert.Single(await waiting)));
            Assert.Empty(await one.AckAsync("q", [first[1].LeaseId], CancellationToken.None));
            Assert.Equal(5, TestMessages.Number(Assert.Single(await one.DequeueAsync("q", 9, s_wait, s_lease, CancellationToken.None))));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Returned_message_is_redelivered_before_the_rest_of_its_group(bool expires) =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe one = cluster.Start().Queues;
            QueueRecipe two = cluster.Start().Queues;
            await one.EnqueueAsync("q", [Message(1, "a"), Message(2, "a")], null, CancellationToken.None);
            LeasedMessage first = Assert.Single(
                await one.DequeueAsync("q", 9, TimeSpan.Zero, expires ? TimeSpan.FromSeconds(2) : s_lease, CancellationToken.None)
            );
            if (!expires)
            {
                Assert.Empty(await one.NackAsync("q", [first.LeaseId], TimeSpan.FromSeconds(5), CancellationToken.None));
            }

            Assert.Empty(await two.DequeueAsync("q", 9, TimeSpan.FromSeconds(1), s_lease, CancellationToken.None));

            LeasedMessage again = Assert.Single(await two.DequeueAsync("q", 9, s_wait, s_lease, CancellationToken.None));
            Assert.Equal((1, 2), (TestMessages.Number(again), again.DeliveryCount));
        });

    [Theory]
    [InlineData(DeadLetterEffect.Continue)]
    [InlineData(DeadLetterEffect.Stop)]
    public Task Dead_letter_blocks_its_group_until_redriven_only_if_OnDeadLetter_is_Stop(DeadLetterEffect effect) =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await queues.SetAsync(
                "q",
                new QueueSettings { MaxDeliveries = 1, OnDeadLetter = effect },
                StateCondition.None,
                null,
                CancellationToken.None
            );
            await queues.EnqueueAsync("q", [Message(1, "a"), Message(2, "a")], null, CancellationToken.None);
            LeasedMessage first = Assert.Single(await queues.DequeueAsync("q", 9, TimeSpan.Zero, s_lease, CancellationToken.None));
            Assert.Empty(await queues.NackAsync("q", [first.LeaseId], TimeSpan.Zero, CancellationToken.None));

            IReadOnlyList<LeasedMessage> next = await queues.DequeueAsync("q", 9, TimeSpan.FromSeconds(2), s_lease, CancellationToken.None);

            if (effect == DeadLetterEffect.Continue)
            {
                Assert.Equal([2], next.Select(TestMessages.Number));
                return;
            }

            Assert.Empty(next);
            Assert.Equal(1, await queues.Messages.RedriveAsync("q", null, null, CancellationToken.None));
            LeasedMessage back = Assert.Single(await queues.DequeueAsync("q", 9, s_wait, s_lease, CancellationToken.None));
            Assert.Equal(1, TestMessages.Number(back));
            Assert.Empty(await queues.AckAsync("q", [back.LeaseId], CancellationToken.None));
            Assert.Equal(2, TestMessages.Number(Assert.Single(await queues.DequeueAsync("q", 9, s_wait, s_lease, CancellationToken.None))));
        });

    [Theory]
    [InlineData("remove")]
    [InlineData("purge")]
    [InlineData("expire")]
    public Task Removed_message_does_not_block_its_group(string how) =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            string first = (
                await queues.EnqueueAsync(
                    "q",
                    [Message(1, "a") with { TimeToLive = TimeSpan.FromMinutes(1) }],
                    null,
                    CancellationToken.None
                )
            )[0].MessageId;
            LeasedMessage leased = Assert.Single(await queues.DequeueAsync("q", 9, TimeSpan.Zero, s_lease, CancellationToken.None));
            Assert.Empty(await queues.NackAsync("q", [leased.LeaseId], TimeSpan.Zero, CancellationToken.None));
            switch (how)
            {
                case "remove":
                    Assert.Equal(
                        MessageChangeResult.Done,
                        await queues.Messages.RemoveAsync("q", first, isForced: false, null, CancellationToken.None)
                    );
                    break;
                case "purge":
                    Assert.Equal(1, await queues.Messages.PurgeAsync("q", null, null, CancellationToken.None));
                    break;
                default:
                    // The TTL may end up to a second late.
                    await cluster.PassAsync(TimeSpan.FromSeconds(62));
                    break;
            }

            await queues.EnqueueAsync("q", [Message(2, "a")], null, CancellationToken.None);

            Assert.Equal(2, TestMessages.Number(Assert.Single(await queues.DequeueAsync("q", 9, s_wait, s_lease, CancellationToken.None))));
        });

    /// <summary>The group has more messages than one segment holds, and the reader starts with an empty cache.</summary>
    [Fact]
    public Task Long_group_keeps_its_order_and_does_not_block_other_groups() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe writer = cluster.Start().Queues;
            QueueRecipe reader = cluster.Start().Queues;
            for (int i = 0; i < 1_500; i += 100)
            {
                await writer.EnqueueAsync(
                    "q",
                    [.. Enumerable.Range(i, 100).Select(number => Message(number, "a"))],
                    null,
                    CancellationToken.None
                );
            }

            await writer.EnqueueAsync("q", [Message(-1, "b")], null, CancellationToken.None);

            IReadOnlyList<LeasedMessage> messages = await reader.DequeueAsync("q", 9, s_wait, s_lease, CancellationToken.None);
            Assert.Equal([0, -1], messages.Select(TestMessages.Number));
            for (int i = 1; i < 10; i++)
            {
                Assert.Empty(await (i % 2 == 0 ? reader : writer).AckAsync("q", [messages[0].LeaseId], CancellationToken.None));
                messages = await (i % 3 == 0 ? reader : writer).DequeueAsync("q", 9, s_wait, s_lease, CancellationToken.None);
                Assert.Equal([i], messages.Select(TestMessages.Number));
            }
        });

    /// <summary>
    /// The returned message must be delivered before the rest of its group, but 11,300 messages of that group have a higher priority. A new
    /// instance loads those first, and stops loading at 10,000 undeliverable messages. It can find the returned message only through the
    /// group's znode, which names the message that blocks the group.
    /// </summary>
    [Fact]
    public Task Returned_message_is_found_behind_more_than_10000_messages_of_its_group() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await queues.EnqueueAsync("q", [Message(-1, "a")], null, CancellationToken.None);
            LeasedMessage first = Assert.Single(await queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, CancellationToken.None));
            for (int i = 0; i < 11_300; i += 100)
            {
                await queues.EnqueueAsync(
                    "q",
                    [.. Enumerable.Range(i, 100).Select(number => Message(number, "a") with { Priority = 9 })],
                    null,
                    CancellationToken.None
                );
            }

            Assert.Empty(await queues.NackAsync("q", [first.LeaseId], TimeSpan.Zero, CancellationToken.None));

            Assert.Equal(
                -1,
                TestMessages.Number(
                    Assert.Single(await cluster.Start().Queues.DequeueAsync("q", 1, s_wait, s_lease, CancellationToken.None))
                )
            );
        });

    [Theory]
    [InlineData(1, 100)]
    [InlineData(101, 8)]
    public void Group_holds_100_messages_or_8_once_10000_are_held_and_drops_the_rest(int groupCount, int expected)
    {
        var groups = new MessageGroups();
        MessageName head = default;
        for (int group = 0; group < groupCount; group++)
        {
            head = new MessageName(0, 0, 0, $"{group}");
            groups.SetHead(head);
            for (int number = 1; number <= 101; number++)
            {
                groups.Hold(new ReadyMessage(head with { Number = number }, null));
            }
        }

        Assert.False(groups.Drops(head.Group!, new SegmentName(0, 0)));
        Assert.True(groups.Drops(head.Group!, new SegmentName(0, 1)));
        while (groups.TryAdvance(head, out ReadyMessage? next))
        {
            head = Assert.NotNull(next).Name;
        }

        Assert.Equal(expected, head.Number);
    }

    private static NewMessage Message(int number, string? group) => new(TestMessages.Bodies(number)[0]) { GroupId = group };
}
