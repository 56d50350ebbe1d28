using System.Net;
using System.Text.Json;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Verification.Tests.Faults;

/// <summary>Locks must survive a ZooKeeper restart from a fuzzy snapshot.</summary>
/// <remarks>
/// Snapshots are taken while transactions continue, so they contain some changes that the server then replays from the log. Since 3.9.4,
/// replaying a delete and re-create can leave a znode that exists but is missing from its parent's child list (ZOOKEEPER-4846).
/// </remarks>
[Trait("Category", "Integration")]
public sealed class FuzzySnapshotTests(FuzzySnapshotTests.Processes processes) : IClassFixture<FuzzySnapshotTests.Processes>
{
    /// <summary>
    /// A server that is starting may accept a connection and never respond. The ZooKeeper client then waits for a third of its session
    /// timeout before it tries again.
    /// </summary>
    private static readonly TimeSpan s_reconnectDeadline = TimeSpan.FromMinutes(2);

    private readonly ZooKeeperServer _server = processes.Server;
    private readonly ServiceProcess _service = processes.Service;
    private readonly ZooKeeperClient _client = processes.Client;

    [Fact]
    public async Task Held_locks_stay_held_after_a_restart_from_a_fuzzy_snapshot()
    {
        // Create and delete the znodes first, so that the grants below re-create them.
        string[] locks = ["alone", "joined", "handed"];
        foreach (string name in locks)
        {
            await ReleaseAsync(name, await AcquireAsync(name));
        }

        CreatedNode begun = await _client.CreateAsync("/begun-", default, CreateMode.PersistentSequential);

        await AcquireAsync("alone");
        JsonElement first = await AcquireAsync("handed");
        Task<JsonElement> second = AcquireAsync("handed", waitMs: 60_000);
        await WaitersAsync("handed", 1);
        await ReleaseAsync("handed", first);
        await second;
        await AcquireAsync("joined", mode: "shared");
        await AcquireAsync("joined", mode: "shared");

        await RestartAsync(begun);

        foreach (string name in locks)
        {
            using HttpResponseMessage refused = await _service.Http.PostAsJsonAsync(
                new Uri($"/v1/locks/{name}/acquire", UriKind.Relative),
                new { ttlMs = 600_000 }
            );
            Assert.True(refused.StatusCode == HttpStatusCode.Conflict, $"{name} was granted although it is held.");
            Assert.Equal(name == "joined" ? 2 : 1, (await StateAsync(name)).GetProperty("holders").GetArrayLength());
        }
    }

    [Fact]
    public async Task Lock_handed_over_during_the_snapshot_keeps_only_its_last_holder()
    {
        const int Callers = 20;
        JsonElement[] former = new JsonElement[Callers];
        JsonElement holder = await AcquireAsync("busy");
        CreatedNode begun = await _client.CreateAsync("/begun-", default, CreateMode.PersistentSequential);
        for (int i = 0; i < Callers; i++)
        {
            // Every third client finds the lock free, so that its znode is deleted and re-created.
            Task<JsonElement>? next = i % 3 == 0 ? null : AcquireAsync("busy", waitMs: 60_000);
            await (next is null ? Task.CompletedTask : WaitersAsync("busy", 1));
            await ReleaseAsync("busy", former[i] = holder);
            holder = await (next ?? AcquireAsync("busy"));
        }

        Task<JsonElement> waiting = WaitAcrossOutageAsync("busy", "last");
        await WaitersAsync("busy", 1);

        await RestartAsync(begun);

        Assert.Equal(TokenOf(holder), TokenOf((await StateAsync("busy")).GetProperty("holders").EnumerateArray().Single()));
        foreach (JsonElement lease in former)
        {
            using HttpResponseMessage refused = await _service.Http.PostAsJsonAsync(
                new Uri("/v1/locks/busy/renew", UriKind.Relative),
                new { leaseId = IdOf(lease) }
            );
            Assert.Equal(HttpStatusCode.Gone, refused.StatusCode);
        }

        Assert.False(waiting.IsCompleted);
        await ReleaseAsync("busy", holder);
        Assert.True(TokenOf(await waiting) > TokenOf(holder));
    }

    [Fact]
    public async Task Waiters_keep_their_positions_after_a_restart_from_a_fuzzy_snapshot()
    {
        await ReleaseAsync("queue", await AcquireAsync("queue"));
        CreatedNode begun = await _client.CreateAsync("/begun-", default, CreateMode.PersistentSequential);
        JsonElement holder = await AcquireAsync("queue");
        List<Task> waiters = [];
        await JoinAsync("a");
        await JoinAsync("b");
        await JoinAsync("c");

        await RestartAsync(begun);

        await JoinAsync("d");
        JsonElement queue = (await StateAsync("queue")).GetProperty("waiters");
        Assert.Equal(["a", "b", "c", "d"], queue.EnumerateArray().Select(waiter => waiter.GetProperty("owner").GetString()));
        await ReleaseAsync("queue", holder);
        await Task.WhenAll(waiters);

        Task JoinAsync(string owner)
        {
            waiters.Add(AcquireAndReleaseAsync(owner));
            return WaitersAsync("queue", waiters.Count);
        }

        async Task AcquireAndReleaseAsync(string owner) => await ReleaseAsync("queue", await WaitAcrossOutageAsync("queue", owner));
    }

    private static long TokenOf(JsonElement lease) => lease.GetProperty("fencingToken").GetInt64();

    private static string? IdOf(JsonElement lease) => lease.GetProperty("leaseId").GetString();

    private Task WaitersAsync(string name, int count) =>
        Eventually.TrueAsync($"{count} wait", async () => (await StateAsync(name)).GetProperty("waiters").GetArrayLength() == count);

    private Task<JsonElement> StateAsync(string name) =>
        _service.Http.GetFromJsonAsync<JsonElement>(new Uri($"/v1/locks/{name}", UriKind.Relative));

    private async Task RestartAsync(CreatedNode begun)
    {
        await _server.RestartFromSnapshotBegunAtAsync(begun.Stat!.Value.CreatedZxid);
        await ReadyAgainAsync();
        await Eventually.CompletesAsync("the test's own client is connected again", _client.WhenConnectedAsync(), s_reconnectDeadline);
    }

    private Task ReadyAgainAsync() =>
        Eventually.TrueAsync(
            "ready again",
            async () =>
            {
                using HttpResponseMessage response = await _service.Http.GetAsync(new Uri("/readyz", UriKind.Relative));
                return response.StatusCode == HttpStatusCode.OK;
            },
            s_reconnectDeadline
        );

    private Task<JsonElement> AcquireAsync(string name, int waitMs = 0, string mode = "exclusive") =>
        PostAsync(
            $"/v1/locks/{name}/acquire",
            new
            {
                ttlMs = 600_000,
                waitMs,
                mode,
            }
        );

    /// <summary>
    /// Waits for a lock as the client libraries do. If ZooKeeper takes more than 5 s to restart, the instance drains and ends the request.
    /// A retry with the same idempotency key then takes over its queue position.
    /// </summary>
    private async Task<JsonElement> WaitAcrossOutageAsync(string name, string owner)
    {
        string key = $"{Guid.NewGuid()}";
        while (true)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, new Uri($"/v1/locks/{name}/acquire", UriKind.Relative));
            request.Headers.Add("Idempotency-Key", key);
            request.Content = JsonContent.Create(
                new
                {
                    owner,
                    ttlMs = 600_000,
                    waitMs = 60_000,
                }
            );
            using HttpResponseMessage response = await _service.Http.SendAsync(request);
            JsonElement body = await response.Content.ReadFromJsonAsync<JsonElement>();
            if (response.IsSuccessStatusCode)
            {
                return body;
            }

            Assert.True(body.GetProperty("code").GetString() is "draining" or "outcome-unknown", body.ToString());
            await ReadyAgainAsync();
        }
    }

    private Task<JsonElement> ReleaseAsync(string name, JsonElement lease) =>
        PostAsync($"/v1/locks/{name}/release", new { leaseId = IdOf(lease) });

    private async Task<JsonElement> PostAsync(string path, object body)
    {
        using HttpResponseMessage response = await _service.Http.PostAsJsonAsync(new Uri(path, UriKind.Relative), body);
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{path}: {response.StatusCode} {text}");
        return JsonElement.Parse(text.Length > 0 ? text : "{}");
    }

    /// <summary>One server and one instance for all tests, which use different lock names.</summary>
    public sealed class Processes : IAsyncLifetime
    {
        internal ZooKeeperServer Server { get; private set; } = null!;

        internal ServiceProcess Service { get; private set; } = null!;

        internal ZooKeeperClient Client { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            Server = await ZooKeeperServer.StartNewAsync(
                new ZooKeeperServerOptions
                {
                    // Make the server read a snapshot's starting zxid from the file name. The tests simulate a fuzzy snapshot by renaming
                    // the file to an earlier zxid.
                    SystemProperties = new Dictionary<string, string> { ["zookeeper.serializeLastProcessedZxid.enabled"] = "false" },
                }
            );
            Client = new ZooKeeperClient(
                new ZooKeeperOptions { Servers = ConnectString.Parse(Server.ConnectString), SessionTimeout = TimeSpan.FromMinutes(1) }
            );
            Service = await ServiceProcess.StartAsync(
                ServiceProcess.Executable,
                Server.ConnectString,
                "--LockService:SessionTimeoutMs=60000",
                "--LockService:StoreDeadlineMs=20000"
            );
            await Service.ReadyAsync();
        }

        public async ValueTask DisposeAsync()
        {
            await Service.DisposeAsync();
            await Client.DisposeAsync();
            await Server.DisposeAsync();
        }
    }
}
