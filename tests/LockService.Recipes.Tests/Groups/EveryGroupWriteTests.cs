using System.Text;
using LockService.Recipes.Counters;
using LockService.Recipes.Groups;
using LockService.Recipes.Tests.Store;
using LockService.Testing;
using Xunit;
using Xunit.Abstractions;

namespace LockService.Recipes.Tests.Groups;

/// <summary>Every kind of group write is applied exactly once when its request, reply or session is lost.</summary>
public abstract class EveryGroupWriteTests(ZooKeeperFixture zookeeper, LossRunner underLosses) : IClassFixture<ZooKeeperFixture>
{
    /// <summary>The kinds of write, with and without an idempotency key.</summary>
    public enum Change
    {
        Joining,
        KeyedJoining,
        JoiningAgain,
        NewData,
        KeyedNewData,
        Leaving,
        KeyedLeaving,
        FirstWork,
        WorkGivenBack,
        KeyedWorkGivenBack,
    }

    [Theory]
    [InlineData(Change.Joining)]
    [InlineData(Change.KeyedJoining)]
    [InlineData(Change.JoiningAgain)]
    [InlineData(Change.NewData)]
    [InlineData(Change.KeyedNewData)]
    [InlineData(Change.Leaving)]
    [InlineData(Change.KeyedLeaving)]
    [InlineData(Change.FirstWork)]
    [InlineData(Change.WorkGivenBack)]
    [InlineData(Change.KeyedWorkGivenBack)]
    public Task Write_is_applied_exactly_once_despite_a_lost_request_reply_or_session(Change change) =>
        underLosses(
            async (loss, sequenceZnodeVersions) =>
            {
                await using TestInstance instance = await TestInstance.StartAsync(zookeeper, sequenceZnodeVersions: sequenceZnodeVersions);
                await using TestInstance elsewhere = await TestInstance.StartAsync(zookeeper, instance.Chroot);
                KeyedRequest? key = $"{change}".StartsWith("Keyed", StringComparison.Ordinal) ? IdempotentRequestsTests.Request("k") : null;
                await instance.Counters.IncrementAsync(
                    "other",
                    new IncrementOptions { Key = IdempotentRequestsTests.Request("k", scope: "shard") },
                    default
                );
                MemberLease other = await GroupTests.JoinedAsync(elsewhere.Groups, "b");
                MemberLease? member = change is Change.Joining or Change.KeyedJoining
                    ? null
                    : await GroupTests.JoinedAsync(elsewhere.Groups, "a", "1");
                PartitionHold[] revoked = change < Change.WorkGivenBack ? [] : await RevokedAsync(elsewhere.Groups, member!, other);

                Func<Task?, Task> lose = Losses.Arrange(instance, loss);
                Task<string> call = CallAsync(instance.Groups, change, member?.LeaseId ?? "", revoked, key);
                await lose(null);
                string answer = await Eventually.CompletesAsync("the call completes", call);

                Assert.Equal("done", answer);
                GroupState state = await elsewhere.Groups.GetAsync("g", new GroupCondition(), default);
                string seen = string.Join(' ', state.Members.Select(one => $"{one.Member}{Encoding.UTF8.GetString(one.Data.Span)}"));
                Assert.Equal(
                    change switch
                    {
                        Change.Leaving or Change.KeyedLeaving => "bnull",
                        Change.FirstWork or Change.WorkGivenBack or Change.KeyedWorkGivenBack => "a1 bnull",
                        _ => "a2 bnull",
                    },
                    seen
                );
                if (change >= Change.FirstWork)
                {
                    int free = change == Change.FirstWork ? 0 : 2;
                    Assert.Equal(free, (await AssignedAsync(elsewhere.Groups, other.LeaseId, [])).Held.Count);
                }
            }
        );

    /// <summary>
    /// Assigns all partitions to the first member, then has the second member request its share. Returns the partitions revoked from the
    /// first.
    /// </summary>
    private static async Task<PartitionHold[]> RevokedAsync(GroupRecipe groups, MemberLease member, MemberLease other)
    {
        await AssignedAsync(groups, member.LeaseId, []);
        await AssignedAsync(groups, other.LeaseId, []);
        return [.. (await AssignedAsync(groups, member.LeaseId, [])).Revoked];
    }

    private static async Task<AssignmentResult.Assigned> AssignedAsync(
        GroupRecipe groups,
        string leaseId,
        PartitionHold[] released,
        KeyedRequest? key = null
    ) =>
        Assert.IsType<AssignmentResult.Assigned>(
            await groups.AssignAsync(
                "g",
                leaseId,
                new AssignmentOptions
                {
                    Partitions = 4,
                    Released = released,
                    Key = key,
                },
                default
            )
        );

    private static async Task<string> CallAsync(
        GroupRecipe groups,
        Change change,
        string leaseId,
        PartitionHold[] revoked,
        KeyedRequest? key
    )
    {
        switch (change)
        {
            case Change.Joining or Change.KeyedJoining or Change.JoiningAgain:
                return
                    await groups.JoinAsync(
                        "g",
                        new JoinOptions
                        {
                            Member = "a",
                            Data = "2"u8.ToArray(),
                            Key = key,
                        },
                        default
                    )
                        is null
                    ? "refused"
                    : "done";
            case Change.NewData or Change.KeyedNewData:
                return await groups.RenewAsync("g", leaseId, null, "2"u8.ToArray(), key, default) is null ? "refused" : "done";
            case Change.Leaving or Change.KeyedLeaving:
                return await groups.LeaveAsync("g", leaseId, key) ? "done" : "refused";
            default:
                int expected = change == Change.FirstWork ? 4 : 2;
                int held = (await AssignedAsync(groups, leaseId, revoked, key)).Held.Count;
                return held == expected ? "done" : $"{held} partitions";
        }
    }

    public sealed class Sampled(ZooKeeperFixture zookeeper, ITestOutputHelper output)
        : EveryGroupWriteTests(zookeeper, Losses.Sample(output));

    [Trait("Category", "Long")]
    public sealed class Exhaustive(ZooKeeperFixture zookeeper) : EveryGroupWriteTests(zookeeper, Losses.OfEveryKindAsync);
}
