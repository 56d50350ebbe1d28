using System.Text;
using LockService.Recipes.Counters;
using LockService.Recipes.Preview.Groups;
using LockService.Recipes.Testing;
using LockService.Store.Requests;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Preview.Tests.Groups;

/// <summary>
/// Tests that every kind of write of <see cref="GroupRecipe"/> is applied exactly once when its request, reply or session is lost.
/// </summary>
public abstract class GroupExactlyOnceTests(ZooKeeperFixture zookeeper, LossRunner underLosses) : IClassFixture<ZooKeeperFixture>
{
    /// <summary>The kinds of write, with and without an idempotency key.</summary>
    public enum Change
    {
        Join,
        KeyedJoin,
        Rejoin,
        UpdateData,
        KeyedUpdateData,
        Leave,
        FirstAssignment,
        ReleasePartitions,
        KeyedReleasePartitions,
    }

    [Theory]
    [InlineData(Change.Join)]
    [InlineData(Change.KeyedJoin)]
    [InlineData(Change.Rejoin)]
    [InlineData(Change.UpdateData)]
    [InlineData(Change.KeyedUpdateData)]
    [InlineData(Change.Leave)]
    [InlineData(Change.FirstAssignment)]
    [InlineData(Change.ReleasePartitions)]
    [InlineData(Change.KeyedReleasePartitions)]
    public Task Write_is_applied_exactly_once_despite_a_lost_request_reply_or_session(Change change) =>
        underLosses(
            async (loss, sequenceZnodeVersions) =>
            {
                await using TestInstance instance = await TestInstance.StartAsync(zookeeper, sequenceZnodeVersions: sequenceZnodeVersions);
                await using TestInstance otherInstance = await TestInstance.StartAsync(zookeeper, instance.Chroot);
                KeyedRequest? key = $"{change}".StartsWith("Keyed", StringComparison.Ordinal) ? TestKeys.Request("k") : null;
                await instance.Counters.IncrementAsync(
                    "other",
                    new IncrementOptions { Key = TestKeys.Request("k", scope: "shard") },
                    default
                );
                MemberLease other = await TestGroups.JoinedAsync(otherInstance.Groups, "b");
                MemberLease? member = change is Change.Join or Change.KeyedJoin
                    ? null
                    : await TestGroups.JoinedAsync(otherInstance.Groups, "a", "1");
                OwnedPartition[] revoked =
                    change < Change.ReleasePartitions ? [] : await RevokedAsync(otherInstance.Groups, member!, other);

                Func<Task?, Task> lose = Losses.Arrange(instance, loss);
                Task<string> call = CallAsync(instance.Groups, change, member?.LeaseId ?? "", revoked, key);
                await lose(null);
                string outcome = await Eventually.CompletesAsync("the call completes", call);

                Assert.Equal("done", outcome);
                GroupState state = await otherInstance.Groups.GetAsync("g", new GroupCondition(), default);
                string members = string.Join(
                    ' ',
                    state.Members.Select(member => $"{member.Member}{Encoding.UTF8.GetString(member.Data.Span)}")
                );
                Assert.Equal(
                    change switch
                    {
                        Change.Leave => "bnull",
                        Change.FirstAssignment or Change.ReleasePartitions or Change.KeyedReleasePartitions => "a1 bnull",
                        _ => "a2 bnull",
                    },
                    members
                );
                if (change >= Change.FirstAssignment)
                {
                    int free = change == Change.FirstAssignment ? 0 : 2;
                    Assert.Equal(free, (await AssignedAsync(otherInstance.Groups, other.LeaseId, [])).Held.Count);
                }
            }
        );

    /// <summary>
    /// Assigns all partitions to <paramref name="member"/>, then has <paramref name="other"/> request an assignment. Returns the partitions
    /// that <paramref name="member"/> is asked to give up as a result.
    /// </summary>
    private static async Task<OwnedPartition[]> RevokedAsync(GroupRecipe groups, MemberLease member, MemberLease other)
    {
        await AssignedAsync(groups, member.LeaseId, []);
        await AssignedAsync(groups, other.LeaseId, []);
        return [.. (await AssignedAsync(groups, member.LeaseId, [])).Revoked];
    }

    private static async Task<AssignmentResult.Assigned> AssignedAsync(
        GroupRecipe groups,
        string leaseId,
        OwnedPartition[] released,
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
        OwnedPartition[] revoked,
        KeyedRequest? key
    )
    {
        switch (change)
        {
            case Change.Join or Change.KeyedJoin or Change.Rejoin:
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
                    ? "rejected"
                    : "done";
            case Change.UpdateData or Change.KeyedUpdateData:
                return await groups.RenewAsync("g", leaseId, null, "2"u8.ToArray(), key, default) is null ? "rejected" : "done";
            case Change.Leave:
                return await groups.LeaveAsync("g", leaseId) ? "done" : "rejected";
            default:
                int expected = change == Change.FirstAssignment ? 4 : 2;
                int held = (await AssignedAsync(groups, leaseId, revoked, key)).Held.Count;
                return held == expected ? "done" : $"{held} partitions";
        }
    }

    public sealed class Sampled(ZooKeeperFixture zookeeper, ITestOutputHelper output)
        : GroupExactlyOnceTests(zookeeper, Losses.Sample(output));

    [Trait("Category", "Long")]
    public sealed class Exhaustive(ZooKeeperFixture zookeeper) : GroupExactlyOnceTests(zookeeper, Losses.OfEveryKindAsync);
}
