using System.Text;
using LockService.Recipes.Counters;
using LockService.Recipes.Elections;
using LockService.Recipes.Testing;
using LockService.Store.Requests;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Elections;

/// <summary>
/// Tests that every kind of write of <see cref="ElectionRecipe"/> is applied exactly once when its request, reply or session is lost.
/// </summary>
public abstract class ElectionExactlyOnceTests(ZooKeeperFixture zookeeper, LossRunner underLosses) : IClassFixture<ZooKeeperFixture>
{
    /// <summary>
    /// The writes to test. Campaign stands for all writes that elections share with locks; the others exist only for elections.
    /// </summary>
    public enum Change
    {
        Campaign,
        Proclamation,
        KeyedProclamation,
        Resignation,
    }

    [Theory]
    [InlineData(Change.Campaign)]
    [InlineData(Change.Proclamation)]
    [InlineData(Change.KeyedProclamation)]
    [InlineData(Change.Resignation)]
    public Task Write_is_applied_exactly_once_despite_a_lost_request_reply_or_session(Change change) =>
        underLosses(
            async (loss, sequenceZnodeVersions) =>
            {
                await using TestInstance instance = await TestInstance.StartAsync(zookeeper, sequenceZnodeVersions: sequenceZnodeVersions);
                await using TestInstance elsewhere = await TestInstance.StartAsync(zookeeper, instance.Chroot);
                KeyedRequest? key = change is Change.KeyedProclamation ? TestKeys.Request("k") : null;
                await instance.Counters.IncrementAsync(
                    "other",
                    new IncrementOptions { Key = TestKeys.Request("k", scope: "shard") },
                    default
                );
                await elsewhere.Elections.CampaignAsync("before", TestElections.Candidate("x"), default);
                Leadership? leader =
                    change == Change.Campaign
                        ? null
                        : await TestElections.ElectedAsync(elsewhere.Elections.CampaignAsync("e", TestElections.Candidate("old"), default));
                Task<CampaignResult>[] standing = [];
                if (change >= Change.Resignation)
                {
                    foreach (string name in (string[])["first", "second"])
                    {
                        standing =
                        [
                            .. standing,
                            elsewhere.Elections.CampaignAsync("e", TestElections.Candidate(name, wait: TimeSpan.FromMinutes(2)), default),
                        ];
                        await Eventually.TrueAsync($"{name} stands", async () =>
                            (await elsewhere.Elections.GetAsync("e", default)).Candidates.Count == standing.Length
                        );
                    }
                }

                Func<Task?, Task> lose = Losses.Arrange(instance, loss);
                Task<string> call = CallAsync(instance.Elections, change, leader?.LeaseId, key);
                await lose(null);
                string response = await Eventually.CompletesAsync("the call completes", call);

                Assert.Equal("done", response);
                ElectionState state = await elsewhere.Elections.GetAsync("e", default);
                switch (change)
                {
                    case Change.Campaign:
                        Assert.Equal("new", state.Leader!.Candidate);
                        break;
                    case Change.Proclamation or Change.KeyedProclamation:
                        Assert.Equal((leader!.Term, "2"), (state.Leader!.Term, Encoding.UTF8.GetString(state.Leader.Value.Span)));
                        break;
                    default:
                        Leadership elected = await TestElections.ElectedAsync(standing[0]);
                        Assert.True(elected.Term > leader!.Term, "terms rise");
                        Assert.False(standing[1].IsCompleted, "both lead");
                        Assert.True(await elsewhere.Elections.ResignAsync("e", elected.LeaseId));
                        await TestElections.ElectedAsync(standing[1]);
                        break;
                }
            }
        );

    private static async Task<string> CallAsync(ElectionRecipe elections, Change change, string? leaseId, KeyedRequest? key) =>
        change switch
        {
            Change.Campaign => await elections.CampaignAsync("e", TestElections.Candidate("new"), default) is CampaignResult.Elected
                ? "done"
                : "refused",
            Change.Proclamation or Change.KeyedProclamation => await elections.ProclaimAsync("e", leaseId!, "2"u8.ToArray(), key, default)
                is null
                ? "refused"
                : "done",
            _ => await elections.ResignAsync("e", leaseId!) ? "done" : "refused",
        };

    public sealed class Sampled(ZooKeeperFixture zookeeper, ITestOutputHelper output)
        : ElectionExactlyOnceTests(zookeeper, Losses.Sample(output));

    [Trait("Category", "Long")]
    public sealed class Exhaustive(ZooKeeperFixture zookeeper) : ElectionExactlyOnceTests(zookeeper, Losses.OfEveryKindAsync);
}
