using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Expiry;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using LockService.Store.Instances;
using LockService.Store.Sweeping;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;
using static LockService.Recipes.Tests.Queues.QueueSteps;
using static LockService.Recipes.Tests.Queues.TimedMessages;

namespace LockService.Recipes.Tests.Queues.Expiry;

/// <summary>
/// Tests that a message's TTL applies in every state and for every operation, and that <see cref="TtlTimers"/> deletes the message on time.
/// </summary>
/// <remarks>Each test ends before the periodic sweep could delete the message.</remarks>
public sealed class MessageTtlTests
{
    private static readonly TimeSpan s_ttl = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_afterTtl = TimeSpan.FromSeconds(3.5);
    private static readonly TimeSpan s_long = TimeSpan.FromSeconds(90);

    /// <summary>What happened to the message before it expired.</summary>
    public static TheoryData<string> States => ["ready", "returned", "nacked with delay", "postponed", "reprioritized", "dead", "paused"];

    [Theory]
    [MemberData(nameof(States))]
    public Task Expired_message_is_deleted_without_any_request(string state) =>
        Scenario.RunAsync(async cluster =>
        {
            await ArrangeAsync(cluster.Start().Queues, state);

            await cluster.PassAsync(s_afterTtl);

            foreach (QueueFolder shelf in Enum.GetValues<QueueFolder>())
            {
                Assert.Equal(0, await new QueueNodes(cluster.Observer, "q").CountAsync(shelf));
            }
        });

    /// <summary>
    /// The instance that would have deleted the message at the end of its TTL has stopped. The message is therefore still stored, and each
    /// operation has to check the TTL itself.
    /// </summary>
    [Theory]
    [MemberData(nameof(States))]
    public Task Expired_message_is_invisible_to_every_operation_before_it_is_deleted(string state) =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance survivor = StartWithoutSweeps(cluster);
            QueueRecipe queues = survivor.Queues;
            CoordinationInstance stopped = cluster.Start();
            string id = await ArrangeAsync(stopped.Queues, state);
            await stopped.DisposeAsync();
            await cluster.PassAsync(s_afterTtl);

            QueueState counts = (await queues.GetAsync("q", default))!;
            Assert.Equal((0, 0, 0, null), (counts.Ready, counts.Delayed, counts.DeadLettered, counts.OldestAge));
            foreach (MessageState listed in Enum.GetValues<MessageState>())
            {
                Assert.Empty((await queues.Messages.ListAsync("q", listed, "", 10, default))!.Items);
            }

            Assert.Null(await queues.Messages.FindAsync("q", id, default));
            Assert.Equal(
                MessageChangeResult.NotFound,
                (await queues.Messages.ChangeAsync("q", id, TimeSpan.Zero, 7, null, default)).Change
            );
            Assert.Equal(MessageChangeResult.NotFound, await queues.Messages.RemoveAsync("q", id, isForced: false, null, default));
            Assert.Equal(0, await queues.Messages.RedriveAsync("q", null, null, default));
            Assert.Equal(0, await queues.Messages.PurgeAsync("q", null, null, default));
            Assert.Equal(1, await new QueueNodes(cluster.Observer, "q").CountAsync(QueueFolder.Messages));
        });

    [Theory]
    [MemberData(nameof(States))]
    public Task Expired_message_frees_its_capacity_deduplication_key_and_group_after_its_instance_stopped(string state) =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance survivor = StartWithoutSweeps(cluster);
            QueueRecipe queues = survivor.Queues;
            CoordinationInstance stopped = cluster.Start();
            string expired = await ArrangeAsync(stopped.Queues, state, maxLength: 1);
            await stopped.DisposeAsync();
            await cluster.PassAsync(s_afterTtl);
            Assert.Equal(1, await new QueueNodes(cluster.Observer, "q").CountAsync(QueueFolder.Messages));

            string next = (await queues.EnqueueAsync("q", [Grouped(2) with { DeduplicationKey = "k" }], null, default))[0].MessageId;
            await queues.PauseAsync("q", pauses: false, null, default);

            Assert.NotEqual(expired, next);
            Assert.Equal(next, Assert.Single(await queues.DequeueAsync("q", 9, TimeSpan.FromSeconds(1), s_long, default)).MessageId);
        });

    [Theory]
    [InlineData("nacked with delay", 0)]
    [InlineData("nacked with delay", 1)]
    [InlineData("dead", 0)]
    [InlineData("dead", 1)]
    public Task Waiting_consumer_gets_the_next_message_of_the_group_when_the_blocking_one_expires(string state, int consumer) =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe[] instances = [cluster.Start().Queues, cluster.Start().Queues];
            await ArrangeAsync(instances[0], state);
            TimeSpan begin = cluster.Now;
            await instances[0].EnqueueAsync("q", [Grouped(2)], null, default);

            IReadOnlyList<LeasedMessage> next = await instances[consumer].DequeueAsync("q", 9, s_long, s_long, default);

            Assert.Equal(2, TestMessages.Number(Assert.Single(next)));
            Assert.Equal(s_ttl.TotalSeconds, (cluster.Now - begin).TotalSeconds, tolerance: 0.4);
        });

    [Theory]
    [InlineData("ack")]
    [InlineData("nack")]
    [InlineData("timeout")]
    public Task Leased_message_past_its_ttl_cannot_be_extended_and_is_deleted_when_its_lease_ends(string end) =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await queues.SetAsync("q", Settings(maxDeliveries: 1), StateCondition.None, null, default);
            await queues.EnqueueAsync("q", [Grouped(1) with { TimeToLive = s_ttl }, Grouped(2)], null, default);
            string[] lease = [Assert.Single(await queues.DequeueAsync("q", 9, TimeSpan.Zero, 2 * s_ttl, default)).LeaseId];
            await cluster.PassAsync(s_afterTtl);

            ExtendResult extended = await queues.ExtendAsync("q", lease, s_long, default);
            Assert.Equal(lease, extended.Lost);
            Assert.Empty(extended.OutOfTime);
            Assert.Equal(1, (await queues.GetAsync("q", default))!.Leased);
            Assert.Empty(await queues.DequeueAsync("q", 9, TimeSpan.Zero, s_long, default));
            switch (end)
            {
                case "ack":
                    Assert.Empty(await queues.AckAsync("q", lease, default));
                    break;
                case "nack":
                    Assert.Empty(await queues.NackAsync("q", lease, s_long, default));
                    break;
                default:
                    await cluster.PassAsync(s_ttl);
                    break;
            }

            Assert.Equal(1, await new QueueNodes(cluster.Observer, "q").CountAsync(QueueFolder.Messages));
            Assert.Equal(2, TestMessages.Number(Assert.Single(await queues.DequeueAsync("q", 9, TimeSpan.Zero, s_long, default))));
        });

    [Fact]
    public Task Instance_that_has_just_started_does_not_deliver_an_expired_message() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance timekeeper = StartWithoutSweeps(cluster);
            CoordinationInstance stopped = cluster.Start();
            await ArrangeAsync(stopped.Queues, "ready");
            await stopped.DisposeAsync();
            await cluster.PassAsync(s_afterTtl);
            Assert.Equal(1, await new QueueNodes(cluster.Observer, "q").CountAsync(QueueFolder.Messages));
            await using CoordinationInstance fresh = cluster.StartWithoutSweeps();

            Task<IReadOnlyList<LeasedMessage>> dequeue = fresh.Queues.DequeueAsync("q", 1, TimeSpan.Zero, s_long, default);
            await cluster.PassAsync(TimeSpan.FromMilliseconds(200));
            fresh.Get<SharedClock>().Start(() => false);

            Assert.Empty(await dequeue);
        });

    [Fact]
    public Task Instance_that_has_just_started_does_not_extend_the_lease_of_an_expired_message() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await ArrangeAsync(queues, "ready");
            string[] lease = [Assert.Single(await queues.DequeueAsync("q", 1, TimeSpan.Zero, s_long, default)).LeaseId];
            await cluster.PassAsync(s_afterTtl);
            await using CoordinationInstance fresh = cluster.StartWithoutSweeps();

            Task<ExtendResult> extend = fresh.Queues.ExtendAsync("q", lease, s_long, default);
            await cluster.PassAsync(TimeSpan.FromMilliseconds(200));
            fresh.Get<SharedClock>().Start(() => false);

            Assert.Equal(lease, (await extend).Lost);
        });

    [Fact]
    public Task Messages_with_different_ttls_in_several_segments_are_each_deleted_on_time() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            NewMessage[] hundred =
            [
                .. Enumerable.Range(0, 100).Select(i => new NewMessage(TestMessages.Bodies(i)[0]) { TimeToLive = s_ttl * (2 - (i % 2)) }),
            ];
            for (int i = 0; i < 12; i++)
            {
                await queues.EnqueueAsync("q", hundred, null, default);
            }

            await cluster.PassAsync(s_afterTtl);
            Assert.Equal(600, await new QueueNodes(cluster.Observer, "q").CountAsync(QueueFolder.Messages));
            await cluster.PassAsync(s_ttl);
            Assert.Equal(0, await new QueueNodes(cluster.Observer, "q").CountAsync(QueueFolder.Messages));
        });

    [Fact]
    public Task Message_that_expires_during_an_outage_is_deleted_afterwards() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = StartWithClock(cluster, network);
            await PutAsync(instance.Queues, Message(1) with { TimeToLive = TimeSpan.FromSeconds(1) });

            network.Refuse(TimeSpan.FromSeconds(6));
            network.Cut();
            await cluster.PassAsync(TimeSpan.FromSeconds(15));

            Assert.Equal(0, await new QueueNodes(cluster.Observer, "q").CountAsync(QueueFolder.Messages));
        });

    [Fact]
    public Task Leased_message_past_its_ttl_stays_visible_and_keeps_its_deduplication_key() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            string id = await ArrangeAsync(queues, "ready");
            await LeaseAsync(queues);

            await cluster.PassAsync(s_afterTtl);

            Assert.Single((await queues.Messages.ListAsync("q", MessageState.Leased, "", 10, default))!.Items);
            Assert.Equal(MessageChangeResult.Leased, await queues.Messages.RemoveAsync("q", id, isForced: false, null, default));
            Assert.Equal([id], await PutAsync(queues, Grouped(2) with { DeduplicationKey = "k" }));
        });

    [Fact]
    public Task Message_that_is_leased_after_its_segment_was_listed_for_expiry_is_not_deleted() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(network: network);
            QueueRecipe other = cluster.Start().Queues;
            await PutAsync(other, Message(1) with { TimeToLive = s_ttl });
            QueueTree tree = await TreeAsync(cluster);
            await cluster.PassAsync(s_ttl - TimeSpan.FromMilliseconds(200));
            network.Stall(TimeSpan.FromMilliseconds(500), ProxyDirections.ToClient);

            Task<int> expiring = instance.Get<TtlTimers>().ExpireNowAsync(tree, new SegmentName(0, 0), default);
            string[] lease = await LeaseAsync(other);

            Assert.Equal(1, await expiring);
            Assert.Empty(await other.AckAsync("q", lease, default));
        });

    [Fact]
    public Task Expired_message_is_deleted_although_another_one_in_the_same_write_has_just_been_deleted() =>
        Scenario.RunAsync(cluster => RaceAsync(cluster, roundTrips: 5, async (slow, fast, pause) =>
            {
                NewMessage expiring = Message(1) with { TimeToLive = TimeSpan.FromMilliseconds(500) };
                await PutAsync(slow.Queues, expiring, expiring);
                var nodes = new QueueNodes(cluster.Observer, "q");
                string path = (await nodes.PathsAsync(QueueFolder.Messages))[0];
                await cluster.PassAsync(expiring.TimeToLive.Value + pause);

                // An instance would start a timer of its own. This deletion may come too late, so its result is ignored.
                await cluster.Observer.CommitAsync(new Transaction().Delete(path));
                await cluster.PassAsync(s_late);

                Assert.Equal(0, await nodes.CountAsync(QueueFolder.Messages));
            }));

    /// <summary>Two batches of 60 are more than the cache holds for one group.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(60)]
    public Task Cached_messages_that_have_expired_but_cannot_be_deleted_are_skipped(int batchSize) =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            NewMessage[] batch = [.. Enumerable.Repeat(Grouped(1) with { TimeToLive = s_ttl }, batchSize)];
            await PutAsync(queues, [Message(0) with { TimeToLive = s_ttl }, .. batch]);
            await PutAsync(queues, [.. batch, Grouped(2)]);
            Assert.Empty(await queues.NackAsync("q", await LeaseAsync(queues), TimeSpan.Zero, default));
            await cluster.Observer.AllowOnlyAsync(
                (await TreeAsync(cluster)).Segment(QueueFolder.Messages, new SegmentName(0, 0)),
                Permissions.All & ~Permissions.Delete
            );

            await cluster.PassAsync(s_afterTtl);

            Assert.Equal([2], await NumbersAsync(queues));
        });

    [Fact]
    [Trait("Category", "Integration")]
    public Task Expired_message_beyond_100000_timers_is_hidden_and_left_to_the_sweep() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = StartWithClock(cluster);
            await PutAsync(instance.Queues, Message(1) with { TimeToLive = TimeSpan.FromHours(1) });
            QueueTree tree = await TreeAsync(cluster);
            TtlTimers ttls = instance.Get<TtlTimers>();
            for (long segment = 1; segment < 100_000; segment++)
            {
                ttls.Track(tree, new MessageName(0, segment * SegmentName.Size, ExpiresAt: ttls.Now + 3_600_000));
            }

            await PutAsync(instance.Queues, Message(2) with { TimeToLive = s_ttl, Priority = 1 });
            await cluster.PassAsync(s_afterTtl);

            var nodes = new QueueNodes(cluster.Observer, "q");
            Assert.Equal([1], await NumbersAsync(instance.Queues));
            Assert.Equal(2, await nodes.CountAsync(QueueFolder.Messages));
            await instance.Get<SweepRunner>().RunAsync(default);
            await cluster.PassAsync(s_late);
            Assert.Equal(1, await nodes.CountAsync(QueueFolder.Messages));
        });

    /// <summary>
    /// Starts an instance that only keeps the shared clock running. A fully started instance would sweep and take over the TTL timers when
    /// another instance stops.
    /// </summary>
    private static CoordinationInstance StartWithoutSweeps(VirtualCluster cluster)
    {
        CoordinationInstance instance = cluster.StartWithoutSweeps();
        instance.Get<SharedClock>().Start(() => true);
        return instance;
    }

    /// <summary>Enqueues a message with a TTL, a group and a deduplication key, and brings it into the state.</summary>
    /// <returns>The message's id.</returns>
    private static async Task<string> ArrangeAsync(QueueRecipe queues, string state, int maxLength = 10)
    {
        QueueSettings settings = Settings(maxDeliveries: state == "dead" ? 1 : 5) with { MaxLength = maxLength };
        await queues.SetAsync("q", settings, StateCondition.None, null, default);
        string id = (await queues.EnqueueAsync("q", [Grouped(1) with { TimeToLive = s_ttl, DeduplicationKey = "k" }], null, default))[
            0
        ].MessageId;
        switch (state)
        {
            case "returned" or "nacked with delay" or "dead":
                LeasedMessage leased = Assert.Single(await queues.DequeueAsync("q", 1, TimeSpan.Zero, s_long, default));
                Assert.Empty(await queues.NackAsync("q", [leased.LeaseId], state == "returned" ? TimeSpan.Zero : s_long, default));
                break;
            case "postponed":
                Assert.Equal(MessageChangeResult.Done, (await queues.Messages.ChangeAsync("q", id, s_long, null, null, default)).Change);
                break;
            case "reprioritized":
                id = (await queues.Messages.ChangeAsync("q", id, null, 5, null, default)).MessageId;
                break;
            case "paused":
                await queues.PauseAsync("q", pauses: true, null, default);
                break;
        }

        return id;
    }

    private static QueueSettings Settings(int maxDeliveries) =>
        new()
        {
            MaxDeliveries = maxDeliveries,
            OnDeadLetter = DeadLetterEffect.Stop,
            Deduplicate = DeduplicationScope.UntilAcked,
        };

    private static NewMessage Grouped(int number) => new(TestMessages.Bodies(number)[0]) { GroupId = "g" };
}
