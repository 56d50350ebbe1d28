using System.Net;
using LockService.Testing;
using LockService.Verification.Tests.Faults.Clusters;
using LockService.Verification.Tests.Faults.Directed;
using Xunit;

namespace LockService.Verification.Tests.Faults.Nemeses;

/// <summary>Checks that each nemesis (fault injector) has its intended effect, and that the cluster recovers afterwards.</summary>
[Collection(nameof(ClusterProbe))]
[Trait("Category", "Integration")]
public sealed class NemesisTests(ClusterProbe probe)
{
    private static readonly CancellationToken s_calm = CancellationToken.None;

    [Fact]
    public async Task KillLeader_causes_a_new_leader_to_be_elected()
    {
        ZooKeeperServer leader = await LeaderAsync();
        await probe.StrikeAsync(ServerNemeses.KillLeader, () => AnotherLeadsAsync(leader));
    }

    [Fact]
    public async Task FreezeLeader_suspends_the_leader_and_causes_a_new_election()
    {
        ZooKeeperServer leader = await LeaderAsync();
        await probe.StrikeAsync(ServerNemeses.FreezeLeader, async () =>
        {
            await AnotherLeadsAsync(leader);
            Assert.True(leader.IsFrozen);
            Assert.Null(await leader.ModeAsync());
        });
    }

    [Fact]
    public async Task PartitionLeader_makes_the_leader_stop_serving()
    {
        // Do not expect a different leader: not all election traffic passes through the links, so the same server may be re-elected.
        ZooKeeperServer leader = await LeaderAsync();
        await probe.StrikeAsync(EnsembleLinkNemeses.PartitionLeader, () =>
            Eventually.TrueAsync("the leader stops serving", async () =>
                (await leader.AskAsync("srvr")).Contains("not currently serving", StringComparison.Ordinal)
            )
        );
    }

    [Fact]
    public async Task NoQuorumBriefly_blocks_writes_until_it_ends()
    {
        await using var client = probe.Cluster.Client();
        await client.ExistsAsync("/");
        Task create = Task.CompletedTask;
        await probe.StrikeAsync(ServerNemeses.NoQuorumBriefly, async () =>
        {
            await Eventually.TrueAsync("two servers are frozen", () =>
                probe.Cluster.ZooKeeper.Servers.Count(server => server.IsFrozen) == 2
            );
            create = client.CreateAsync("/no-quorum");
            Assert.False(await Eventually.EndsWithinAsync(create, TimeSpan.FromMilliseconds(300)));
        });
        await create;
        Assert.NotNull(await client.ExistsAsync("/no-quorum"));
    }

    [Fact]
    public async Task DelayLeader_slows_down_writes_through_a_follower()
    {
        await using var client = probe.Cluster.Client(await FollowerAsync());
        await client.ExistsAsync("/");
        await probe.StrikeAsync(EnsembleLinkNemeses.DelayLeader, async () =>
        {
            await Eventually.TrueAsync("a write takes two seconds", async () =>
            {
                long start = TimeProvider.System.GetTimestamp();
                await client.SetDataAsync("/", default, -1);
                return TimeProvider.System.GetElapsedTime(start) > TimeSpan.FromSeconds(1.5);
            });
        });
    }

    [Fact]
    public async Task Kill_replaces_the_process_of_one_instance()
    {
        int[] before = Processes();
        await probe.StrikeAsync(InstanceNemeses.Kill, () => OneIsGoneAsync("/livez"));
        Assert.Equal(2, before.Intersect(Processes()).Count());
    }

    [Fact]
    public async Task Freeze_makes_an_instance_unresponsive_without_replacing_its_process()
    {
        int[] before = Processes();
        await probe.StrikeAsync(InstanceNemeses.Freeze, () => OneIsGoneAsync("/livez"));
        Assert.Equal(before, Processes());
    }

    [Fact]
    public Task Isolated_instance_is_live_but_not_ready()
    {
        // Predict which instance the nemesis will isolate, by using the same seed. That instance needs a short session timeout to notice
        // the isolation before the fault ends.
        Instance isolated = InstanceNemeses.One(probe.Cluster, new Random(1));
        return probe.WithShortSessionsAsync([isolated], () =>
            probe.StrikeAsync(LinkNemeses.Isolate, OneIsNotReadyAndAllLiveAsync, seed: 1)
        );

        async Task OneIsNotReadyAndAllLiveAsync()
        {
            await Eventually.TrueAsync("one is not ready", async () =>
                await probe.CountAsync("/readyz", HttpStatusCode.ServiceUnavailable) == 1
            );
            foreach (Instance instance in probe.Cluster.Instances)
            {
                using HttpResponseMessage live = await instance.Http.GetAsync(new Uri("/livez", UriKind.Relative));
                Assert.Equal(HttpStatusCode.OK, live.StatusCode);
            }
        }
    }

    [Fact]
    public async Task CutClients_makes_one_instance_unreachable() =>
        await probe.StrikeAsync(LinkNemeses.CutClients, () => OneIsGoneAsync("/livez"), seed: 3);

    [Fact]
    public async Task DropRepliesToClients_loses_the_response_to_an_applied_request()
    {
        // The fault may also cut the link before a request has reached the instance. That request is never applied, which is not the case
        // under test, so try up to ten seeds until an applied request loses its response.
        bool done = false;
        for (int seed = 5; !done && seed < 15; seed++)
        {
            string counter = $"dropped-{seed}";
            (int acknowledged, bool wasDropped) = await CountUntilDroppedAsync(counter, seed);
            await probe.RecoveredAsync();
            long value = await ValueAsync(counter);
            Assert.InRange(value, acknowledged, acknowledged + 1);
            done = wasDropped && value == acknowledged + 1;
        }

        Assert.True(done, "None of the ten dropped responses belonged to an applied request.");
    }

    /// <summary>Increments a counter until a response is lost, an increment times out, or the fault ends.</summary>
    /// <returns>The number of acknowledged increments, and whether a response was lost.</returns>
    private async Task<(int Acknowledged, bool WasDropped)> CountUntilDroppedAsync(string counter, int seed)
    {
        using var endEarly = new CancellationTokenSource();
        await new Requests(probe.Cluster.Instances[0]).PostAsync($"/v1/counters/{counter}/increment");
        int acknowledged = 1;
        bool wasDropped = false;
        Task strike = LinkNemeses.DropRepliesToClients.StrikeAsync(probe.Cluster, new Random(seed), endEarly.Token);
        try
        {
            while (!strike.IsCompleted)
            {
                await IncrementAsync();
            }
        }
        catch (HttpRequestException e) when (e.StatusCode is null or HttpStatusCode.GatewayTimeout)
        {
            wasDropped = e.StatusCode is null;
            await endEarly.CancelAsync();
        }

        await strike;
        return (acknowledged, wasDropped);

        async Task IncrementAsync()
        {
            Instance instance = probe.Cluster.Instances[acknowledged % FaultCluster.Size];
            using HttpResponseMessage response = await instance.Http.PostAsJsonAsync($"/v1/counters/{counter}/increment", new { by = 1 });
            if (response.StatusCode == HttpStatusCode.ServiceUnavailable)
            {
                // A 503 means "not applied", which the check of the final value verifies.
                return;
            }

            response.EnsureSuccessStatusCode();
            acknowledged++;
        }
    }

    [Fact]
    public async Task ExpireAll_replaces_the_session_of_one_instance()
    {
        string[] before = await probe.SessionsAsync();
        await LinkNemeses.CutAllServers.StrikeAsync(probe.Cluster, new Random(1), new CancellationToken(canceled: true));
        await probe.RecoveredAsync();
        Assert.Equal(before, await probe.SessionsAsync());

        // The nemesis gives up on servers that respond slowly, so it may have to run more than once. The fixed seed makes it select the
        // same instance every time.
        await Eventually.TrueAsync("an instance has lost its session", async () =>
        {
            await SessionNemeses.ExpireAll.StrikeAsync(probe.Cluster, new Random(1), s_calm);
            return before.Except(await probe.SessionsAsync()).Any();
        });
        await probe.RecoveredAsync();
        Assert.Single(before.Except(await probe.SessionsAsync()));
    }

    private async Task<ZooKeeperServer> LeaderAsync() => await probe.Cluster.LeaderAsync(new Random(1), s_calm);

    private async Task<ZooKeeperServer> FollowerAsync() => await probe.Cluster.FollowerAsync(new Random(1), s_calm);

    private int[] Processes() => [.. probe.Cluster.Instances.Select(instance => instance.Process!.ProcessId)];

    private Task AnotherLeadsAsync(ZooKeeperServer than) => Eventually.TrueAsync("another server leads", async () =>
        {
            foreach (ZooKeeperServer server in probe.Cluster.ZooKeeper.Servers.Where(server => server != than))
            {
                if (await server.ModeAsync() == "leader")
                {
                    return true;
                }
            }

            return false;
        });

    private Task OneIsGoneAsync(string path) =>
        Eventually.TrueAsync("one instance does not respond", async () => await probe.CountAsync(path, null) == 1);

    private async Task<long> ValueAsync(string counter) =>
        (await new Requests(probe.Cluster.Instances[0]).GetAsync($"/v1/counters/{counter}")).Number("value");
}
