using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using LockService.Testing;
using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Clusters;
using LockService.Verification.Tests.Faults.Nemeses;
using LockService.Verification.Tests.Faults.Reports;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Verification.Tests.Faults.Directed;

/// <summary>
/// Two rolling restarts of ZooKeeper must lose no znode. The first restart replays the log over a fuzzy snapshot, which can drop a znode
/// from its parent's child list. The next snapshot then omits that znode, and the second restart loses it. The README has the details.
/// </summary>
[Trait("Category", "Integration")]
public sealed class RollingRestartTests
{
    private const int TtlMs = 3_600_000;

    [Fact]
    public async Task Leases_and_replicas_survive_two_rolling_restarts_after_a_fuzzy_snapshot()
    {
        IReadOnlyList<string> violations = await RunAsync(ServiceProcess.Executable);

        Assert.True(violations.Count == 0, string.Join('\n', violations));
    }

    /// <summary>Runs the test against a build of the service, and returns the violations.</summary>
    internal static async Task<IReadOnlyList<string>> RunAsync(string executable)
    {
        await using FaultCluster cluster = await FaultCluster.StartAsync(
            executable,
            beginsCalm: true,
            sessionTimeoutMs: 60_000,
            instances: 1,
            config: new Dictionary<string, string>
            {
                ["snapCount"] = "100",
                ["commitLogCount"] = SnapshotNemeses.LongCommitLog,
                ["syncLimit"] = "60",
            }
        );
        var first = new Requests(cluster.Instances[0]);
        await using ZooKeeperClient client = cluster.Client();

        // Everything after this zxid is both in the snapshot and replayed from the log.
        long begun = (await client.SetDataAsync("/", default, -1)).ModifiedZxid;
        List<Held> leases = await RecreateEverythingAsync(first);
        await cluster.Instances[0].KillAsync();
        await SnapshotNemeses.SnapshotAllAsync(cluster, CancellationToken.None);

        var replicas = new Replicas(cluster);
        foreach (ZooKeeperServer server in cluster.ZooKeeper.Servers)
        {
            await server.StopAsync();
            Assert.True(server.TryBackdateSnapshot(begun), $"The server has no snapshot to backdate.\n{server.LogTail()}");
            await server.BringBackAsync();
            if (server == cluster.ZooKeeper.Servers[0])
            {
                // Compare now, while the other servers are undamaged. Later all three could be wrong in the same way.
                await replicas.CompareAsync();
            }
        }

        await SnapshotNemeses.SnapshotAllAsync(cluster, CancellationToken.None);
        foreach (ZooKeeperServer server in cluster.ZooKeeper.Servers)
        {
            await server.StopAsync();
            await server.BringBackAsync();
        }

        await replicas.CompareAsync();
        await cluster.Instances[0].StartAsync();
        return [.. await CheckAsync(first, leases), .. replicas.Report().Violations, .. cluster.Bugs];
    }

    /// <summary>Uses every kind of resource whose znode has children, removes it, and uses it again.</summary>
    /// <returns>The leases that are still held.</returns>
    private static async Task<List<Held>> RecreateEverythingAsync(Requests service)
    {
        (string Resource, string Take, string End, object Body)[] kinds =
        [
            ("/v1/locks/alone", "/acquire", "/release", new { ttlMs = TtlMs }),
            ("/v1/locks/bound", "/acquire", "/release", new { ttlMs = TtlMs }),
            ("/v1/semaphores/seats", "/acquire", "/release", new { limit = 1, ttlMs = TtlMs }),
            ("/v1/elections/board", "/campaign", "/resign", new { candidate = "first", ttlMs = TtlMs }),
            ("/v1/once/prices", "", "/release", new { ttlMs = TtlMs }),
        ];
        var leases = new List<Held>();
        foreach ((string resource, string take, string end, object body) in kinds)
        {
            await service.EndAsync(resource + end, await service.PostAsync(resource + take, body));
            leases.Add(new Held(resource, await service.PostAsync(resource + take, body), new Rival(resource + take, body)));
        }

        // A key that is bound to a lease has a znode below the lease's, two levels below the re-created znode.
        await service.PutAsync($"/v1/config/bound?leaseId={Uri.EscapeDataString(leases[1].Lease.Text("leaseId"))}", 1);

        // These leases are not created by the write that re-creates their parent, but by a later one.
        var shared = new { mode = "shared", ttlMs = TtlMs };
        await service.EndAsync("/v1/locks/joined/release", await service.PostAsync("/v1/locks/joined/acquire", shared));
        Reply earlier = await service.PostAsync("/v1/locks/joined/acquire", shared);
        Reply later = await service.PostAsync("/v1/locks/joined/acquire", shared);
        await service.EndAsync("/v1/locks/joined/release", earlier);
        leases.Add(new Held("/v1/locks/joined", later, new Rival("/v1/locks/joined/acquire", new { })));

        var member = new { member = "first", ttlMs = TtlMs };
        await service.EndAsync("/v1/groups/crew/leave", await service.PostAsync("/v1/groups/crew/join", member));
        leases.Add(new Held("/v1/groups/crew", await service.PostAsync("/v1/groups/crew/join", member), Rival: null));

        // A semaphore without holders has a placeholder child.
        await service.PutAsync("/v1/semaphores/pool", new { limit = 1 });
        await service.DeleteAsync("/v1/semaphores/pool");
        await service.PutAsync("/v1/semaphores/pool", new { limit = 2 });

        await service.PostAsync("/v1/queues/mail/enqueue", new { body = 1 });
        await service.DeleteAsync("/v1/queues/mail");
        await service.PostAsync("/v1/queues/mail/enqueue", new { body = 2 });
        await service.PostAsync("/v1/queues/mail/dequeue", new { leaseMs = TtlMs });

        await service.PutAsync("/v1/config/colour", "red");
        await service.DeleteAsync("/v1/config/colour");
        await service.PutAsync("/v1/config/colour", "green");
        return leases;
    }

    private static async Task<List<string>> CheckAsync(Requests service, List<Held> leases)
    {
        var violations = new List<string>();
        foreach ((string resource, Reply lease, Rival? rival) in leases)
        {
            // The rival waits, because a lost lease may be noticed only by its write and be expired just afterwards.
            if (rival is not null && await IsGrantedAsync(service, rival))
            {
                violations.Add($"{resource} was granted again although its first lease is valid for an hour.");
            }

            Reply renewed = await service.TryAsync(HttpMethod.Post, $"{resource}/renew", new { leaseId = lease.Text("leaseId") });
            if (renewed.Status != HttpStatusCode.OK)
            {
                violations.Add($"The holder of {resource} cannot renew its lease: {renewed}");
            }
        }

        return violations;
    }

    private static async Task<bool> IsGrantedAsync(Requests service, Rival rival)
    {
        JsonObject body = JsonSerializer.SerializeToNode(rival.Body)!.AsObject();
        body["waitMs"] = 500;
        if (body.ContainsKey("candidate"))
        {
            body["candidate"] = "second";
        }

        Reply reply = await service.TryAsync(HttpMethod.Post, rival.Path, body);
        Assert.True(reply.Status is HttpStatusCode.Conflict or < HttpStatusCode.MultipleChoices, $"{rival.Path}: {reply}");
        return reply.Status != HttpStatusCode.Conflict;
    }

    /// <summary>A lease, and the request that must fail while it is held, if there is one.</summary>
    private sealed record Held(string Resource, Reply Lease, Rival? Rival);

    private sealed record Rival(string Path, object Body);
}
