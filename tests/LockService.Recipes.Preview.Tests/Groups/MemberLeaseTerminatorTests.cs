using LockService.Recipes.Preview.Groups;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using Xunit;
using static LockService.Recipes.Preview.Tests.Groups.GroupRaces;

namespace LockService.Recipes.Preview.Tests.Groups;

/// <summary>
/// Tests how <see cref="MemberLeaseTerminator"/> ends the lease of a member that rejoins concurrently or has lost a znode.
/// </summary>
public sealed class MemberLeaseTerminatorTests
{
    [Fact]
    public Task Leave_succeeds_after_the_member_znode_was_deleted_directly_in_ZooKeeper() =>
        Scenario.RunAsync(async cluster =>
        {
            GroupRecipe groups = cluster.Start().Groups;
            MemberLease lease = await TestGroups.JoinedAsync(groups, "a");
            await cluster.Observer.DeleteAsync($"{GroupPath}/{MemberRecord.NodeOf("a")}", -1);

            Assert.True(await groups.LeaveAsync("g", lease.LeaseId));

            Assert.Empty((await cluster.Observer.GetChildrenAsync(GroupPath))!.Names);
        });

    [Fact]
    public Task Removing_a_member_that_rejoins_concurrently_does_not_report_it_as_missing() =>
        Scenario.RunAsync(async cluster =>
        {
            (GroupRecipe near, GroupRecipe far) = (cluster.Start().Groups, cluster.StartDistant(1, FarLatencyMs)[0].Groups);
            await cluster.PassAsync(s_startup);
            await TestGroups.JoinedAsync(near, "a");

            Task<bool> removing = far.RemoveAsync("g", "a", null);
            await cluster.PassAsync(s_betweenReads);
            await TestGroups.JoinedAsync(near, "a");

            Assert.True(await removing);
            Assert.Empty((await near.GetAsync("g", new GroupCondition(), default)).Members);
        });

    [Fact]
    public Task Retried_removal_with_the_same_key_succeeds_and_does_not_remove_the_member_that_has_rejoined() =>
        Scenario.RunAsync(async cluster =>
        {
            (GroupRecipe first, GroupRecipe second) = (cluster.Start().Groups, cluster.Start().Groups);
            await TestGroups.JoinedAsync(first, "a");
            Assert.True(await first.RemoveAsync("g", "a", TestKeys.Request("k")));
            Assert.True(await first.RemoveAsync("g", "a", TestKeys.Request("k")));
            await TestGroups.JoinedAsync(first, "a");

            Assert.True(await second.RemoveAsync("g", "a", TestKeys.Request("k")));

            Assert.Single((await second.GetAsync("g", new GroupCondition(), default)).Members);
        });
}
