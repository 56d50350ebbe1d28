using LockService.Simulation.Scenarios;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>What candidates and leaders are told when something happens at the worst moment.</summary>
public sealed class ElectionFaultTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    private static readonly TimeSpan s_long = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task V2_if_the_named_successor_leaves_and_stands_once_more_it_leads_all_the_same()
    {
        await using TestInstance here = await TestInstance.StartAsync(zookeeper);
        await using TestInstance elsewhere = await TestInstance.StartAsync(zookeeper, here.Chroot);
        using var leaving = new CancellationTokenSource();
        Leadership leader = await ElectionTests.ElectedAsync(here.Elections.CampaignAsync("e", ElectionTests.Candidate("old"), default));
        Task<CampaignResult> first = elsewhere.Elections.CampaignAsync("e", ElectionTests.Candidate("first", wait: s_long), default);
        await StandAsync(elsewhere, "first");
        Task<CampaignResult> left = elsewhere.Elections.CampaignAsync("e", ElectionTests.Candidate("named", wait: s_long), leaving.Token);
        await StandAsync(elsewhere, "first", "named");
        Task<CampaignResult> stays = elsewhere.Elections.CampaignAsync("e", ElectionTests.Candidate("named", wait: s_long), default);
        await StandAsync(elsewhere, "first", "named", "named");
        Task struck = here.Proxy.CutBeforeForwarding(RequestKind.Multi);
        here.Proxy.Refuse();
        Task<bool> resigning = here.Elections.ResignAsync("e", leader.LeaseId, "named", null);
        await Eventually.CompletesAsync("the resignation is under way", struck);

        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => left);
        await StandAsync(elsewhere, "first", "named");
        here.Proxy.Admit();

        Assert.True(await resigning);
        Assert.Equal("named", (await ElectionTests.ElectedAsync(await Task.WhenAny(first, stays))).Candidate);
    }

    [Fact]
    public Task A_candidate_that_others_saw_lead_is_not_told_that_it_was_not_elected() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Elections here = site.Start(options => options with { StoreDeadline = TimeSpan.FromSeconds(4) }, network).Elections;
            Elections elsewhere = site.Start().Elections;
            Leadership leader = await ElectionTests.ElectedAsync(here.CampaignAsync("e", ElectionTests.Candidate("old"), default));
            Task<CampaignResult> next = here.CampaignAsync("e", ElectionTests.Candidate("next", wait: TimeSpan.FromSeconds(4)), default);
            await site.PassAsync(TimeSpan.FromSeconds(1));
            network.DropNextReply(RequestKind.Multi);
            network.Refuse(TimeSpan.FromSeconds(5));
            Task<bool> resigning = here.ResignAsync("e", leader.LeaseId, null, null);
            await Eventually.TrueAsync("the answer is lost", () => !network.IsFaultWaiting);
            await Eventually.TrueAsync("the next one leads", async () =>
                (await elsewhere.GetAsync("e", default)).Leader?.Candidate == "next"
            );

            await Assert.ThrowsAsync<EffectUnknownException>(() => resigning);

            Assert.Equal("next", (await ElectionTests.ElectedAsync(next)).Candidate);
        });

    [Fact]
    public Task A_renewal_that_was_done_is_not_answered_as_if_it_was_not() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Elections here = site.Start(network: network).Elections;
            Leadership leader = await ElectionTests.ElectedAsync(here.CampaignAsync("e", ElectionTests.Candidate("a"), default));
            network.CutBeforeForwarding(RequestKind.MultiRead);
            network.Refuse(TimeSpan.FromMinutes(1));

            await Assert.ThrowsAsync<EffectUnknownException>(() => here.RenewAsync("e", leader.LeaseId, null, null, default));

            Assert.False(network.IsFaultWaiting, "the renewal was not done");
        });

    [Fact]
    public Task A_value_that_was_proclaimed_is_not_answered_as_if_it_was_not() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Elections here = site.Start(network: network).Elections;
            Leadership leader = await ElectionTests.ElectedAsync(here.CampaignAsync("e", ElectionTests.Candidate("a"), default));
            await site.PassAsync(TimeSpan.FromSeconds(1.3));
            // The instance knows the queue then, and reads nothing before its next write.
            await here.ProclaimAsync("e", leader.LeaseId, "1"u8.ToArray(), null, default);
            network.CutBeforeForwarding(RequestKind.MultiRead);
            network.Refuse(TimeSpan.FromMinutes(1));

            Exception? failure = await Record.ExceptionAsync(() => here.ProclaimAsync("e", leader.LeaseId, "2"u8.ToArray(), null, default));

            Assert.Equal("2", (await site.Observer.QueueAsync("e", "elections")).Value);
            Assert.IsType<EffectUnknownException>(failure);
        });

    [Fact]
    public Task A_leader_that_came_again_with_another_value_is_not_told_that_nothing_was_done() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            (Elections here, Elections elsewhere) = (site.Start(network: network).Elections, site.Start().Elections);
            await Outages.AtEveryMomentAsync(site, network, async (name, interrupt) =>
            {
                CampaignOptions options = ElectionTests.Candidate("a") with { Ttl = TimeSpan.FromHours(1) };
                Leadership leader = await ElectionTests.ElectedAsync(elsewhere.CampaignAsync(name, options, default));

                Exception? failure = await interrupt(() =>
                    here.CampaignAsync(name, options with { LeaseId = leader.LeaseId, Value = "2"u8.ToArray() }, default)
                );

                Assert.False(
                    failure is StoreUnavailableException && (await site.Observer.QueueAsync(name, "elections")).Value == "2",
                    name
                );
            });
        });

    private static Task StandAsync(TestInstance instance, params string[] candidates) =>
        Eventually.TrueAsync($"{string.Join(", ", candidates)} stand", async () =>
            (await instance.Elections.GetAsync("e", default)).Candidates.SequenceEqual(candidates)
        );
}
