using System.Text;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>Every change of an election happens once, whatever becomes of its transaction on the way.</summary>
public sealed class EveryElectionUnitTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    /// <summary>The changes that only elections have, and the first of those that they share with locks.</summary>
    public enum Change
    {
        Campaign,
        Proclamation,
        KeyedProclamation,
        Resignation,
        ResignationInFavour,
        KeyedResignationInFavour,
    }

    [Theory]
    [InlineData(Change.Campaign)]
    [InlineData(Change.Proclamation)]
    [InlineData(Change.KeyedProclamation)]
    [InlineData(Change.Resignation)]
    [InlineData(Change.ResignationInFavour)]
    [InlineData(Change.KeyedResignationInFavour)]
    public Task It_happens_once(Change change) =>
        Losses.OfEveryKindAsync(
            async (loss, markerVersions) =>
            {
                await using TestInstance instance = await TestInstance.StartAsync(zookeeper, markerVersions: markerVersions);
                await using TestInstance elsewhere = await TestInstance.StartAsync(zookeeper, instance.Chroot);
                KeyedRequest? key = change is Change.KeyedProclamation or Change.KeyedResignationInFavour
                    ? IdempotentRequestsTests.Request("k")
                    : null;
                await instance.Counters.IncrementAsync(
                    "other",
                    new IncrementOptions { Key = IdempotentRequestsTests.Request("k", scope: "shard") },
                    default
                );
                await elsewhere.Elections.CampaignAsync("before", ElectionTests.Candidate("x"), default);
                Leadership? leader =
                    change == Change.Campaign
                        ? null
                        : await ElectionTests.ElectedAsync(elsewhere.Elections.CampaignAsync("e", ElectionTests.Candidate("old"), default));
                Task<CampaignResult>[] standing = [];
                if (change >= Change.Resignation)
                {
                    foreach (string name in (string[])["first", "named"])
                    {
                        standing =
                        [
                            .. standing,
                            elsewhere.Elections.CampaignAsync("e", ElectionTests.Candidate(name, wait: TimeSpan.FromMinutes(2)), default),
                        ];
                        await Eventually.TrueAsync($"{name} stands", async () =>
                            (await elsewhere.Elections.GetAsync("e", default)).Candidates.Count == standing.Length
                        );
                    }
                }

                Func<Task?, Task> lose = Losses.Arrange(instance, loss);
                Task<string> call = CallAsync(instance.Elections, change, leader?.LeaseId, key);
                await lose(null);
                string answer = await Eventually.CompletesAsync("the call is answered", call);

                Assert.Equal("done", answer);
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
                        int next = change == Change.Resignation ? 0 : 1;
                        Leadership elected = await ElectionTests.ElectedAsync(standing[next]);
                        Assert.True(elected.Term > leader!.Term, "terms rise");
                        Assert.False(standing[1 - next].IsCompleted, "both lead");
                        Assert.True(await elsewhere.Elections.ResignAsync("e", elected.LeaseId, null, null));
                        await ElectionTests.ElectedAsync(standing[1 - next]);
                        break;
                }
            }
        );

    private static async Task<string> CallAsync(Elections elections, Change change, string? leaseId, KeyedRequest? key) =>
        change switch
        {
            Change.Campaign => await elections.CampaignAsync("e", ElectionTests.Candidate("new"), default) is CampaignResult.Elected
                ? "done"
                : "refused",
            Change.Proclamation or Change.KeyedProclamation => await elections.ProclaimAsync("e", leaseId!, "2"u8.ToArray(), key, default)
                is null
                ? "refused"
                : "done",
            _ => await elections.ResignAsync("e", leaseId!, change == Change.Resignation ? null : "named", key) ? "done" : "refused",
        };
}
