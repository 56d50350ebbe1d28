using LockService.Recipes.Elections;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Elections;

/// <summary>Tests what <see cref="ElectionRecipe"/> reports when the connection to ZooKeeper is lost during a call.</summary>
public sealed class ElectionConnectionLossTests
{
    [Fact]
    public Task Next_candidate_is_notified_of_its_election_even_if_the_reply_to_the_resignation_is_lost() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            ElectionRecipe here = cluster.Start(options => options with { StoreDeadline = TimeSpan.FromSeconds(4) }, network).Elections;
            ElectionRecipe elsewhere = cluster.Start().Elections;
            Leadership leader = await TestElections.ElectedAsync(here.CampaignAsync("e", TestElections.Candidate("old"), default));
            Task<CampaignResult> next = here.CampaignAsync("e", TestElections.Candidate("next", wait: TimeSpan.FromSeconds(4)), default);
            await cluster.PassAsync(TimeSpan.FromSeconds(1));
            network.DropNextReply(RequestKind.Multi);
            network.Refuse(TimeSpan.FromSeconds(5));
            Task<bool> resigning = here.ResignAsync("e", leader.LeaseId);
            await Eventually.TrueAsync("the reply is lost", () => !network.IsFaultWaiting);
            await Eventually.TrueAsync("the next one leads", async () =>
                (await elsewhere.GetAsync("e", default)).Leader?.Candidate == "next"
            );

            await Assert.ThrowsAsync<OutcomeUnknownException>(() => resigning);

            Assert.Equal("next", (await TestElections.ElectedAsync(next)).Candidate);
        });

    [Fact]
    public Task Renewal_followed_by_a_failed_read_reports_an_unknown_outcome() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            ElectionRecipe here = cluster.Start(network: network).Elections;
            Leadership leader = await TestElections.ElectedAsync(here.CampaignAsync("e", TestElections.Candidate("a"), default));
            network.CutBeforeForwarding(RequestKind.MultiRead);
            network.Refuse(TimeSpan.FromMinutes(1));

            await Assert.ThrowsAsync<OutcomeUnknownException>(() => here.RenewAsync("e", leader.LeaseId, null, default));

            Assert.False(network.IsFaultWaiting, "the renewal was not done");
        });

    [Fact]
    public Task Proclamation_followed_by_a_failed_read_reports_an_unknown_outcome() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            ElectionRecipe here = cluster.Start(network: network).Elections;
            Leadership leader = await TestElections.ElectedAsync(here.CampaignAsync("e", TestElections.Candidate("a"), default));
            await cluster.PassAsync(TimeSpan.FromSeconds(1.3));
            // The first proclamation caches the election's znode, so the second is written without reading it first. The fault below
            // therefore hits the read that follows the write.
            await here.ProclaimAsync("e", leader.LeaseId, "1"u8.ToArray(), null, default);
            network.CutBeforeForwarding(RequestKind.MultiRead);
            network.Refuse(TimeSpan.FromMinutes(1));

            Exception? failure = await Record.ExceptionAsync(() => here.ProclaimAsync("e", leader.LeaseId, "2"u8.ToArray(), null, default));

            Assert.Equal("2", (await cluster.Observer.QueueAsync("e", "elections")).Value);
            Assert.IsType<OutcomeUnknownException>(failure);
        });

    [Fact]
    public Task Interrupted_recampaign_that_changed_the_value_is_never_reported_as_not_applied() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            (ElectionRecipe here, ElectionRecipe elsewhere) = (cluster.Start(network: network).Elections, cluster.Start().Elections);
            await Outages.AtEveryMomentAsync(cluster, network, async (name, interrupt) =>
            {
                CampaignOptions options = TestElections.Candidate("a") with { Ttl = TimeSpan.FromHours(1) };
                Leadership leader = await TestElections.ElectedAsync(elsewhere.CampaignAsync(name, options, default));

                Exception? failure = await interrupt(() =>
                    here.CampaignAsync(name, options with { LeaseId = leader.LeaseId, Value = "2"u8.ToArray() }, default)
                );

                Assert.False(
                    failure is StoreUnavailableException && (await cluster.Observer.QueueAsync(name, "elections")).Value == "2",
                    name
                );
            });
        });
}
