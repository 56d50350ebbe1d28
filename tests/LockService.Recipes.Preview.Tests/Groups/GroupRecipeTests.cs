using System.Text;
using LockService.Recipes.Leases;
using LockService.Recipes.Preview.Groups;
using LockService.Recipes.Preview.Transactions;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Feeds;
using LockService.Store.Reads;
using LockService.Testing;
using Xunit;
using static LockService.Recipes.Testing.TestGroups;

namespace LockService.Recipes.Preview.Tests.Groups;

/// <summary>Tests how <see cref="GroupRecipe"/> adds, lists and expires members.</summary>
/// <remarks>Partition assignment is tested in <see cref="GroupAssignmentTests"/>.</remarks>
public sealed class GroupRecipeTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private static readonly TimeSpan s_long = TimeSpan.FromMinutes(1);
    private TestInstances _instances = null!;

    public async ValueTask InitializeAsync() => _instances = await TestInstances.OnAsync(zooKeeper);

    public async ValueTask DisposeAsync() => await _instances.DisposeAsync();

    [Fact]
    public async Task Members_are_listed_by_name_with_their_data_until_they_leave()
    {
        GroupRecipe one = _instances.Start().Groups;
        GroupRecipe two = _instances.Start().Groups;
        MemberLease b = await JoinedAsync(one, "b", "{\"at\":1}", weight: 3);
        MemberLease a = await JoinedAsync(two, "a");

        GroupState both = await StateAsync(one);
        MemberLease? renewed = await two.RenewAsync("g", b.LeaseId, TimeSpan.FromSeconds(45), "[2]"u8.ToArray(), null, default);
        GroupState changed = await StateAsync(one);
        Assert.True(await one.LeaveAsync("g", a.LeaseId));
        GroupState left = await StateAsync(two);

        Assert.Equal(
            [("a", "null", 1), ("b", "{\"at\":1}", 3)],
            both.Members.Select(member => (member.Member, Text(member), member.Weight))
        );
        Assert.All(both.Members, member => Assert.InRange(member.Remaining, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30)));
        Assert.Equal((TimeSpan.FromSeconds(45), b.FencingToken, "b"), (renewed!.Ttl, renewed.FencingToken, renewed.Member));
        Assert.Equal("[2]", Text(changed.Members[1]));
        Assert.Equal("b", Assert.Single(left.Members).Member);
        long[] generations = [b.Generation, a.Generation, renewed.Generation, left.Generation];
        Assert.Equal(generations.Order().Distinct(), generations);
        Assert.Equal((a.Generation, renewed.Generation), (both.Generation, changed.Generation));
        Assert.False(await one.LeaveAsync("g", a.LeaseId));
        Assert.Null(await one.RenewAsync("g", a.LeaseId, null, "1"u8.ToArray(), null, default));
    }

    [Fact]
    public async Task Rejoin_replaces_the_old_lease_without_a_leave_event()
    {
        GroupRecipe one = _instances.Start().Groups;
        GroupRecipe two = _instances.Start().Groups;
        MemberLease before = await JoinedAsync(one, "a", "1");
        using Subscription<GroupEvent> events = await two.ListenAsync("g", null, default);
        Assert.Equal(before.FencingToken, (await events.ReadAsync(s_long, default))[0].State!.Members[0].FencingToken);
        using Subscription<LeaseEvent> leaseEvents = (await _instances.Start().Locks.ListenToLeaseAsync(before.LeaseId, default))!;

        MemberLease after = await JoinedAsync(two, "a", "2");

        Assert.Null(await one.RenewAsync("g", before.LeaseId, null, null, null, default));
        Assert.False(await one.LeaveAsync("g", before.LeaseId));
        Assert.NotNull(await one.RenewAsync("g", after.LeaseId, null, null, null, default));
        Assert.Equal("2", Text(Assert.Single((await StateAsync(one)).Members)));
        Assert.True(
            after.FencingToken > before.FencingToken && after.Generation > before.Generation,
            "The token and the generation must increase."
        );
        Assert.Equal(
            LeaseEventType.Revoked,
            Assert.Single(await Eventually.CompletesAsync("the old lease reports its end", leaseEvents.ReadAsync(s_long, default))).Type
        );
        await two.LeaveAsync("g", after.LeaseId);
        Assert.Equal([(GroupEventType.Updated, "a", "2"), (GroupEventType.Left, "a", "2")], await ReadAsync(events, 2));
    }

    [Fact]
    public async Task Concurrent_joins_with_one_name_leave_a_single_member()
    {
        GroupRecipe[] all = [.. Enumerable.Range(0, 3).Select(_ => _instances.Start().Groups)];

        MemberLease[] leases = await Task.WhenAll(Enumerable.Range(0, 30).Select(i => JoinedAsync(all[i % 3], "a", $"{i}")));

        MemberLease last = leases.MaxBy(lease => lease.FencingToken)!;
        Assert.Single((await StateAsync(all[0])).Members);
        foreach (MemberLease lease in leases)
        {
            Assert.Equal(lease == last, await all[1].RenewAsync("g", lease.LeaseId, null, null, null, default) is not null);
        }

        Assert.True(await all[2].LeaveAsync("g", last.LeaseId));
        Assert.Empty((await _instances.Observer.GetChildrenAsync("/lockservice/groups/g"))?.Names ?? []);
    }

    [Fact]
    public Task Member_that_does_not_renew_expires_and_leaves_no_znodes() =>
        Scenario.RunAsync(async cluster =>
        {
            GroupRecipe groups = cluster.Start().Groups;
            using Subscription<GroupEvent> events = await groups.ListenAsync("g", null, default);
            Assert.Empty(Assert.Single(await events.ReadAsync(s_long, default)).State!.Members);

            await JoinedAsync(groups, "a", ttl: TimeSpan.FromSeconds(5));

            Assert.Equal([(GroupEventType.Joined, "a", "null"), (GroupEventType.Expired, "a", "null")], await ReadAsync(events, 2));
            await Eventually.TrueAsync("the group is deleted", async () =>
                await cluster.Observer.ExistsAsync("/lockservice/groups/g") is null
            );
        });

    [Fact]
    public Task Group_is_deleted_after_a_transaction_has_released_its_last_member() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            MemberLease lease = await JoinedAsync(instance.Groups, "a");

            await instance.Transactions.RunAsync([], [new TransactionOperation.Release(lease.LeaseId)], [], key: null, default);

            await cluster.PassAsync(TimeSpan.FromSeconds(11));
            Assert.Null(await cluster.Observer.ExistsAsync("/lockservice/groups/g"));
        });

    [Fact]
    public Task Generation_keeps_increasing_and_long_polls_work_after_the_empty_group_was_deleted() =>
        Scenario.RunAsync(async cluster =>
        {
            GroupRecipe groups = cluster.Start().Groups;
            Task<GroupState> first = groups.GetAsync("g", new GroupCondition(After: 0, Wait: s_long), default);
            MemberLease a = await JoinedAsync(groups, "a");
            Assert.Single((await Eventually.CompletesAsync("the first member is reported", first)).Members);
            Task<GroupState> leaving = groups.GetAsync("g", new GroupCondition(After: a.Generation, Wait: s_long), default);
            await groups.LeaveAsync("g", a.LeaseId);
            GroupState empty = await Eventually.CompletesAsync("the end is reported", leaving);
            await Eventually.TrueAsync("the group is deleted", async () =>
                await cluster.Observer.ExistsAsync("/lockservice/groups/g") is null
            );
            await groups.JoinAsync("other", new JoinOptions { Member = "x" }, default);

            GroupState deleted = await StateAsync(groups);
            TimeSpan started = cluster.Now;
            GroupState unchanged = await groups.GetAsync(
                "g",
                new GroupCondition(After: empty.Generation, Wait: TimeSpan.FromMilliseconds(300)),
                default
            );
            cluster.AssertTook(started, TimeSpan.FromMilliseconds(300));
            GroupState late = await groups.GetAsync("g", new GroupCondition(After: a.Generation, Wait: s_long), default);
            Task<GroupState> next = groups.GetAsync("g", new GroupCondition(After: deleted.Generation, Wait: s_long), default);
            MemberLease b = await JoinedAsync(groups, "b");

            Assert.Empty(empty.Members);
            Assert.True(
                a.Generation < empty.Generation && empty.Generation < deleted.Generation && deleted.Generation < b.Generation,
                "Generations must increase."
            );
            Assert.Equal(deleted.Generation, unchanged.Generation);
            Assert.Empty(late.Members);
            Assert.Equal(b.Generation, (await Eventually.CompletesAsync("the next member is reported", next)).Generation);
        });

    [Fact]
    public async Task Long_poll_waits_for_a_minimum_number_of_members()
    {
        GroupRecipe one = _instances.Start().Groups;
        GroupRecipe two = _instances.Start().Groups;
        await JoinedAsync(one, "a");
        Task<GroupState> three = two.GetAsync("g", new GroupCondition(Members: 3, Wait: s_long), default);
        await JoinedAsync(one, "b");
        Assert.Equal(
            2,
            (await two.GetAsync("g", new GroupCondition(Members: 3, Wait: TimeSpan.FromMilliseconds(200)), default)).Members.Count
        );
        Assert.False(three.IsCompleted);

        await JoinedAsync(one, "c");

        Assert.Equal(
            ["a", "b", "c"],
            (await Eventually.CompletesAsync("three members have joined", three)).Members.Select(member => member.Member)
        );
    }

    [Fact]
    public Task Fifty_members_that_join_at_once_all_see_the_full_group() => JoinAtOnceAsync(members: 50);

    [Fact]
    [Trait("Category", "Long")]
    public Task Five_hundred_members_that_join_at_once_all_see_the_full_group() => JoinAtOnceAsync(members: 500);

    private async Task JoinAtOnceAsync(int members)
    {
        GroupRecipe[] all = [_instances.Start().Groups, _instances.Start().Groups];

        GroupState[] states = await Eventually.CompletesAsync(
            "all members have joined",
            Task.WhenAll(
                Enumerable
                    .Range(0, members)
                    .Select(async i =>
                    {
                        await JoinedAsync(all[i % 2], $"member-{i:d3}", $"{i}", ttl: TimeSpan.FromMinutes(10));
                        return await all[i % 2].GetAsync("g", new GroupCondition(Members: members, Wait: TimeSpan.FromMinutes(5)), default);
                    })
            ),
            TimeSpan.FromMinutes(3)
        );

        Assert.All(states, state => Assert.Equal(members, state.Members.Count));
        Assert.Equal(Enumerable.Range(0, members).Select(i => $"{i}"), states[0].Members.Select(Text));
    }

    [Fact]
    public async Task Retries_with_the_same_key_are_applied_once_and_return_the_same_result()
    {
        GroupRecipe one = _instances.Start().Groups;
        GroupRecipe two = _instances.Start().Groups;
        var request = new JoinOptions { Member = "a", Key = TestKeys.Request("j") };
        MemberLease joined = (await one.JoinAsync("g", request, default))!;
        await one.RenewAsync("g", joined.LeaseId, null, "1"u8.ToArray(), TestKeys.Request("r"), default);
        await one.RenewAsync("g", joined.LeaseId, null, "2"u8.ToArray(), null, default);

        MemberLease again = (await two.JoinAsync("g", request with { Key = TestKeys.Request("j") }, default))!;
        await two.RenewAsync("g", joined.LeaseId, null, "1"u8.ToArray(), TestKeys.Request("r"), default);

        Assert.Equal((joined.LeaseId, joined.FencingToken), (again.LeaseId, again.FencingToken));
        Assert.Equal("2", Text(Assert.Single((await StateAsync(one)).Members)));
        Assert.True(await one.LeaveAsync("g", joined.LeaseId));
        Assert.False(await two.LeaveAsync("g", joined.LeaseId));
        Assert.Null(await two.JoinAsync("g", request with { Key = TestKeys.Request("j") }, default));
        Assert.Empty((await StateAsync(one)).Members);
    }

    [Fact]
    public async Task Member_lease_works_with_the_generic_lease_calls_and_groups_are_listed()
    {
        CoordinationInstance instance = _instances.Start();
        MemberLease a = await JoinedAsync(instance.Groups, "a");
        await JoinedAsync(instance.Groups, "b");

        LeaseState lease = (await instance.Locks.GetLeaseAsync(a.LeaseId, default))!;
        Page<GroupState> page = await instance.Groups.ListAsync("", "", 10, default);

        Assert.Equal(("group", "g", "a"), (lease.Kind, lease.Name, lease.Holder.Owner));
        Assert.Null(await instance.Locks.RenewAsync("g", a.LeaseId, null, default));
        Assert.Null(await instance.Groups.RenewAsync("other", a.LeaseId, null, null, null, default));
        Assert.Equal(["a", "b"], Assert.Single(page.Items).Members.Select(member => member.Member));
        Assert.Equal(("g", null), (page.Items[0].Name, page.Next));
    }

    private static Task<GroupState> StateAsync(GroupRecipe groups) => groups.GetAsync("g", new GroupCondition(), default);

    private static async Task<IReadOnlyList<(GroupEventType, string?, string)>> ReadAsync(Subscription<GroupEvent> events, int count)
    {
        var read = new List<(GroupEventType, string?, string)>();
        while (read.Count < count)
        {
            read.AddRange(
                (await Eventually.CompletesAsync("there are more events", events.ReadAsync(s_long, default))).Select(change =>
                    (change.Type, change.Member, Encoding.UTF8.GetString(change.Data.Span))
                )
            );
        }

        return read;
    }

    private static string Text(GroupMember member) => Encoding.UTF8.GetString(member.Data.Span);
}
