using LockService.Contracts;
using LockService.Contracts.Elections;
using LockService.Testing;
using Xunit;

namespace LockService.Client.Tests;

public sealed class ElectionClientTests(ServiceFixture service) : IClassFixture<ServiceFixture>, IAsyncLifetime
{
    private readonly LockServiceClient _client = service.NewClient();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _client.DisposeAsync();

    [Fact]
    public async Task A_leader_proclaims_and_resigns()
    {
        await using LeadershipHandle? lead = await _client.Elections.TryCampaignAsync("chief", new CampaignOptions { Candidate = "a" });
        Task<LeadershipHandle?> second = _client.Elections.TryCampaignAsync(
            "chief",
            new CampaignOptions { Candidate = "b", Wait = Timeout.InfiniteTimeSpan }
        );
        await Eventually.TrueAsync("b is a candidate", async () => (await _client.Elections.GetAsync("chief")).Candidates.Contains("b"));

        await lead!.ProclaimAsync(new JsonText("{\"port\":7001}"u8.ToArray()));
        ElectionReply seen = await _client.Elections.GetAsync("chief");
        await lead.DisposeAsync();

        await using LeadershipHandle? next = await Eventually.CompletesAsync("b leads", second);
        Assert.Equal("{\"port\":7001}", seen.Leader!.Value.ToString());
        Assert.True(next!.Term > lead.Term);
        Assert.False(lead.IsHeld);
    }
}
