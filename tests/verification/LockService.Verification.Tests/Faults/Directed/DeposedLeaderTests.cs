using System.Net;
using LockService.Testing;
using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Clusters;
using LockService.Verification.Tests.Faults.Nemeses;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Verification.Tests.Faults.Directed;

/// <summary>
/// Reads must be linearizable at an idle instance whose ZooKeeper server is a deposed leader. That server does not know yet that it has been
/// replaced, and it completes a <c>sync</c> without asking a quorum (ZOOKEEPER-1675).
/// </summary>
/// <remarks>
/// Every kind of read gets a newly deposed leader. A read that does ask a quorum leaves a proposal pending, which blocks every later
/// <c>sync</c> on that server and would hide the next read's defect. So would the instance's readiness probe, which a proxy therefore
/// fakes. In production the hazard remains between two probes, or while the instance is paused.
/// </remarks>
[Trait("Category", "Integration")]
public sealed class DeposedLeaderTests
{
    private const int MaxAttempts = 5;

    private static readonly object s_lease = new { ttlMs = 600_000 };

    /// <summary>How long the deposed leader gets to complete a <c>sync</c> before it counts as blocked by a pending proposal.</summary>
    private static readonly TimeSpan s_sync = TimeSpan.FromSeconds(5);

    private static readonly Dictionary<string, Func<Requests, Requests, string, Task<Trial>>> s_trials = new()
    {
        ["counter"] = async (writer, _, name) =>
        {
            await writer.PostAsync($"/v1/counters/{name}/increment");
            return new Trial(() => writer.PostAsync($"/v1/counters/{name}/increment"), Get($"/v1/counters/{name}"));
        },
        ["configuration"] = async (writer, _, name) =>
        {
            await writer.PutAsync($"/v1/config/{name}", "old");
            return new Trial(() => writer.PutAsync($"/v1/config/{name}", "new"), Get($"/v1/config/{name}"));
        },
        ["lock"] = (writer, _, name) =>
            Task.FromResult(new Trial(() => writer.PostAsync($"/v1/locks/{name}/acquire", s_lease), Get($"/v1/locks/{name}"))),
        ["rejection"] = async (writer, idle, name) =>
        {
            Reply lease = await writer.PostAsync($"/v1/locks/{name}/acquire", s_lease);
            // An instance that has seen the lock held reads it before the next acquire. Otherwise it would simply try to write.
            await idle.TryAsync(HttpMethod.Post, $"/v1/locks/{name}/acquire", s_lease);
            return new Trial(() => writer.EndAsync($"/v1/locks/{name}/release", lease), Post($"/v1/locks/{name}/acquire", s_lease));
        },
        ["verify"] = async (writer, _, name) =>
        {
            Reply lease = await writer.PostAsync($"/v1/locks/{name}/acquire", s_lease);
            var token = new { fencingToken = lease.Number("fencingToken") };
            return new Trial(() => writer.EndAsync($"/v1/locks/{name}/release", lease), Post($"/v1/locks/{name}/verify", token));
        },
    };

    [Fact]
    public async Task Idle_instance_on_a_deposed_leader_returns_no_stale_read_or_rejection()
    {
        IReadOnlyList<string> violations = await RunAsync(ServiceProcess.Executable);

        Assert.True(violations.Count == 0, string.Join('\n', violations));
    }

    /// <summary>Runs the test against a build of the service, and returns the violations.</summary>
    internal static async Task<IReadOnlyList<string>> RunAsync(string executable)
    {
        // With these timeouts the deposed leader keeps serving for a minute, and proposes nothing by itself, however slow the machine is.
        await using FaultCluster cluster = await FaultCluster.StartAsync(
            executable,
            beginsCalm: true,
            sessionTimeoutMs: 60_000,
            instances: 1,
            config: new Dictionary<string, string> { ["syncLimit"] = "120" }
        );
        (Instance writer, Instance idle) = await ChooseRolesAsync(cluster);
        var violations = new List<string>();
        foreach ((string kind, Func<Requests, Requests, string, Task<Trial>> prepare) in s_trials)
        {
            Reply? reply = null;
            for (int attempt = 1; reply is null; attempt++)
            {
                Assert.True(attempt <= MaxAttempts, $"The deposed leader never served stale data, so the {kind} was not tested.");
                reply = await TryAsync(cluster, writer, idle, () => prepare(new Requests(writer), new Requests(idle), $"{kind}-{attempt}"));
            }

            // The instance cannot reach a quorum, so it cannot know the current state. Any other response is a guess.
            if (reply.Status is not (HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout))
            {
                violations.Add($"Stale {kind}: {reply}");
            }
        }

        return [.. violations, .. cluster.Bugs];
    }

    /// <summary>Starts a second instance. The one with the lower id writes the shared clock, so only the other one is idle.</summary>
    private static async Task<(Instance Writer, Instance Idle)> ChooseRolesAsync(FaultCluster cluster)
    {
        await using ZooKeeperClient client = cluster.Client();
        string first = (await IdsAsync(1))[0];
        await cluster.StartIdleAsync();
        return (await IdsAsync(2))[0] == first ? (cluster.Instances[0], cluster.Idle!) : (cluster.Idle!, cluster.Instances[0]);

        async Task<string[]> IdsAsync(int count)
        {
            IReadOnlyList<string> ids = [];
            await Eventually.TrueAsync($"{count} instances are registered", async () =>
                (ids = (await client.GetChildrenAsync("/lockservice/instances"))?.Names ?? []).Count == count
            );
            return [.. ids.Order(StringComparer.Ordinal)];
        }
    }

    /// <summary>Deposes the leader, makes the change through the new leader, and sends the request to the instance on the old one.</summary>
    /// <returns>The response, or null if a pending proposal kept the deposed leader from serving stale data.</returns>
    private static async Task<Reply?> TryAsync(FaultCluster cluster, Instance writer, Instance idle, Func<Task<Trial>> prepare)
    {
        await cluster.ZooKeeper.RestoreAsync();
        ZooKeeperServer leader = await cluster.ZooKeeper.LeaderAsync();
        int number = cluster.NumberOf(leader);
        writer.UseOnly(server => server != number);
        idle.UseOnly(server => server == number);
        using var quiet = new ZooKeeperProxy(leader.Port) { FakesProbes = true };
        idle.ToZooKeeper[number].Retarget(IPEndPoint.Parse(quiet.ConnectString).Port);
        idle.ToZooKeeper[number].Cut();
        await using ZooKeeperClient witness = cluster.Client(leader);
        try
        {
            await new Requests(writer).GetAsync("/v1/counters/connected");
            await new Requests(idle).GetAsync("/v1/counters/connected");
            await witness.WhenConnectedAsync();
            Trial trial = await prepare();
            EnsembleLinkNemeses.Depose(cluster, leader);
            await trial.Change();

            Task sync = witness.SyncAsync("/");
            if (!await Eventually.EndsWithinAsync(sync, s_sync) || !sync.IsCompletedSuccessfully)
            {
                return null;
            }

            return await new ServiceCaller([idle.Http]).SendOnceAsync(0, trial.Request);
        }
        finally
        {
            idle.ToZooKeeper[number].Retarget(leader.Port);
            cluster.HealLinks();
        }
    }

    private static ServiceCommand Get(string path) => new(HttpMethod.Get, path, Body: null);

    private static ServiceCommand Post(string path, object body) => new(HttpMethod.Post, path, body);

    /// <summary>A change, and a request whose response depends on it.</summary>
    private sealed record Trial(Func<Task> Change, ServiceCommand Request);
}
