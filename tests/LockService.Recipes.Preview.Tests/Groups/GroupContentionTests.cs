using LockService.Recipes.Preview.Groups;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Preview.Tests.Groups;

/// <summary>Group writes that race with the writes of another instance, in virtual time.</summary>
public sealed class GroupContentionTests
{
    private const string GroupPath = "/lockservice/groups/g";

    /// <summary>
    /// The one-way latency between the distant instance and ZooKeeper. A request's first read completes after 40 ms, and its second read
    /// reaches ZooKeeper after 60 ms. A change made after <see cref="s_betweenReads"/> therefore falls between the two reads.
    /// </summary>
    private const int FarLatencyMs = 20;

    private static readonly TimeSpan s_betweenReads = TimeSpan.FromMilliseconds(45);
    private static readonly TimeSpan s_startup = TimeSpan.FromSeconds(2);

    [Fact]
    public Task Join_revokes_the_new_lease_of_a_member_that_rejoined_between_the_two_reads_of_the_join() =>
        Scenario.RunAsync(async site =>
        {
            (GroupRecipe near, GroupRecipe far) = (site.Start().Groups, site.StartDistant(1, FarLatencyMs)[0].Groups);
            await site.PassAsync(s_startup);
            MemberLease first = await TestGroups.JoinedAsync(near, "a");

            Task<MemberLease> joining = TestGroups.JoinedAsync(far, "a");
            await site.PassAsync(s_betweenReads);
            await near.LeaveAsync("g", first.LeaseId);
            MemberLease second = await TestGroups.JoinedAsync(near, "a");
            MemberLease third = await joining;

            Assert.Null(await near.RenewAsync("g", second.LeaseId, null, null, null, default));
            Assert.True(await near.LeaveAsync("g", third.LeaseId));
            Assert.Empty((await site.Observer.GetChildrenAsync(GroupPath))!.Names);
        });

    [Fact]
    public Task Burst_of_joins_fills_a_group_exactly_to_its_limit() =>
        Scenario.RunAsync(async site =>
        {
            GroupRecipe groups = site.Start().Groups;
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
        Scenario.RunAsync(async site =>
        {
            GroupRecipe groups = site.Start().Groups;
            await TestGroups.JoinedAsync(groups, "a");
            string lease = (await site.Observer.GetChildrenAsync(GroupPath))!.Names.Single(name => MemberRecord.MemberOf(name) is null);
            await site.Observer.DeleteAsync($"{GroupPath}/{lease}", -1);

            await TestGroups.JoinedAsync(groups, "a");

            Assert.Single((await groups.GetAsync("g", new GroupCondition(), default)).Members);
        });

    [Fact]
    public Task Leave_succeeds_after_the_member_znode_was_deleted_directly_in_ZooKeeper() =>
        Scenario.RunAsync(async site =>
        {
            GroupRecipe groups = site.Start().Groups;
            MemberLease lease = await TestGroups.JoinedAsync(groups, "a");
            await site.Observer.DeleteAsync($"{GroupPath}/{MemberRecord.NodeOf("a")}", -1);

            Assert.True(await groups.LeaveAsync("g", lease.LeaseId));

            Assert.Empty((await site.Observer.GetChildrenAsync(GroupPath))!.Names);
        });

    [Fact]
    public Task Join_cancelled_during_its_write_leaves_a_lease_that_expires_normally() =>
        Scenario.RunAsync(async site =>
        {
            GroupRecipe far = site.StartDistant(1, FarLatencyMs)[0].Groups;
            await site.PassAsync(s_startup);
            await TestGroups.JoinedAsync(far, "other");
            using var cancellation = new CancellationTokenSource(s_betweenReads, site.Clock);

            await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
                far.JoinAsync("g", new JoinOptions { Member = "a", Ttl = TimeSpan.FromSeconds(1) }, cancellation.Token)
            );

            string memberPath = $"{GroupPath}/{MemberRecord.NodeOf("a")}";
            await site.PassAsync(TimeSpan.FromSeconds(0.5));
            Assert.NotNull(await site.Observer.ExistsAsync(memberPath));
            await site.PassAsync(TimeSpan.FromSeconds(2));
            Assert.Null(await site.Observer.ExistsAsync(memberPath));
        });

    [Fact]
    public Task Removing_a_member_that_rejoins_concurrently_does_not_report_it_as_missing() =>
        Scenario.RunAsync(async site =>
        {
            (GroupRecipe near, GroupRecipe far) = (site.Start().Groups, site.StartDistant(1, FarLatencyMs)[0].Groups);
            await site.PassAsync(s_startup);
            await TestGroups.JoinedAsync(near, "a");

            Task<bool> removing = far.RemoveAsync("g", "a", null);
            await site.PassAsync(s_betweenReads);
            await TestGroups.JoinedAsync(near, "a");

            Assert.True(await removing);
            Assert.Empty((await near.GetAsync("g", new GroupCondition(), default)).Members);
        });

    [Theory]
    [InlineData(0.5, 0.5)]
    [InlineData(0.5, 1.1)]
    [InlineData(5, 5)]
    [InlineData(5, 11)]
    public Task Assignment_request_is_not_starved_by_continuous_writes_on_another_instance(double busyLatencyMs, double otherLatencyMs) =>
        Scenario.RunAsync(async site =>
        {
            GroupRecipe busy = site.StartDistant(1, busyLatencyMs)[0].Groups;
            GroupRecipe other = site.StartDistant(1, otherLatencyMs)[0].Groups;
            await site.PassAsync(s_startup);
            MemberLease a = await TestGroups.JoinedAsync(busy, "a");
            MemberLease b = await TestGroups.JoinedAsync(other, "b");
            bool isFinished = false;
            Task writing = WriteContinuouslyAsync();
            await site.PassAsync(TimeSpan.FromSeconds(0.2));

            try
            {
                await AssignAsync(other, b, []);
            }
            finally
            {
                isFinished = true;
                await writing;
            }

            // Each request releases the member's partitions and gets them back with new tokens, so each one is a write.
            async Task WriteContinuouslyAsync()
            {
                IReadOnlyList<OwnedPartition> held = [];
                while (!isFinished)
                {
                    held = (await AssignAsync(busy, a, held)).Held;
                }
            }
        });

    private static async Task<AssignmentResult.Assigned> AssignAsync(
        GroupRecipe groups,
        MemberLease lease,
        IReadOnlyList<OwnedPartition> released
    ) =>
        Assert.IsType<AssignmentResult.Assigned>(
            await groups.AssignAsync("g", lease.LeaseId, new AssignmentOptions { Partitions = 4, Released = released }, default)
        );
}
