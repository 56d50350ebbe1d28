using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Expiry;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Instances;
using LockService.Testing;
using Xunit;
using static LockService.Recipes.Tests.Queues.QueueSteps;
using static LockService.Recipes.Tests.Queues.TimedMessages;

namespace LockService.Recipes.Tests.Queues.Expiry;

/// <summary>
/// Tests that <see cref="DelayTimers"/> ends a delay on time, regardless of wall clocks and of the instance that started the delay.
/// </summary>
public sealed class DelayTimersTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData(-1)]
    [InlineData(1)]
    public Task Wall_clock_error_of_an_hour_affects_no_delay_or_ttl(int hours) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance right = cluster.Start();
            await using var wrong = new CoordinationInstance(
                cluster.Options(),
                new FaultyClock(cluster.Clock)
                {
                    WallClockError = TimeSpan.FromHours(hours),
                    MonotonicOffset = TimeSpan.FromHours(Math.Abs(hours)),
                },
                cluster.NewLogs()
            );
            await Eventually.TrueAsync("both are there", async () =>
                await wrong.Queues.GetAsync("q", CancellationToken.None) is null
                && await right.Queues.GetAsync("q", CancellationToken.None) is null
            );
            await wrong.Queues.EnqueueAsync("q", [Message(1) with { Delay = TimeSpan.FromSeconds(2) }], null, CancellationToken.None);
            TimeSpan begin = cluster.Now;
            await wrong.Queues.EnqueueAsync(
                "short",
                [Message(2) with { TimeToLive = TimeSpan.FromSeconds(2) }],
                null,
                CancellationToken.None
            );
            await wrong.Queues.EnqueueAsync(
                "long",
                [Message(3) with { TimeToLive = TimeSpan.FromMinutes(2) }],
                null,
                CancellationToken.None
            );

            IReadOnlyList<LeasedMessage> delayed = await right.Queues.DequeueAsync(
                "q",
                1,
                TimeSpan.FromMinutes(2),
                s_lease,
                CancellationToken.None
            );

            // An error of an hour in either direction would fail one of these assertions.
            Assert.Equal(1, TestMessages.Number(Assert.Single(delayed)));
            Assert.InRange(cluster.Now - begin, TimeSpan.FromSeconds(2), s_late + TimeSpan.FromSeconds(2));
            await cluster.PassAsync(s_late);
            Assert.Empty(await right.Queues.DequeueAsync("short", 1, TimeSpan.Zero, s_lease, CancellationToken.None));
            Assert.Single(await right.Queues.DequeueAsync("long", 1, TimeSpan.Zero, s_lease, CancellationToken.None));
        });

    [Fact]
    public Task Delay_timers_of_messages_purged_by_another_instance_are_pruned_while_a_valid_timer_fires_on_time() =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance instance, QueueRecipe other) = (cluster.Start(), cluster.Start().Queues);
            NewMessage[] hundred = [.. Enumerable.Range(0, 100).Select(i => Message(i) with { Delay = TimeSpan.FromHours(1) })];
            await instance.Queues.EnqueueAsync("kept", [Message(1) with { Delay = TimeSpan.FromMinutes(4) }], null, CancellationToken.None);
            TimeSpan begin = cluster.Now;

            for (int round = 0; round < 40; round++)
            {
                await instance.Queues.EnqueueAsync("q", hundred, null, CancellationToken.None);
                Assert.Equal(100, await other.Messages.PurgeAsync("q", MessageState.Delayed, null, CancellationToken.None));
                Assert.InRange(instance.Get<DelayTimers>().Count, 1, 1_100);
            }

            Assert.Single(await instance.Queues.DequeueAsync("kept", 1, TimeSpan.FromMinutes(10), s_lease, CancellationToken.None));
            // The "kept" message must become ready after exactly 4 minutes. If its timer had been wrongly pruned, the sweep would have
            // restored the timer, but the message would be a second late. The tolerance is small enough to detect that.
            Assert.Equal(240, (cluster.Now - begin).TotalSeconds, tolerance: 0.2);
        });

    [Fact]
    public Task Delay_ends_on_time_after_its_instance_has_stopped() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance gone = cluster.Start();
            await gone.Queues.EnqueueAsync("q", [Message(1) with { Delay = TimeSpan.FromMinutes(4) }], null, CancellationToken.None);
            TimeSpan begin = cluster.Now;
            CoordinationInstance next = cluster.Start();
            await cluster.PassAsync(TimeSpan.FromMinutes(1));
            Assert.Equal(1, (await next.Queues.GetAsync("q", CancellationToken.None))!.Delayed);
            await gone.DisposeAsync();

            IReadOnlyList<LeasedMessage> messages = await next.Queues.DequeueAsync(
                "q",
                1,
                TimeSpan.FromMinutes(10),
                s_lease,
                CancellationToken.None
            );

            Assert.Equal(1, TestMessages.Number(Assert.Single(messages)));
            Assert.InRange(cluster.Now - begin, TimeSpan.FromMinutes(4), s_late + TimeSpan.FromMinutes(4));
        });

    [Theory]
    [InlineData(0)]
    [InlineData(30)]
    public Task Changed_delay_takes_effect_after_the_instance_that_changed_it_has_stopped(int seconds) =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            string id = (await queues.EnqueueAsync("q", [Message(1) with { Delay = TimeSpan.FromDays(1) }], null, CancellationToken.None))[
                0
            ].MessageId;
            CoordinationInstance gone = cluster.Start();
            Assert.Equal(
                MessageChangeResult.Done,
                (await gone.Queues.Messages.ChangeAsync("q", id, TimeSpan.FromSeconds(seconds), null, null, CancellationToken.None)).Change
            );
            if (seconds == 0)
            {
                Assert.Single(await gone.Queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, CancellationToken.None));
            }

            await gone.DisposeAsync();
            await cluster.PassAsync(TimeSpan.FromMinutes(3));

            Assert.Equal(1, (await queues.GetAsync("q", CancellationToken.None))!.Ready);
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
        await instance.Queues.EnqueueAsync("q", TestMessages.Bodies(0), CancellationToken.None);
        for (int delivery = 1; delivery <= 2; delivery++)
        {
            LeasedMessage message = Assert.Single(
                await instance.Queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, CancellationToken.None)
            );
            string[] lease = [message.LeaseId];
            Assert.Empty(
                delivery == 1
                    ? await instance.Queues.NackAsync("q", lease, TimeSpan.Zero, CancellationToken.None, outcome: DeliveryEnd.Released)
                    : await instance.Queues.AckAsync("q", lease, CancellationToken.None)
            );
        }

        await instance.Direct.DeleteAsync((await instance.Queue.TreeAsync())!.Value.Segment(QueueFolder.Returned, new SegmentName(0, 0)));

        const int delays = 20;
        NewMessage[] delayed =
        [
            .. Enumerable.Range(1, delays).Select(number => Message(number) with { Delay = TimeSpan.FromMilliseconds(300) }),
        ];
        await instance.Queues.EnqueueAsync("q", delayed, null, CancellationToken.None);

        var delivered = new List<int>();
        while (delivered.Count < delays)
        {
            IReadOnlyList<LeasedMessage> messages = await instance.Queues.DequeueAsync(
                "q",
                delays,
                TimeSpan.FromSeconds(20),
                s_lease,
                CancellationToken.None
            );
            Assert.True(messages.Count > 0, $"{delivered.Count} of {delays} delays have ended");
            delivered.AddRange(messages.Select(TestMessages.Number));
        }

        Assert.Equal(Enumerable.Range(1, delays), delivered.Order());
    }

    [Theory]
    [InlineData(60, MessageState.Delayed)]
    [InlineData(0, MessageState.Leased)]
    public Task Timer_of_a_replaced_delay_ends_neither_the_new_delay_nor_a_lease(int newSeconds, MessageState expected) =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            string id = (await PutAsync(queues, Message(1) with { Delay = TimeSpan.FromSeconds(1) }))[0];
            await queues.Messages.ChangeAsync("q", id, TimeSpan.FromSeconds(newSeconds), null, null, default);
            await NumbersAsync(queues);

            await cluster.PassAsync(TimeSpan.FromSeconds(3));

            Assert.Equal(expected, (await queues.Messages.FindAsync("q", id, default))!.State);
        });

    [Fact]
    public Task Delay_that_elapses_during_an_outage_ends_afterwards_without_a_sweep() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = StartWithClock(cluster, network);
            await PutAsync(instance.Queues, Message(1) with { Delay = TimeSpan.FromSeconds(1) });

            network.Refuse(TimeSpan.FromSeconds(6));
            network.Cut();
            await cluster.PassAsync(TimeSpan.FromSeconds(15));

            Assert.Equal([1], await NumbersAsync(instance.Queues));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Instance_that_has_just_started_neither_stores_nor_shows_a_wrong_due_time(bool nacksAtNewInstance) =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance old = StartWithClock(cluster);
            string id = (await PutAsync(old.Queues, Message(1) with { DeduplicationKey = "starts the clock" }))[0];
            string[] lease = await LeaseAsync(old.Queues);
            await cluster.PassAsync(TimeSpan.FromSeconds(20));
            await using CoordinationInstance fresh = cluster.StartWithoutSweeps();

            Task<ListedMessage?> finding = NackAndFindAsync();
            await cluster.PassAsync(TimeSpan.FromMilliseconds(200));
            fresh.Get<SharedClock>().Start(() => false);

            ListedMessage message = (await finding)!;
            Assert.Equal(20 + 60, (message.AvailableAt!.Value - message.EnqueuedAt).TotalSeconds, tolerance: 2);

            async Task<ListedMessage?> NackAndFindAsync()
            {
                Assert.Empty(await (nacksAtNewInstance ? fresh : old).Queues.NackAsync("q", lease, TimeSpan.FromSeconds(60), default));
                return await fresh.Queues.Messages.FindAsync("q", id, default);
            }
        });
}
