using LockService.Recipes.Preview.Groups;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using Xunit;
using static LockService.Recipes.Preview.Tests.Groups.GroupRaces;

namespace LockService.Recipes.Preview.Tests.Groups;

/// <summary>Tests a <see cref="JoinTransaction"/> that races with other joins, is cancelled, or finds a znode missing.</summary>
public sealed class JoinTransactionTests
{
    [Fact]
    public Task Join_revokes_the_new_lease_of_a_member_that_rejoined_between_the_two_reads_of_the_join() =>
        Scenario.RunAsync(async cluster =>
        {
            (GroupRecipe near, GroupRecipe far) = (cluster.Start().Groups, cluster.StartDistant(1, FarLatencyMs)[0].Groups);
            await cluster.PassAsync(s_startup);
            MemberLease first = await TestGroups.JoinedAsync(near, "a");

            Task<MemberLease> joining = TestGroups.JoinedAsync(far, "a");
            await cluster.PassAsync(s_betweenReads);
            await near.LeaveAsync("g", first.LeaseId);
            MemberLease second = await TestGroups.JoinedAsync(near, "a");
            MemberLease third = await joining;

            Assert.Null(await near.RenewAsync("g", second.LeaseId, null, null, null, default));
            Assert.True(await near.LeaveAsync("g", third.LeaseId));
            Assert.Empty((await cluster.Observer.GetChildrenAsync(GroupPath))!.Names);
        });

    [Fact]
    public Task Burst_of_joins_fills_a_group_exactly_to_its_limit() =>
        Scenario.RunAsync(async cluster =>
        {
            GroupRecipe groups = cluster.Start().Groups;
            await TestGroups.JoinedAsync(groups, "first");

            Exception?[] errors = await Task.WhenAll(
                Enumerable
                    .Range(0, GroupRecipe.MaxMembers + 200)
                    .Select(number => Record.ExceptionAsync(() => TestGroups.JoinedAsync(groups, $"member-{number}")).AsTask())
            );

            Assert.All(errors.OfType<Exception>(), error => Assert.IsType<GroupFullException>(error));
            Assert.Equal(GroupRecipe.MaxMembers, (await groups.GetAsync("g", new GroupCondition(), default)).Members.Count);
            await TestGroups.JoinedAsync(groups, "first");
        });

    [Fact]
    public Task Join_succeeds_after_the_old_lease_znode_was_deleted_directly_in_ZooKeeper() =>
        Scenario.RunAsync(async cluster =>
        {
            GroupRecipe groups = cluster.Start().Groups;
            await TestGroups.JoinedAsync(groups, "a");
            string lease = (await cluster.Observer.GetChildrenAsync(GroupPath))!.Names.Single(name => MemberRecord.MemberOf(name) is null);
            await cluster.Observer.DeleteAsync($"{GroupPath}/{lease}", -1);

            await TestGroups.JoinedAsync(groups, "a");

            Assert.Single((await groups.GetAsync("g", new GroupCondition(), default)).Members);
        });

    [Fact]
    public Task Join_cancelled_during_its_write_leaves_a_lease_that_expires_normally() =>
        Scenario.RunAsync(async cluster =>
        {
            GroupRecipe far = cluster.StartDistant(1, FarLatencyMs)[0].Groups;
            await cluster.PassAsync(s_startup);
            await TestGroups.JoinedAsync(far, "other");
            using var cancellation = new CancellationTokenSource(s_betweenReads, cluster.Clock);

            await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
                far.JoinAsync("g", new JoinOptions { Member = "a", Ttl = TimeSpan.FromSeconds(1) }, cancellation.Token)
            );

            string memberPath = $"{GroupPath}/{MemberRecord.NodeOf("a")}";
            await cluster.PassAsync(TimeSpan.FromSeconds(0.5));
            Assert.NotNull(await cluster.Observer.ExistsAsync(memberPath));
            await cluster.PassAsync(TimeSpan.FromSeconds(2));
            Assert.Null(await cluster.Observer.ExistsAsync(memberPath));
        });
}
