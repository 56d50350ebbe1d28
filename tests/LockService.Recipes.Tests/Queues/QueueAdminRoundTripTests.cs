using LockService.Recipes.Leases;
using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Reads;
using LockService.Store.Requests;
using Xunit;
using static LockService.Recipes.Tests.Queues.QueueSteps;
using static LockService.Recipes.Tests.Queues.TimedMessages;

namespace LockService.Recipes.Tests.Queues;

/// <summary>Tests the number of consecutive round trips to ZooKeeper for creating, listing, counting and purging queues.</summary>
public sealed class QueueAdminRoundTripTests
{
    private static readonly TimeSpan s_hour = TimeSpan.FromHours(1);

    [Theory]
    [InlineData(7)]
    [InlineData(50)]
    public Task First_queues_of_a_store_cost_what_later_ones_do(int count) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            await Task.WhenAll(
                Enumerable
                    .Range(0, count)
                    .Select(i => instance.Locks.AcquireAsync($"{i}", new AcquireOptions { Owner = "me", Ttl = s_hour }, default))
            );

            int first = await CreateAsync("first");
            int later = await CreateAsync("later");

            Assert.InRange(first, 1, later);

            Task<int> CreateAsync(string prefix) =>
                cluster.CountRoundTripsAsync(network, () =>
                    Task.WhenAll(
                        Enumerable.Range(0, count).Select(i => instance.Queues.EnqueueAsync($"{prefix}{i}", [Message(i)], null, default))
                    )
                );
        });

    [Theory]
    [InlineData(1_000, 1_000, 1)]
    [InlineData(2_500, 700, 2_000)]
    public Task Page_of_messages_takes_at_most_25_round_trips(int count, int limit, int bytes) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            var message = new NewMessage(Enumerable.Repeat((byte)'1', bytes).ToArray());
            for (int i = 0; i < count; i += 100)
            {
                await PutAsync(instance.Queues, [.. Enumerable.Repeat(message, 100)]);
            }

            RequestContext.Current = new("operator");
            int roundTrips = await cluster.CountRoundTripsAsync(network, async () =>
                Assert.Equal(limit, (await instance.Queues.Messages.ListAsync("q", MessageState.Ready, "", limit, default))!.Items.Count)
            );

            Assert.InRange(roundTrips, 1, 25);
        });

    [Theory]
    [InlineData(1_000, false)]
    [InlineData(1_000, true)]
    [InlineData(150, true)]
    [Trait("Category", "Long")]
    public Task Page_of_queues_takes_at_most_25_round_trips(int count, bool areInUse) => ListQueuesAsync(count, areInUse, 25);

    [Fact]
    public Task Page_of_100_queues_in_use_takes_at_most_10_round_trips() => ListQueuesAsync(100, areInUse: true, 10);

    [Theory]
    [InlineData("ready")]
    [InlineData("every state")]
    [InlineData("delayed")]
    [InlineData("long")]
    public Task Counts_of_a_queue_take_at_most_4_round_trips(string kind) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance writer = StartWithClock(cluster);
            await using CoordinationInstance reader = cluster.StartWithoutSweeps(network: network);
            for (int i = 0; i < (kind == "long" ? 30 : 1); i++)
            {
                await PutAsync(writer.Queues, [.. Enumerable.Range(0, 100).Select(Message)]);
            }

            if (kind == "delayed")
            {
                await PutAsync(writer.Queues, Message(0) with { Priority = 5, Delay = TimeSpan.FromSeconds(1) });
                await cluster.PassAsync(TimeSpan.FromSeconds(2));
            }

            if (kind != "ready")
            {
                string[] leases = await LeaseAsync(writer.Queues, count: 5);
                await writer.Queues.NackAsync("q", [leases[1]], s_hour, default);
                await writer.Queues.NackAsync("q", [leases[2]], null, default, outcome: DeliveryEnd.Rejected);
            }

            await reader.Layout;
            RequestContext.Current = new("operator");
            int roundTrips = await cluster.CountRoundTripsAsync(network, async () =>
                Assert.NotNull((await reader.Queues.GetAsync("q", default))!.OldestAge)
            );

            Assert.InRange(roundTrips, 1, 4);
        });

    [Fact]
    public Task Purge_and_redrive_of_2000_messages_take_at_most_half_more_round_trips_than_their_enqueues() => ChangeAllAsync(2_000);

    [Theory]
    [InlineData(3_300)]
    [InlineData(10_000)]
    [Trait("Category", "Long")]
    public Task Purge_and_redrive_take_at_most_half_more_round_trips_than_the_enqueues(int count) => ChangeAllAsync(count);

    [Fact]
    public Task Renewal_during_a_purge_waits_for_at_most_one_other_write() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            await FillAsync(instance.Queues, 1_000);
            string[] lease = await LeaseAsync(instance.Queues);
            await instance.Queues.ExtendAsync("q", lease, null, default);
            network.Latency = TimeSpan.FromMilliseconds(5);

            Task<long?> purge = instance.Queues.Messages.PurgeAsync("q", null, null, default);
            List<double> roundTrips = [];
            while (!purge.IsCompleted)
            {
                await cluster.PassAsync(TimeSpan.FromMilliseconds(3));
                TimeSpan began = cluster.Now;
                Assert.Empty((await instance.Queues.ExtendAsync("q", lease, null, default)).Lost);
                roundTrips.Add((cluster.Now - began) / (2 * network.Latency));
            }

            Assert.Equal(999, await purge);
            Assert.InRange(Math.Round(roundTrips.Max()), 1, 2);
        });

    private static Task ListQueuesAsync(int count, bool areInUse, int maxRoundTrips) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            QueueRecipe queues = instance.Queues;
            foreach (string name in Enumerable.Range(0, count).Select(i => $"q{i}"))
            {
                await queues.EnqueueAsync(name, TestMessages.Bodies(0, 1, 2, 3), default);
                if (areInUse)
                {
                    Assert.Equal(3, (await queues.DequeueAsync(name, 3, TimeSpan.Zero, s_hour, default)).Count);
                }
            }

            RequestContext.Current = new("operator");
            int roundTrips = await cluster.CountRoundTripsAsync(network, async () =>
            {
                Page<QueueState> page = await queues.ListAsync("", "", count, default);
                Assert.Equal(count, page.Items.Count(queue => queue.Ready == (areInUse ? 1 : 4) && queue.OldestAge is not null));
            });

            Assert.InRange(roundTrips, 1, maxRoundTrips);
        });

    private static Task ChangeAllAsync(int count) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            QueueRecipe queues = instance.Queues;
            await ConfigureAsync(queues, new QueueSettings());
            int enqueues = await cluster.CountRoundTripsAsync(network, () => FillAsync(queues, count));
            int purge = await CountAsync(() => queues.Messages.PurgeAsync("q", null, null, default));
            await FillAsync(queues, count);
            for (int i = 0; i < count; i += 50)
            {
                await queues.NackAsync("q", await LeaseAsync(queues, count: 50), null, default, outcome: DeliveryEnd.Rejected);
            }

            int redrive = await CountAsync(() => queues.Messages.RedriveAsync("q", null, null, default));

            Assert.Equal(Enumerable.Range(0, 90), await NumbersAsync(queues));
            Assert.True(Math.Max(purge, redrive) <= 1.5 * enqueues, $"enqueues {enqueues}, purge {purge}, redrive {redrive}");

            Task<int> CountAsync(Func<Task<long?>> change) =>
                cluster.CountRoundTripsAsync(network, async () => Assert.Equal(count, await change()));
        });

    private static async Task FillAsync(QueueRecipe queues, int count)
    {
        foreach (int[] numbers in Enumerable.Range(0, count).Chunk(100))
        {
            await PutAsync(queues, [.. numbers.Select(Message)]);
        }
    }
}
