using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Listing;
using LockService.Simulation.Scenarios;
using Xunit;
using static LockService.Recipes.Tests.Queues.QueueSteps;
using static LockService.Recipes.Tests.Queues.TimedMessages;

namespace LockService.Recipes.Tests.Queues.Listing;

/// <summary>Tests how many bytes <see cref="BlockedGroupSearch"/> reads from ZooKeeper.</summary>
public sealed class BlockedGroupSearchTests
{
    [Fact]
    public Task Large_dead_letters_are_read_only_once_and_only_by_an_instance_that_did_not_deliver_them() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance delivering = cluster.StartWithoutSweeps(network: network);
            await using CoordinationInstance other = cluster.StartWithoutSweeps(network: network);
            string[] groups = [.. Enumerable.Range(0, 10).Select(group => $"group {group}")];
            foreach (string group in groups)
            {
                await PutAsync(delivering.Queues, new NewMessage(Enumerable.Repeat((byte)'1', 200_000).ToArray()) { GroupId = group });
                await RejectAsync(delivering.Queues, count: 1);
            }

            await other.Queues.GetAsync("q", default);
            foreach (QueueRecipe queues in (QueueRecipe[])[delivering.Queues, other.Queues])
            {
                long before = network.BytesReceived;
                Assert.Equal(groups, (await queues.GetAsync("q", default))!.BlockedGroups.Select(group => group.GroupId));
                Assert.InRange(network.BytesReceived - before, 0, 6_000);
            }
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Dead_letters_are_not_searched_while_no_group_is_blocked(bool hasHadGroup) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            await PutAsync(instance.Queues, Message(0) with { GroupId = hasHadGroup ? "g" : null });
            Assert.Empty(await instance.Queues.AckAsync("q", await LeaseAsync(instance.Queues), default));
            await PutAsync(instance.Queues, Message(0));
            await RejectAsync(instance.Queues, count: 1);
            await SkipToNextSegmentAsync(cluster);
            for (int i = 0; i < 20; i++)
            {
                await PutAsync(instance.Queues, [.. Enumerable.Range(0, 50).Select(Message)]);
                await RejectAsync(instance.Queues, count: 50);
            }

            long before = network.BytesReceived;
            Assert.Equal(1_001, (await instance.Queues.GetAsync("q", default))!.DeadLettered);
            Assert.InRange(network.BytesReceived - before, 0, 4_000);

            await PutAsync(instance.Queues, Message(0) with { GroupId = "g" });
            await RejectAsync(instance.Queues, count: 1);
            Assert.Equal("g", Assert.Single((await instance.Queues.GetAsync("q", default))!.BlockedGroups).GroupId);
        });

    private static async Task RejectAsync(QueueRecipe queues, int count) =>
        Assert.Empty(await queues.NackAsync("q", await LeaseAsync(queues, count), null, default, outcome: DeliveryEnd.Rejected));
}
