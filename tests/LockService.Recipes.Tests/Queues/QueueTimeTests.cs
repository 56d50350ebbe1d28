using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Deliveries;
using LockService.Recipes.Queues.Expiry;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Queues.Transitions;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Testing;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Recipes.Tests.Queues;

/// <summary>Delays and TTLs depend neither on wall clocks nor on the instance that started them.</summary>
public sealed class QueueTimeTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    private static readonly CancellationToken s_never = CancellationToken.None;
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(60);

    /// <summary>How late a delay or TTL may end: one second, as docs/guides/queues.md states, plus a timer tick.</summary>
    private static readonly TimeSpan s_late = TimeSpan.FromSeconds(1.1);

    [Theory]
    [InlineData(-1)]
    [InlineData(1)]
    public Task Wall_clock_error_of_an_hour_affects_no_delay_or_ttl(int hours) =>
        Scenario.RunAsync(async site =>
        {
            Coordination right = site.Start();
            await using var wrong = new Coordination(
                site.Options(),
                new FaultyClock(site.Clock)
                {
                    WallClockError = TimeSpan.FromHours(hours),
                    MonotonicOffset = TimeSpan.FromHours(Math.Abs(hours)),
                },
                NullLoggerFactory.Instance
            );
            await Eventually.TrueAsync("both are there", async () =>
                await wrong.Queues.GetAsync("q", s_never) is null && await right.Queues.GetAsync("q", s_never) is null
            );
            await wrong.Queues.EnqueueAsync("q", [Message(1) with { Delay = TimeSpan.FromSeconds(2) }], null, s_never);
            TimeSpan begin = site.Now;
            await wrong.Queues.EnqueueAsync("short", [Message(2) with { TimeToLive = TimeSpan.FromSeconds(2) }], null, s_never);
            await wrong.Queues.EnqueueAsync("long", [Message(3) with { TimeToLive = TimeSpan.FromMinutes(2) }], null, s_never);

            IReadOnlyList<LeasedMessage> delayed = await right.Queues.DequeueAsync("q", 1, TimeSpan.FromMinutes(2), s_lease, s_never);

            // An error of an hour in either direction would fail one of these assertions.
            Assert.Equal(1, TestMessages.Number(Assert.Single(delayed)));
            Assert.InRange(site.Now - begin, TimeSpan.FromSeconds(2), s_late + TimeSpan.FromSeconds(2));
            await site.PassAsync(s_late);
            Assert.Empty(await right.Queues.DequeueAsync("short", 1, TimeSpan.Zero, s_lease, s_never));
            Assert.Single(await right.Queues.DequeueAsync("long", 1, TimeSpan.Zero, s_lease, s_never));
        });

    [Fact]
    public Task Delay_timers_of_messages_purged_by_another_instance_are_pruned_while_a_valid_timer_fires_on_time() =>
        Scenario.RunAsync(async site =>
        {
            (Coordination instance, QueueRecipe other) = (site.Start(), site.Start().Queues);
            NewMessage[] hundred = [.. Enumerable.Range(0, 100).Select(i => Message(i) with { Delay = TimeSpan.FromHours(1) })];
            await instance.Queues.EnqueueAsync("kept", [Message(1) with { Delay = TimeSpan.FromMinutes(4) }], null, s_never);
            TimeSpan begin = site.Now;

            for (int round = 0; round < 40; round++)
            {
                await instance.Queues.EnqueueAsync("q", hundred, null, s_never);
                Assert.Equal(100, await other.Messages.PurgeAsync("q", MessageState.Delayed, null, s_never));
                Assert.InRange(instance.Get<DelayTimers>().Count, 1, 1_100);
            }

            Assert.Single(await instance.Queues.DequeueAsync("kept", 1, TimeSpan.FromMinutes(10), s_lease, s_never));
            // The "kept" message must become ready after exactly 4 minutes. If its timer had been wrongly pruned, the sweep would have
            // restored the timer, but the message would be a second late. The tolerance is small enough to detect that.
            Assert.Equal(240, (site.Now - begin).TotalSeconds, tolerance: 0.2);
        });

    [Fact]
    public Task Delay_ends_on_time_after_its_instance_has_stopped() =>
        Scenario.RunAsync(async site =>
        {
            Coordination gone = site.Start();
            await gone.Queues.EnqueueAsync("q", [Message(1) with { Delay = TimeSpan.FromMinutes(4) }], null, s_never);
            TimeSpan begin = site.Now;
            Coordination next = site.Start();
            await site.PassAsync(TimeSpan.FromMinutes(1));
            Assert.Equal(1, (await next.Queues.GetAsync("q", s_never))!.Delayed);
            await gone.DisposeAsync();

            IReadOnlyList<LeasedMessage> messages = await next.Queues.DequeueAsync("q", 1, TimeSpan.FromMinutes(10), s_lease, s_never);

            Assert.Equal(1, TestMessages.Number(Assert.Single(messages)));
            Assert.InRange(site.Now - begin, TimeSpan.FromMinutes(4), s_late + TimeSpan.FromMinutes(4));
        });

    [Theory]
    [InlineData(0)]
    [InlineData(30)]
    public Task Changed_delay_takes_effect_after_the_instance_that_changed_it_has_stopped(int seconds) =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe queues = site.Start().Queues;
            string id = (await queues.EnqueueAsync("q", [Message(1) with { Delay = TimeSpan.FromDays(1) }], null, s_never))[0].MessageId;
            Coordination gone = site.Start();
            Assert.Equal(
                MessageChange.Done,
                (await gone.Queues.Messages.ChangeAsync("q", id, TimeSpan.FromSeconds(seconds), null, null, s_never)).Change
            );
            if (seconds == 0)
            {
                Assert.Single(await gone.Queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, s_never));
            }

            await gone.DisposeAsync();
            await site.PassAsync(TimeSpan.FromMinutes(3));

            Assert.Equal(1, (await queues.GetAsync("q", s_never))!.Ready);
        });

    /// <summary>
    /// The commit callback of a nack arrives after the message has been leased again, and must not cancel the expiry timer of the new
    /// lease. The instance runs without sweeps, because a sweep would restore a wrongly cancelled timer and hide the bug.
    /// </summary>
    [Fact]
    public Task Late_commit_callback_for_the_previous_lease_does_not_stop_the_expiry_of_the_current_one() =>
        Scenario.RunAsync(async site =>
        {
            await using Coordination instance = site.StartWithoutUpkeep();
            await instance.Queues.EnqueueAsync("q", [Message(1)], null, s_never);
            LeasedMessage first = Assert.Single(await instance.Queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, s_never));
            DeliveryId delivery = DeliveryId.Parse(first.LeaseId)!.Value;
            var tree = new QueueTree(instance.Get<CoordinationOptions>().Root, "q", delivery.Incarnation);
            Assert.Empty(await instance.Queues.NackAsync("q", [first.LeaseId], TimeSpan.Zero, s_never));
            Assert.Single(await instance.Queues.DequeueAsync("q", 1, TimeSpan.Zero, TimeSpan.FromSeconds(2), s_never));

            var leased = new VersionedDelivery(delivery.Message, 0, new DeliveryRecord { DeliveryCount = 1 });
            var nacked = new DeliveryTransition(leased, new DeliveryRecord { State = DeliveryState.Returned, DeliveryCount = 1 });
            instance.Get<DeliveryWriter>().OnCommitted(tree, [nacked], new CommitResult(ErrorCode.Ok, -1, 1));

            Assert.Equal(
                3,
                Assert.Single(await instance.Queues.DequeueAsync("q", 1, TimeSpan.FromSeconds(10), s_lease, s_never)).DeliveryCount
            );
        });

    [Fact]
    public Task Expired_message_is_deleted_without_any_dequeue() =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe queues = site.Start().Queues;
            await queues.EnqueueAsync("q", [Message(1) with { TimeToLive = TimeSpan.FromMilliseconds(100) }, Message(2)], null, s_never);

            // Allow two sweeps, because the TTL may not have expired at the first.
            await site.PassAsync(TimeSpan.FromMinutes(2));

            Assert.Equal(1, await new QueueNodes(site.Observer, "q").CountAsync(QueueFolder.Messages));
            Assert.Equal(2, TestMessages.Number(Assert.Single(await queues.DequeueAsync("q", 9, TimeSpan.Zero, s_lease, s_never))));
        });

    /// <summary>
    /// When a delay ends, the instance creates a marker znode in the queue's Returned folder. The test deletes the markers' parent znode
    /// (their segment), which the instance believes to exist. All these concurrent writes therefore fail at first, and each must be
    /// retried. The instance runs without sweeps, because a sweep would restore a dropped timer and hide the bug.
    /// </summary>
    [Fact]
    public async Task Messages_with_the_same_delay_all_become_ready_although_the_segment_for_their_markers_was_deleted()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        instance.Time.Start(() => true);
        await instance.Queues.EnqueueAsync("q", TestMessages.Bodies(0), s_never);
        for (int delivery = 1; delivery <= 2; delivery++)
        {
            LeasedMessage message = Assert.Single(await instance.Queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, s_never));
            string[] lease = [message.LeaseId];
            Assert.Empty(
                delivery == 1
                    ? await instance.Queues.NackAsync("q", lease, TimeSpan.Zero, s_never)
                    : await instance.Queues.AckAsync("q", lease, s_never)
            );
        }

        await instance.Direct.DeleteAsync((await instance.Queue.TreeAsync())!.Value.Segment(QueueFolder.Returned, new SegmentName(0, 0)));

        const int delays = 20;
        NewMessage[] delayed =
        [
            .. Enumerable.Range(1, delays).Select(number => Message(number) with { Delay = TimeSpan.FromMilliseconds(300) }),
        ];
        await instance.Queues.EnqueueAsync("q", delayed, null, s_never);

        var delivered = new List<int>();
        while (delivered.Count < delays)
        {
            IReadOnlyList<LeasedMessage> messages = await instance.Queues.DequeueAsync(
                "q",
                delays,
                TimeSpan.FromSeconds(20),
                s_lease,
                s_never
            );
            Assert.True(messages.Count > 0, $"{delivered.Count} of {delays} delays have ended");
            delivered.AddRange(messages.Select(TestMessages.Number));
        }

        Assert.Equal(Enumerable.Range(1, delays), delivered.Order());
    }

    [Fact]
    public async Task Enqueue_succeeds_when_its_expired_deduplication_key_is_deleted_concurrently()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        instance.Time.Start(() => true);
        NewMessage[] keyed = [Message(1) with { DeduplicationKey = "k" }];
        await instance.Queues.EnqueueAsync("q", keyed, null, s_never);
        // The proxy below intercepts the next read, which must be the read of the deduplication key. An enqueue may first read the queue to
        // count its messages, so get that done now with an extra enqueue.
        await instance.Queues.EnqueueAsync("q", [Message(2)], null, s_never);
        string keys = (await instance.Queue.TreeAsync())!.Value.Keys;
        string shard = $"{keys}/{Assert.Single((await instance.Direct.GetChildrenAsync(keys))!.Names)}";
        string key = $"{shard}/{Assert.Single((await instance.Direct.GetChildrenAsync(shard))!.Names)}";
        await instance.Direct.SetDataAsync(key, "0 its-window-is-over"u8.ToArray(), -1);
        using var read = new ManualResetEventSlim();
        using var removed = new ManualResetEventSlim();
        Task answered = instance.Proxy.RewriteNextReply(
            reply =>
            {
                read.Set();
                removed.Wait();
                return reply;
            },
            RequestKind.MultiRead
        );

        Task<IReadOnlyList<EnqueueResult>> enqueue = instance.Queues.EnqueueAsync("q", keyed, null, s_never);
        await Task.Run(read.Wait);
        await instance.Direct.DeleteAsync(key);
        removed.Set();

        Assert.Single(await Eventually.CompletesAsync("it is enqueued", enqueue));
        await answered;
        Assert.Equal(3, await instance.Queue.CountAsync(QueueFolder.Messages));
    }

    [Fact]
    public Task Shutdown_completes_a_dequeue_in_flight_and_fails_a_waiting_one() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination instance = site.StartWithoutUpkeep(network: network);
            await instance.Queues.EnqueueAsync("q", [Message(1)], null, s_never);
            network.StallAtNext(RequestKind.Multi, TimeSpan.FromMilliseconds(100));
            Task<IReadOnlyList<LeasedMessage>> served = instance.Queues.DequeueAsync("q", 1, TimeSpan.FromSeconds(30), s_lease, s_never);
            Task<IReadOnlyList<LeasedMessage>> waits = instance.Queues.DequeueAsync("q", 1, TimeSpan.FromSeconds(30), s_lease, s_never);
            await site.PassAsync(TimeSpan.FromMilliseconds(50));
            Assert.False(served.IsCompleted);

            instance.Drain();

            Assert.Equal(1, TestMessages.Number(Assert.Single(await served)));
            await Assert.ThrowsAsync<DrainingException>(() => waits);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Draining_ends_a_long_poll_within_a_second_while_ZooKeeper_is_silent(bool isLeasing) =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination instance = site.StartWithoutUpkeep(network: network);
            await instance.Queues.EnqueueAsync("q", [Message(1), Message(2)], null, s_never);
            await instance.Queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, s_never);
            network.Stall(TimeSpan.FromSeconds(4));
            Task poll = instance.Queues.DequeueAsync(isLeasing ? "q" : "other", 1, s_lease, s_lease, s_never);
            await site.PassAsync(TimeSpan.FromMilliseconds(50));

            instance.Drain();

            await Assert.ThrowsAsync(isLeasing ? typeof(OutcomeUnknownException) : typeof(DrainingException), () =>
                poll.WaitAsync(s_late, site.Clock)
            );
        });

    [Fact]
    public Task Long_polls_wait_again_after_an_unready_instance_has_recovered() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            QueueRecipe queues = site.Start(network: network).Queues;
            await site.PassAsync(TimeSpan.FromSeconds(1));
            network.Refuse(TimeSpan.FromSeconds(8));
            network.Cut();
            await site.PassAsync(TimeSpan.FromSeconds(5));
            await Assert.ThrowsAsync<DrainingException>(() => queues.DequeueAsync("q", 1, s_lease, s_lease, s_never));

            await site.PassAsync(TimeSpan.FromSeconds(15));

            Assert.Empty(await queues.DequeueAsync("q", 1, TimeSpan.FromSeconds(3), s_lease, s_never));
        });

    [Theory]
    [InlineData("lease")]
    [InlineData("delay")]
    public Task Timer_of_50s_ends_on_time_although_the_instance_restarts_every_20s(string timer) =>
        Scenario.RunAsync(async site =>
        {
            TimeSpan time = TimeSpan.FromSeconds(50);
            Coordination instance = site.Start();
            await instance.Queues.EnqueueAsync("q", [Message(1) with { Delay = timer == "delay" ? time : TimeSpan.Zero }], null, s_never);
            TimeSpan begin = site.Now;
            await instance.Queues.DequeueAsync("q", 1, TimeSpan.Zero, time, s_never);
            for (int restart = 0; restart < 2; restart++)
            {
                await site.PassAsync(TimeSpan.FromSeconds(20));
                await instance.DisposeAsync();
                instance = site.Start();
            }

            Assert.Single(await instance.Queues.DequeueAsync("q", 1, TimeSpan.FromSeconds(20), s_lease, s_never));
            Assert.InRange(site.Now - begin, time, time + TimeSpan.FromSeconds(5));
        });

    private static NewMessage Message(int number) => new(TestMessages.Bodies(number)[0]);
}
