using System.Text;
using LockService.Recipes.Elections;
using LockService.Recipes.Leases;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Feeds;
using LockService.Store.Requests;
using LockService.Testing;
using Xunit;
using static LockService.Recipes.Testing.TestElections;

namespace LockService.Recipes.Tests.Elections;

/// <summary>Tests how <see cref="ElectionRecipe"/> elects leaders, publishes their values and reports changes.</summary>
public sealed class ElectionRecipeTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private static readonly TimeSpan s_long = TimeSpan.FromMinutes(1);
    private TestInstances _instances = null!;

    public async ValueTask InitializeAsync() => _instances = await TestInstances.OnAsync(zooKeeper);

    public async ValueTask DisposeAsync() => await _instances.DisposeAsync();

    [Fact]
    public async Task First_candidate_leads_with_a_visible_value_and_a_rejected_candidate_causes_no_event()
    {
        ElectionRecipe one = _instances.Start().Elections;
        ElectionRecipe two = _instances.Start().Elections;
        using Subscription<ElectionEvent> events = await two.ListenAsync("e", null, default);
        await events.ReadAsync(s_long, default);
        Leadership first = await ElectedAsync(one.CampaignAsync("e", Candidate("a", "{\"at\":1}"), default));

        var refused = Assert.IsType<CampaignResult.NotElected>(await two.CampaignAsync("e", Candidate("b"), default));

        Assert.Equal(("a", "{\"at\":1}", first.Term), (refused.Leader!.Candidate, Text(refused.Leader.Value), refused.Leader.Term));
        Assert.InRange(refused.RetryAfter, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));
        ElectionState state = await two.GetAsync("e", default);
        Assert.Equal(("a", "{\"at\":1}", first.Term), (state.Leader!.Candidate, Text(state.Leader.Value), state.Leader.Term));
        Assert.Empty(state.Candidates);
        Assert.True(await one.ResignAsync("e", first.LeaseId));
        Assert.Null((await two.GetAsync("e", default)).Leader);
        Assert.Equal(
            [(ElectionEventType.Elected, "a"), (ElectionEventType.Resigned, "a")],
            (await ReadAsync(events, 2)).Select(change => (change.Type, change.Candidate))
        );
    }

    [Fact]
    public async Task Candidates_lead_in_arrival_order_with_increasing_terms()
    {
        ElectionRecipe[] all = [_instances.Start().Elections, _instances.Start().Elections];
        Leadership leader = await ElectedAsync(all[0].CampaignAsync("e", Candidate("0"), default));
        var standing = new List<Task<CampaignResult>>();
        for (int i = 1; i <= 4; i++)
        {
            standing.Add(all[i % 2].CampaignAsync("e", Candidate($"{i}", wait: s_long), default));
            await StandAsync(all[0], i);
        }

        Assert.Equal(["1", "2", "3", "4"], (await all[1].GetAsync("e", default)).Candidates);
        foreach (Task<CampaignResult> next in standing)
        {
            Assert.True(await all[0].ResignAsync("e", leader.LeaseId));
            Leadership elected = await ElectedAsync(next);
            Assert.True(elected.Term > leader.Term, "terms rise");
            leader = elected;
        }
    }

    [Fact]
    public Task Only_the_leader_can_proclaim_and_proclaiming_does_not_renew_its_lease() =>
        Scenario.RunAsync(async cluster =>
        {
            ElectionRecipe one = cluster.Start().Elections;
            ElectionRecipe two = cluster.Start().Elections;
            var ttl = TimeSpan.FromSeconds(4);
            Leadership leader = await ElectedAsync(one.CampaignAsync("e", Candidate("a", ttl: ttl), default));
            TimeSpan began = cluster.Now;
            Task<CampaignResult> next = two.CampaignAsync("e", Candidate("b", "7", wait: s_long), default);
            await StandAsync(one, 1);

            for (int proclaimed = 0; proclaimed < 30; proclaimed++)
            {
                // Alternate between the instances, one of which has not seen the lease before.
                Leadership? still = await (proclaimed % 2 == 0 ? two : one).ProclaimAsync(
                    "e",
                    leader.LeaseId,
                    Encoding.UTF8.GetBytes($"{proclaimed}"),
                    null,
                    default
                );
                ElectionState state = await one.GetAsync("e", default);
                Assert.Equal($"{proclaimed}", Text(state.Leader!.Value));
                Assert.Equal((leader.Term, leader.LeaseId, leader.Term), (still!.Term, still.LeaseId, state.Leader.Term));
                await cluster.PassAsync(ttl / 32);
            }

            Assert.Equal("7", Text((await ElectedAsync(next)).Value));
            cluster.AssertTook(began, ttl);
            Assert.Null(await one.ProclaimAsync("e", leader.LeaseId, "8"u8.ToArray(), null, default));
            Assert.Equal("7", Text((await one.GetAsync("e", default)).Leader!.Value));
        });

    [Fact]
    public async Task Renewal_keeps_the_proclaimed_value()
    {
        ElectionRecipe one = _instances.Start().Elections;
        ElectionRecipe two = _instances.Start().Elections;
        Leadership leader = await ElectedAsync(one.CampaignAsync("e", Candidate("a", "1"), default));
        await one.ProclaimAsync("e", leader.LeaseId, "[2]"u8.ToArray(), null, default);

        Leadership? renewed = await two.RenewAsync("e", leader.LeaseId, TimeSpan.FromSeconds(45), default);

        Assert.Equal(("[2]", leader.Term, TimeSpan.FromSeconds(45)), (Text(renewed!.Value), renewed.Term, renewed.Ttl));
    }

    [Fact]
    public async Task Long_poll_returns_on_a_later_term_or_on_timeout()
    {
        ElectionRecipe one = _instances.Start().Elections;
        ElectionRecipe two = _instances.Start().Elections;
        Task<ElectionState> any = two.WaitForLeaderAsync("e", after: 0, s_long, default);
        Leadership leader = await ElectedAsync(one.CampaignAsync("e", Candidate("a"), default));
        Assert.Equal(leader.Term, (await Eventually.CompletesAsync("the first leader is reported", any)).Leader!.Term);
        Assert.Equal(leader.Term, (await two.WaitForLeaderAsync("e", leader.Term, TimeSpan.FromMilliseconds(200), default)).Leader!.Term);
        Task<ElectionState> later = two.WaitForLeaderAsync("e", leader.Term, s_long, default);
        Task<CampaignResult> next = one.CampaignAsync("e", Candidate("b", wait: s_long), default);
        await StandAsync(one, 1);
        Assert.False(later.IsCompleted);

        await one.ResignAsync("e", leader.LeaseId);

        Assert.Equal((await ElectedAsync(next)).Term, (await Eventually.CompletesAsync("the next leader is reported", later)).Leader!.Term);
    }

    [Fact]
    public Task Events_report_election_proclamation_and_loss_of_the_lease() =>
        Scenario.RunAsync(async cluster =>
        {
            ElectionRecipe elections = cluster.Start().Elections;
            using Subscription<ElectionEvent> events = await elections.ListenAsync("e", null, default);
            Assert.Null(Assert.Single(await events.ReadAsync(s_long, default)).State!.Leader);

            Leadership leader = await ElectedAsync(
                elections.CampaignAsync("e", Candidate("a", "1", ttl: TimeSpan.FromSeconds(2)), default)
            );
            await elections.ProclaimAsync("e", leader.LeaseId, "2"u8.ToArray(), null, default);

            ElectionEvent[] told = await ReadAsync(events, 3);
            Assert.Equal(
                [ElectionEventType.Elected, ElectionEventType.Proclaimed, ElectionEventType.Lost],
                told.Select(change => change.Type)
            );
            Assert.Equal(["1", "2"], told[..2].Select(change => Text(change.Value)));
            Assert.All(told, change => Assert.Equal(("a", leader.Term), (change.Candidate, change.Term)));
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Proclaiming_the_original_value_again_raises_an_event(bool renewed)
    {
        ElectionRecipe elections = _instances.Start().Elections;
        Leadership leader = await ElectedAsync(elections.CampaignAsync("e", Candidate("a", "1"), default));
        await elections.ProclaimAsync("e", leader.LeaseId, "2"u8.ToArray(), null, default);
        using Subscription<ElectionEvent> events = await elections.ListenAsync("e", null, default);
        await events.ReadAsync(s_long, default);
        if (renewed)
        {
            await elections.ProclaimAsync("e", leader.LeaseId, "3"u8.ToArray(), null, default);
            Assert.Equal("3", Text((await ReadAsync(events, 1))[0].Value));
            await elections.RenewAsync("e", leader.LeaseId, null, default);
        }

        await elections.ProclaimAsync("e", leader.LeaseId, "1"u8.ToArray(), null, default);

        ElectionEvent told = (await ReadAsync(events, 1))[0];
        Assert.Equal((ElectionEventType.Proclaimed, "1"), (told.Type, Text(told.Value)));
    }

    [Fact]
    public async Task Retries_with_the_same_key_are_applied_once_and_return_the_same_result()
    {
        ElectionRecipe one = _instances.Start().Elections;
        ElectionRecipe two = _instances.Start().Elections;
        Leadership leader = await ElectedAsync(one.CampaignAsync("e", Candidate("a", "1") with { Key = Key("c") }, default));
        await one.ProclaimAsync("e", leader.LeaseId, "2"u8.ToArray(), Key("p"), default);

        Leadership again = await ElectedAsync(two.CampaignAsync("e", Candidate("a", "1") with { Key = Key("c") }, default));
        Leadership? proclaimed = await two.ProclaimAsync("e", leader.LeaseId, "2"u8.ToArray(), Key("p"), default);

        Assert.Equal((leader.LeaseId, leader.Term, "2"), (again.LeaseId, again.Term, Text(again.Value)));
        Assert.Equal((leader.LeaseId, "2"), (proclaimed!.LeaseId, Text(proclaimed.Value)));
        Assert.True(await one.ResignAsync("e", leader.LeaseId));
        Assert.False(await two.ResignAsync("e", leader.LeaseId));
        Assert.IsType<CampaignResult.Ended>(await two.CampaignAsync("e", Candidate("a", "1") with { Key = Key("c") }, default));
        Assert.Null((await one.GetAsync("e", default)).Leader);
    }

    [Fact]
    public async Task Election_and_lock_with_the_same_name_are_independent()
    {
        CoordinationInstance instance = _instances.Start();
        Leadership leader = await ElectedAsync(instance.Elections.CampaignAsync("e", Candidate("a"), default));
        LeaseGrant held = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("e", new AcquireOptions { Owner = "me" }, default));

        Assert.Null(await instance.Locks.RenewAsync("e", leader.LeaseId, null, default));
        Assert.False(await instance.Elections.ResignAsync("e", held.LeaseId));
        Assert.Equal("election", (await instance.Locks.GetLeaseAsync(leader.LeaseId, default))!.Kind);
        Assert.Equal(["e"], (await instance.Elections.ListAsync("", "", 10, default)).Items.Select(election => election.Name));
    }

    private static async Task<ElectionEvent[]> ReadAsync(Subscription<ElectionEvent> events, int count)
    {
        var read = new List<ElectionEvent>();
        while (read.Count < count)
        {
            read.AddRange(await Eventually.CompletesAsync("there are more events", events.ReadAsync(s_long, default)));
        }

        return [.. read];
    }

    private static Task StandAsync(ElectionRecipe elections, int count) =>
        Eventually.TrueAsync($"{count} stand", async () => (await elections.GetAsync("e", default)).Candidates.Count == count);

    private static KeyedRequest Key(string key) => TestKeys.Request(key);

    private static string Text(ReadOnlyMemory<byte> value) => Encoding.UTF8.GetString(value.Span);
}
