using System.Globalization;
using System.Text;
using LockService.Recipes.Queueing;
using LockService.Recipes.Queueing.Backlog;
using LockService.Recipes.Queueing.Deliveries;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.Simulation.Scenarios;
using LockService.Testing;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>Delays and times to live do not depend on wall clocks, nor on the instance that began to time them.</summary>
public sealed class QueueTimeTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    private static readonly CancellationToken s_never = CancellationToken.None;
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(60);

    /// <summary>How late delays and times to live may end, as docs/queues.md states: a second, and the time until an instance looks.</summary>
    private static readonly TimeSpan s_late = TimeSpan.FromSeconds(1.1);

    [Theory]
    [InlineData(-1)]
    [InlineData(1)]
    public Task A_wall_clock_an_hour_off_changes_no_delay_and_no_time_to_live(int hours) =>
        Scenario.PlayAsync(async site =>
        {
            Coordination right = site.Start();
            await using var wrong = new Coordination(
                site.Options(),
                new WrongClock(site.Clock, TimeSpan.FromHours(hours)),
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

            // An hour early or late would be seen in each of them.
            Assert.Equal(1, QueueTests.Number(Assert.Single(delayed)));
            Assert.InRange(site.Now - begin, TimeSpan.FromSeconds(2), s_late + TimeSpan.FromSeconds(2));
            await site.PassAsync(s_late);
            Assert.Empty(await right.Queues.DequeueAsync("short", 1, TimeSpan.Zero, s_lease, s_never));
            Assert.Single(await right.Queues.DequeueAsync("long", 1, TimeSpan.Zero, s_lease, s_never));
        });

    [Fact]
    public Task Delays_of_messages_that_were_removed_elsewhere_are_forgotten_and_the_others_end_in_time() =>
        Scenario.PlayAsync(async site =>
        {
            (Coordination instance, Queues other) = (site.Start(), site.Start().Queues);
            NewMessage[] hundred = [.. Enumerable.Range(0, 100).Select(i => Message(i) with { Delay = TimeSpan.FromHours(1) })];
            await instance.Queues.EnqueueAsync("kept", [Message(1) with { Delay = TimeSpan.FromMinutes(4) }], null, s_never);
            TimeSpan begin = site.Now;

            for (int round = 0; round < 40; round++)
            {
                await instance.Queues.EnqueueAsync("q", hundred, null, s_never);
                Assert.Equal(100, await other.Messages.PurgeAsync("q", MessageState.Delayed, null, s_never));
                Assert.InRange(instance.Queueing.Delays.Count, 1, 1_100);
            }

            Assert.Single(await instance.Queues.DequeueAsync("kept", 1, TimeSpan.FromMinutes(10), s_lease, s_never));
            // Had its delay been dropped, a sweep would have found it, and added a second.
            Assert.Equal(240, (site.Now - begin).TotalSeconds, tolerance: 0.2);
        });

    [Fact]
    public Task A_delay_goes_on_when_the_instance_that_timed_it_is_gone() =>
        Scenario.PlayAsync(async site =>
        {
            Coordination gone = site.Start();
            await gone.Queues.EnqueueAsync("q", [Message(1) with { Delay = TimeSpan.FromMinutes(4) }], null, s_never);
            TimeSpan begin = site.Now;
            Coordination next = site.Start();
            await site.PassAsync(TimeSpan.FromMinutes(1));
            Assert.Equal(1, (await next.Queues.GetAsync("q", s_never))!.Delayed);
            await gone.DisposeAsync();

            IReadOnlyList<LeasedMessage> messages = await next.Queues.DequeueAsync("q", 1, TimeSpan.FromMinutes(10), s_lease, s_never);

            Assert.Equal(1, QueueTests.Number(Assert.Single(messages)));
            Assert.InRange(site.Now - begin, TimeSpan.FromMinutes(4), s_late + TimeSpan.FromMinutes(4));
        });

    [Theory]
    [InlineData(0)]
    [InlineData(30)]
    public Task A_delay_that_was_changed_ends_though_the_instance_that_knew_is_gone(int seconds) =>
        Scenario.PlayAsync(async site =>
        {
            Queues queues = site.Start().Queues;
            string id = (await queues.EnqueueAsync("q", [Message(1) with { Delay = TimeSpan.FromDays(1) }], null, s_never))[0];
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

    /// <summary>No instance sweeps here, which would find the lease again.</summary>
    [Fact]
    public Task A_lease_ends_though_its_instance_hears_late_how_the_one_before_ended() =>
        Scenario.PlayAsync(async site =>
        {
            await using Coordination instance = site.StartWithoutUpkeep();
            await instance.Queues.EnqueueAsync("q", [Message(1)], null, s_never);
            LeasedMessage first = Assert.Single(await instance.Queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, s_never));
            DeliveryId delivery = DeliveryId.Parse(first.LeaseId)!.Value;
            var tree = new QueueTree(instance.Services.Options.Root, "q", delivery.Life);
            Assert.Empty(await instance.Queues.NackAsync("q", [first.LeaseId], TimeSpan.Zero, null, s_never));
            Assert.Single(await instance.Queues.DequeueAsync("q", 1, TimeSpan.Zero, TimeSpan.FromSeconds(2), s_never));

            var leased = new SeenDelivery(delivery.Message, 0, new DeliveryRecord { DeliveryCount = 1 });
            var nacked = new DeliveryMove(leased, new DeliveryRecord { State = DeliveryState.Returned, DeliveryCount = 1 });
            new DeliveryMoves(instance.Queueing, (_, _, _, _) => { }).TakeIn(tree, [nacked], new CommitResult(ErrorCode.Ok, -1, 1));

            Assert.Equal(
                3,
                Assert.Single(await instance.Queues.DequeueAsync("q", 1, TimeSpan.FromSeconds(10), s_lease, s_never)).DeliveryCount
            );
        });

    [Fact]
    public Task Messages_that_have_had_their_time_are_removed_though_no_caller_asks_for_them() =>
        Scenario.PlayAsync(async site =>
        {
            Queues queues = site.Start().Queues;
            await queues.EnqueueAsync("q", [Message(1) with { TimeToLive = TimeSpan.FromMilliseconds(100) }, Message(2)], null, s_never);

            // Two sweeps: it may not be over at the first one.
            await site.PassAsync(TimeSpan.FromMinutes(2));

            Assert.Equal(1, await new QueueNodes(site.Observer, "q").CountAsync(Shelf.Messages));
            Assert.Equal(2, QueueTests.Number(Assert.Single(await queues.DequeueAsync("q", 9, TimeSpan.Zero, s_lease, s_never))));
        });

    /// <summary>All of them end in the belief that the segment is still there. No instance sweeps here.</summary>
    [Fact]
    public async Task Delays_that_end_together_end_all_though_the_segment_they_return_to_has_gone()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        instance.Time.Start(() => true);
        await instance.Queues.EnqueueAsync("q", QueueTests.Bodies(0), s_never);
        for (int delivery = 1; delivery <= 2; delivery++)
        {
            LeasedMessage message = Assert.Single(await instance.Queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, s_never));
            string[] lease = [message.LeaseId];
            Assert.Empty(
                delivery == 1
                    ? await instance.Queues.NackAsync("q", lease, TimeSpan.Zero, null, s_never)
                    : await instance.Queues.AckAsync("q", lease, null, s_never)
            );
        }

        await instance.Direct.DeleteAsync((await instance.Queue.TreeAsync())!.Value.Segment(Shelf.Returned, new SegmentName(0, 0)));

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
            delivered.AddRange(messages.Select(QueueTests.Number));
        }

        Assert.Equal(Enumerable.Range(1, delays), delivered.Order());
    }

    [Fact]
    public async Task A_key_that_is_removed_while_a_message_is_about_to_use_it_again_does_not_hold_the_message_up()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        instance.Time.Start(() => true);
        NewMessage[] keyed = [Message(1) with { DeduplicationKey = "k" }];
        await instance.Queues.EnqueueAsync("q", keyed, null, s_never);
        // The length is known from then on, so that the next thing to be read is the key.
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

        Task<IReadOnlyList<string>> enqueue = instance.Queues.EnqueueAsync("q", keyed, null, s_never);
        await Task.Run(read.Wait);
        await instance.Direct.DeleteAsync(key);
        removed.Set();

        Assert.Single(await Eventually.CompletesAsync("it is enqueued", enqueue));
        await answered;
        Assert.Equal(3, await instance.Queue.CountAsync(Shelf.Messages));
    }

    [Fact]
    public Task The_shared_time_goes_on_where_it_stopped_and_never_faster_than_time() =>
        Scenario.PlayAsync(async site =>
        {
            await using Coordination one = site.StartWithoutUpkeep();
            SharedClock time = one.Services.Time;
            await one.Services.Sessions.ConnectedAsync(default);
            await site.Observer.CreateAsync("/lockservice/clock", "5000000"u8.ToArray());
            TimeSpan begin = site.Now;
            time.Start(() => true);
            await time.KnownAsync(default);
            long known = time.Now;

            await site.PassAsync(TimeSpan.FromMinutes(1));

            Assert.InRange(known, 5_000_000, 5_000_000 + (site.Now - begin).TotalMilliseconds);
            // It loses a millisecond with each reading, at most.
            Assert.InRange(time.Now, 5_059_900, 5_000_000 + (site.Now - begin).TotalMilliseconds);
            string written = Encoding.ASCII.GetString((await site.Observer.GetDataAsync("/lockservice/clock"))!.Data.Span);
            Assert.InRange(long.Parse(written, CultureInfo.InvariantCulture), time.Now - 1_100, time.Now);
        });

    [Fact]
    public Task An_instance_that_came_while_nobody_kept_the_time_does_not_stay_behind_the_others() =>
        Scenario.PlayAsync(async site =>
        {
            await using Coordination one = site.StartWithoutUpkeep();
            await using Coordination late = site.StartWithoutUpkeep();
            one.Services.Time.Start(() => false);
            await one.Services.Time.KnownAsync(default);
            await site.PassAsync(TimeSpan.FromMinutes(1));

            late.Services.Time.Start(() => true);
            await late.Services.Time.KnownAsync(default);
            await site.PassAsync(TimeSpan.FromSeconds(5));

            Assert.InRange(one.Services.Time.Now, 60_000, site.Now.TotalMilliseconds);
            Assert.InRange(Math.Abs(one.Services.Time.Now - late.Services.Time.Now), 0, SharedClock.MostApart.TotalMilliseconds);
        });

    [Fact]
    public Task The_time_does_not_leap_when_an_instance_comes_back_that_was_cut_off() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination away = site.StartWithoutUpkeep(network: network);
            away.Services.Time.Start(() => true);
            await away.Services.Time.KnownAsync(default);
            network.Refuse(TimeSpan.FromSeconds(20));
            network.Cut();
            await site.PassAsync(TimeSpan.FromSeconds(10));
            await using Coordination other = site.StartWithoutUpkeep();
            other.Services.Time.Start(() => false);
            await other.Services.Time.KnownAsync(default);
            long known = other.Services.Time.Now;

            await site.PassAsync(TimeSpan.FromSeconds(20));

            Assert.InRange(other.Services.Time.Now - known, 19_000, 20_000 + SharedClock.MostApart.TotalMilliseconds);
            Assert.InRange(Math.Abs(other.Services.Time.Now - away.Services.Time.Now), 0, SharedClock.MostApart.TotalMilliseconds);
        });

    [Fact]
    public Task Whoever_is_being_served_when_an_instance_shuts_down_gets_his_message_and_who_waits_is_refused() =>
        Scenario.PlayAsync(async site =>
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

            Assert.Equal(1, QueueTests.Number(Assert.Single(await served)));
            await Assert.ThrowsAsync<DrainingException>(() => waits);
        });

    private static NewMessage Message(int number) => new(QueueTests.Bodies(number)[0]);

    /// <summary>A clock whose wall time is off, and whose monotonic time, as on another machine, began at another moment.</summary>
    internal sealed class WrongClock(TimeProvider right, TimeSpan offset) : TimeProvider
    {
        public override long TimestampFrequency => right.TimestampFrequency;

        public override DateTimeOffset GetUtcNow() => right.GetUtcNow() + offset;

        public override long GetTimestamp() => right.GetTimestamp() + (long)(Math.Abs(offset.TotalSeconds) * TimestampFrequency);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            right.CreateTimer(callback, state, dueTime, period);
    }
}
