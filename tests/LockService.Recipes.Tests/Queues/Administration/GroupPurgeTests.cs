using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Administration;
using LockService.Simulation.Clients;
using LockService.Simulation.Scenarios;
using Xunit;
using static LockService.Recipes.Tests.Queues.QueueSteps;
using static LockService.Recipes.Tests.Queues.TimedMessages;

namespace LockService.Recipes.Tests.Queues.Administration;

/// <summary>Tests what <see cref="BulkMessageEditor"/> reports of a group's purge, and its cost in a long queue.</summary>
public sealed class GroupPurgeTests
{
    [Theory]
    [InlineData(null, 1)]
    [InlineData(MessageState.Ready, 1)]
    [InlineData(MessageState.Delayed, 0)]
    [InlineData(MessageState.Dead, 0)]
    public Task Purge_and_its_retry_count_the_leased_message_of_their_own_group(MessageState? state, int purged) =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await PutAsync(queues, In("g"), In("other"), Message(0), In("g"));
            string[] leases = await LeaseAsync(queues, count: 3);

            Assert.Equal(new GroupPurgeResult(purged, Leased: 1), await PurgeAsync());
            Assert.Empty(await queues.AckAsync("q", leases, default));
            Assert.Equal(new GroupPurgeResult(purged, Leased: 1), await PurgeAsync());

            Task<GroupPurgeResult?> PurgeAsync() => queues.Messages.PurgeGroupAsync("q", "g", state, Caller.Key("purge", "key"), default);
        });

    [Fact]
    public Task Message_that_is_leased_at_any_moment_of_the_purge_is_counted() =>
        Scenario.RunAsync(cluster => RaceAsync(cluster, roundTrips: 8, async (slow, fast, pause) =>
            {
                await PutAsync(fast.Queues, In("g"), In("g"), In("g"));

                Task<GroupPurgeResult?> purge = slow.Queues.Messages.PurgeGroupAsync("q", "g", null, null, default);
                await cluster.PassAsync(pause);
                int leased = (await NumbersAsync(fast.Queues)).Count;

                Assert.Equal(new GroupPurgeResult(3 - leased, leased), await purge);
            }));

    [Fact]
    public Task Group_that_is_spread_over_100_segments_is_purged_in_at_most_30_round_trips() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance writer = cluster.StartWithoutSweeps();
            await using CoordinationInstance purger = cluster.StartWithoutSweeps(network: network);
            for (int i = 0; i < 100; i++)
            {
                await PutAsync(writer.Queues, In("g"), In("other"));
                await SkipToNextSegmentAsync(cluster);
            }

            await purger.Layout;
            Assert.InRange(await CountAsync("unknown", purged: 0), 1, 14);
            Assert.InRange(await CountAsync("g", purged: 100), 1, 30);
            Assert.Equal(100, (await writer.Queues.GetAsync("q", default))!.Ready);

            Task<int> CountAsync(string group, int purged) =>
                cluster.CountRoundTripsAsync(network, async () =>
                    Assert.Equal(
                        new GroupPurgeResult(purged, Leased: 0),
                        await purger.Queues.Messages.PurgeGroupAsync("q", group, null, null, default)
                    )
                );
        });

    private static NewMessage In(string group) => Message(0) with { GroupId = group };
}
