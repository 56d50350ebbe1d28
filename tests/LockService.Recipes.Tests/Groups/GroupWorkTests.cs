using LockService.Simulation.Scenarios;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>How the members of a group share its work.</summary>
public sealed class GroupWorkTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private static readonly TimeSpan s_long = TimeSpan.FromMinutes(1);
    private Instances _instances = null!;

    public async Task InitializeAsync() => _instances = await Instances.OnAsync(zooKeeper);

    public async Task DisposeAsync() => await _instances.DisposeAsync();

    [Fact]
    public async Task G1_a_partition_goes_to_another_member_only_after_its_owner_gave_it_back()
    {
        Groups one = _instances.Start().Groups;
        Groups two = _instances.Start().Groups;
        MemberLease a = await GroupTests.JoinedAsync(one, "a");
        MemberLease b = await GroupTests.JoinedAsync(two, "b");
        AssignmentResult.Assigned all = await AssignedAsync(one, a, 4);

        AssignmentResult.Assigned nothing = await AssignedAsync(two, b, 4);
        AssignmentResult.Assigned told = await AssignedAsync(one, a, 4);
        AssignmentResult.Assigned nothingYet = await AssignedAsync(two, b, 4);
        PartitionHold foreign = told.Revoked[0] with { FencingToken = told.Revoked[0].FencingToken - 1 };
        await AssignedAsync(two, b, 4, [.. told.Revoked]);
        await AssignedAsync(one, a, 4, [foreign]);
        AssignmentResult.Assigned stillNothing = await AssignedAsync(two, b, 4);
        AssignmentResult.Assigned half = await AssignedAsync(one, a, 4, [.. told.Revoked]);
        AssignmentResult.Assigned other = await AssignedAsync(two, b, 4);

        Assert.Equal([0, 1, 2, 3], Partitions(all.Held));
        Assert.All([nothing, nothingYet, stillNothing], one => Assert.Empty(one.Held));
        Assert.Equal(all.Held, told.Held.Concat(told.Revoked));
        Assert.Equal((2, 2), (told.Held.Count, told.Revoked.Count));
        Assert.Equal(told.Held, half.Held);
        Assert.Empty(half.Revoked);
        Assert.Equal(Partitions(told.Revoked), Partitions(other.Held));
        Assert.All(other.Held, hold => Assert.True(hold.FencingToken > all.Held[0].FencingToken, "tokens rise"));
        Assert.True(nothingYet.AskAgain < half.AskAgain, "who waits for work asks sooner");
    }

    [Fact]
    public async Task G2_a_member_that_joins_again_keeps_its_partitions_under_higher_tokens()
    {
        Groups one = _instances.Start().Groups;
        Groups two = _instances.Start().Groups;
        MemberLease a = await GroupTests.JoinedAsync(one, "a");
        MemberLease b = await GroupTests.JoinedAsync(two, "b");
        await AssignedAsync(one, a, 4);
        await AssignedAsync(two, b, 4);
        AssignmentResult.Assigned told = await AssignedAsync(one, a, 4);
        AssignmentResult.Assigned before = await AssignedAsync(one, a, 4, [.. told.Revoked]);
        AssignmentResult.Assigned other = await AssignedAsync(two, b, 4);

        MemberLease again = await GroupTests.JoinedAsync(two, "a");
        AssignmentResult.Assigned unchanged = await AssignedAsync(two, b, 4);
        AssignmentResult.Assigned after = await AssignedAsync(one, again, 4);

        Assert.Equal(other.Held, unchanged.Held);
        Assert.Equal(Partitions(before.Held), Partitions(after.Held));
        Assert.True(after.Held.Min(hold => hold.FencingToken) > before.Held.Max(hold => hold.FencingToken), "tokens rise");
        Assert.IsType<AssignmentResult.Ended>(await two.AssignAsync("g", a.LeaseId, new AssignmentOptions { Partitions = 4 }, default));
    }

    [Fact]
    public async Task G3_what_need_not_be_given_up_after_all_comes_back_under_a_token_that_a_late_word_does_not_have()
    {
        Groups groups = _instances.Start().Groups;
        MemberLease a = await GroupTests.JoinedAsync(groups, "a");
        MemberLease b = await GroupTests.JoinedAsync(groups, "b");
        await AssignedAsync(groups, a, 4);
        await AssignedAsync(groups, b, 4);
        AssignmentResult.Assigned told = await AssignedAsync(groups, a, 4);

        await groups.LeaveAsync("g", b.LeaseId, null);
        AssignmentResult.Assigned back = await AssignedAsync(groups, a, 4);
        AssignmentResult.Assigned late = await AssignedAsync(groups, a, 4, [.. told.Revoked]);

        Assert.Equal([0, 1, 2, 3], Partitions(back.Held));
        Assert.Empty(back.Revoked);
        Assert.All(told.Revoked, hold =>
            Assert.True(back.Held.Single(one => one.Partition == hold.Partition).FencingToken > hold.FencingToken)
        );
        Assert.Equal(back.Held, late.Held);
        Assert.Equal(back.Generation, late.Generation);
    }

    [Fact]
    public Task A_member_whose_lease_has_ended_makes_room_and_who_waits_is_told() =>
        Scenario.PlayAsync(async site =>
        {
            Groups one = site.Start().Groups;
            Groups two = site.Start().Groups;
            MemberLease a = await GroupTests.JoinedAsync(one, "a", ttl: TimeSpan.FromSeconds(10));
            MemberLease b = await GroupTests.JoinedAsync(two, "b");
            await AssignedAsync(one, a, 4);
            AssignmentResult.Assigned nothing = await AssignedAsync(two, b, 4);

            AssignmentResult.Assigned all = Assert.IsType<AssignmentResult.Assigned>(
                await Eventually.CompletesAsync(
                    "the lease ends",
                    two.AssignAsync(
                        "g",
                        b.LeaseId,
                        new AssignmentOptions
                        {
                            Partitions = 4,
                            After = nothing.Generation,
                            Wait = s_long,
                        },
                        default
                    )
                )
            );

            Assert.Equal([0, 1, 2, 3], Partitions(all.Held));
        });

    [Fact]
    public async Task A_member_that_waits_is_told_at_once_what_to_give_up_and_the_other_one_when_it_has_it()
    {
        Groups one = _instances.Start().Groups;
        Groups two = _instances.Start().Groups;
        MemberLease a = await GroupTests.JoinedAsync(one, "a");
        MemberLease b = await GroupTests.JoinedAsync(two, "b");
        AssignmentResult.Assigned all = await AssignedAsync(one, a, 2);
        Task<AssignmentResult> waiting = one.AssignAsync(
            "g",
            a.LeaseId,
            new AssignmentOptions
            {
                Partitions = 2,
                After = all.Generation,
                Wait = s_long,
            },
            default
        );

        AssignmentResult.Assigned nothing = await AssignedAsync(two, b, 2);
        var told = Assert.IsType<AssignmentResult.Assigned>(await Eventually.CompletesAsync("a is told", waiting));
        long generation = told.Revoked.Count > 0 ? told.Generation : nothing.Generation;
        told = told.Revoked.Count > 0 ? told : await AssignedAsync(one, a, 2);
        Task<AssignmentResult> next = two.AssignAsync(
            "g",
            b.LeaseId,
            new AssignmentOptions
            {
                Partitions = 2,
                After = Math.Max(generation, told.Generation),
                Wait = s_long,
            },
            default
        );
        await AssignedAsync(one, a, 2, [.. told.Revoked]);

        Assert.Equal([1], Partitions(told.Revoked));
        Assert.Equal([1], Partitions(Assert.IsType<AssignmentResult.Assigned>(await Eventually.CompletesAsync("b is told", next)).Held));
    }

    [Fact]
    public async Task Another_number_of_partitions_is_refused_as_long_as_anybody_knows_the_first_one()
    {
        Groups groups = _instances.Start().Groups;
        MemberLease a = await GroupTests.JoinedAsync(groups, "a");
        MemberLease b = await GroupTests.JoinedAsync(groups, "b");
        AssignmentResult.Assigned four = await AssignedAsync(groups, a, 4);

        var refused = Assert.IsType<AssignmentResult.OtherNumber>(
            await groups.AssignAsync("g", b.LeaseId, new AssignmentOptions { Partitions = 5 }, default)
        );
        MemberLease again = await GroupTests.JoinedAsync(groups, "a");
        AssignmentResult.Assigned five = await AssignedAsync(groups, again, 5);

        Assert.Equal(4, refused.Partitions);
        Assert.Equal([0, 1, 2, 3, 4], Partitions(five.Held));
        Assert.True(five.Held.Min(hold => hold.FencingToken) > four.Held.Max(hold => hold.FencingToken), "tokens rise");
    }

    [Fact]
    public Task Tokens_rise_also_after_the_group_was_forgotten() =>
        Scenario.PlayAsync(async site =>
        {
            Groups one = site.Start().Groups;
            Groups two = site.Start().Groups;
            long highest = 0;
            long generation = 0;
            for (int i = 0; i < 2; i++)
            {
                MemberLease lease = await GroupTests.JoinedAsync(one, "a");
                AssignmentResult.Assigned all = await AssignedAsync(i % 2 == 0 ? one : two, lease, 3);
                Assert.All(all.Held, hold => Assert.True(hold.FencingToken > highest, "tokens rise"));
                Assert.True(all.Generation > generation, "generations rise");
                (highest, generation) = (all.Held.Max(hold => hold.FencingToken), all.Generation);
                await two.LeaveAsync("g", lease.LeaseId, null);
                await Eventually.TrueAsync("the group is forgotten", async () =>
                    await site.Observer.ExistsAsync("/lockservice/groups/g") is null
                );
            }
        });

    [Theory]
    [InlineData(0.2)]
    [InlineData(20)]
    public Task A_thousand_partitions_are_shared_by_five_hundred_members_however_far_ZooKeeper_is(double latencyMs) =>
        Scenario.PlayAsync(async site =>
        {
            Groups[] all = [.. site.StartDistant(3, latencyMs).Select(instance => instance.Groups)];
            MemberLease[] leases = await Task.WhenAll(
                Enumerable.Range(0, 500).Select(i => GroupTests.JoinedAsync(all[i % 3], $"member-{i}", ttl: TimeSpan.FromMinutes(10)))
            );
            var held = new IReadOnlyList<PartitionHold>[leases.Length];

            await Task.WhenAll(leases.Select(WorkAsync));

            Assert.Equal(Enumerable.Range(0, 1_024), held.SelectMany(Partitions).Order());
            Assert.InRange(site.Now, TimeSpan.Zero, TimeSpan.FromSeconds(30));

            async Task WorkAsync(MemberLease lease, int i)
            {
                AssignmentResult.Assigned now = await AssignedAsync(all[i % 3], lease, 1_024);

                // One that had its part and stopped to ask would not be told if it is to give something up.
                while (!Array.TrueForAll(held, share => share?.Count is 2 or 3))
                {
                    held[i] = now.Held;
                    now = await AssignedAsync(
                        all[i % 3],
                        lease,
                        1_024,
                        [.. now.Revoked],
                        now.Revoked.Count > 0 ? null : now.Generation,
                        now.AskAgain
                    );
                }
            }
        });

    [Fact]
    public Task A_member_that_joins_again_while_it_is_removed_is_not_said_to_be_missing() =>
        Scenario.PlayAsync(async site =>
        {
            Groups far = site.StartDistant(1, latencyMs: 20)[0].Groups;
            Groups near = site.Start().Groups;
            await site.PassAsync(TimeSpan.FromSeconds(2));
            await near.JoinAsync("g", new JoinOptions { Member = "a" }, default);

            Task<bool> removing = far.RemoveAsync("g", "a", null);
            await site.PassAsync(TimeSpan.FromMilliseconds(45));
            await near.JoinAsync("g", new JoinOptions { Member = "a" }, default);

            Assert.True(await removing);
            Assert.Empty((await near.GetAsync("g", new GroupCondition(), default)).Members);
        });

    private static async Task<AssignmentResult.Assigned> AssignedAsync(
        Groups groups,
        MemberLease lease,
        int partitions,
        PartitionHold[]? released = null,
        long? after = null,
        TimeSpan wait = default
    )
    {
        var options = new AssignmentOptions
        {
            Partitions = partitions,
            Released = released ?? [],
            After = after,
            Wait = wait,
        };
        return Assert.IsType<AssignmentResult.Assigned>(
            await Eventually.CompletesAsync("the work is assigned", groups.AssignAsync("g", lease.LeaseId, options, default), s_long)
        );
    }

    private static IEnumerable<int> Partitions(IEnumerable<PartitionHold> holds) => holds.Select(hold => hold.Partition);
}
