using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Api.Tests.Hosting;

/// <summary>The service on an Apache ZooKeeper server that another team has configured, and that other applications use too.</summary>
[Trait("Category", "Integration")]
public sealed class SharedZooKeeperTests(SharedZooKeeperTests.Server zooKeeper) : IClassFixture<SharedZooKeeperTests.Server>
{
    private ZooKeeperClient Anybody => zooKeeper.Client;

    [Fact]
    public async Task Digest_user_works_with_SHA_256_and_leaves_shared_ancestors_open_and_empty()
    {
        await using InProcessService service = await StartAsync("/apps/locks", "secret", "Bridges=shared=kazoo:/native/locks");
        await service.ReadyAsync();

        (await service.Caller.PostAsync("/v1/locks/shared/acquire")).Expect(200);

        foreach (string shared in (string[])["/apps", "/apps/locks", "/apps/locks/native"])
        {
            Assert.True((await Anybody.GetDataAsync(shared))!.Data.IsEmpty);
            await Anybody.CreateAsync($"{shared}/other");
        }

        RequestRejectedException denied = await Assert.ThrowsAsync<RequestRejectedException>(() =>
            Anybody.GetDataAsync("/apps/locks/lockservice")
        );
        Assert.Equal(ErrorCode.NoAuth, denied.Code);
    }

    [Fact]
    public async Task Wrong_digest_password_is_logged_once_as_an_error_and_named_in_responses()
    {
        await using InProcessService first = await StartAsync("/password", "secret");
        await first.ReadyAsync();

        await using InProcessService service = await StartAsync("/password", "wrong", "StoreDeadlineMs=500");
        await Eventually.TrueAsync("the probe names the cause", async () =>
            (await service.Caller.GetAsync("/readyz")).Expect(503).Body.Contains("ACL", StringComparison.Ordinal)
        );

        Assert.Contains("ACL", (await service.Caller.PostAsync("/v1/locks/l/acquire")).Expect(503).Body, StringComparison.Ordinal);
        await Eventually.TrueAsync("the cause is logged", () => ErrorsOf(service).Any());
        Assert.Contains("wrong digest password", Assert.Single(ErrorsOf(service)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Write_above_jute_maxbuffer_gets_413_and_does_not_break_the_connection()
    {
        await using InProcessService service = await StartAsync("/size", "secret");
        await service.ReadyAsync();

        for (int attempt = 0; attempt < 2; attempt++)
        {
            Assert.Contains(
                "jute.maxbuffer",
                (await PutAsync(service, "large", 300_000)).ExpectProblem(413, "too-large").Body,
                StringComparison.Ordinal
            );
        }

        // Each of these fits, but not two in one transaction.
        string message = $$"""{"body":"{{new string('x', 130_000)}}"}""";
        Response[] others = await Task.WhenAll(
            Enumerable
                .Range(0, 4)
                .SelectMany(i =>
                    (Task<Response>[])[PutAsync(service, $"k{i}", 200_000), service.Caller.PostAsync("/v1/queues/q/enqueue", message)]
                )
        );
        Assert.All(others, response => Assert.True((int)response.Status < 300, response.Body));
        Assert.DoesNotContain("No connection to ZooKeeper", service.Log, StringComparison.Ordinal);
        Assert.Contains("jute.maxbuffer", Assert.Single(ErrorsOf(service)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Exhausted_hard_quota_gives_429_while_reads_renewals_and_releases_work()
    {
        await Anybody.CreateAsync("/quota");
        string statistics = await Anybody.EnableUsageStatisticsAsync("/quota");
        await using InProcessService service = await StartAsync("/quota", "secret");
        await service.ReadyAsync();
        (await service.Caller.PostAsync("/v1/counters/old/increment")).Expect(200);
        string lease =
            $$"""{"leaseId":"{{(await service.Caller.PostAsync("/v1/locks/held/acquire", """{"ttlMs":600000}""")).Expect(200).Text("leaseId")}}"}""";

        await Anybody.SetDataAsync(
            statistics.Replace("stats", "limits", StringComparison.Ordinal),
            "count=-1,bytes=-1=;countHardLimit=1"u8.ToArray(),
            -1
        );

        foreach (string path in (string[])["counters/new/increment", "locks/new/acquire", "semaphores/new/acquire", "queues/new/enqueue"])
        {
            string? body = path switch
            {
                "queues/new/enqueue" => """{"body":1}""",
                "semaphores/new/acquire" => """{"limit":2}""",
                _ => null,
            };
            Response rejected = (await service.Caller.PostAsync($"/v1/{path}", body)).ExpectProblem(429, "quota-exceeded");
            Assert.Contains("hard quota", rejected.Body, StringComparison.Ordinal);
        }

        (await service.Caller.GetAsync("/v1/counters/old")).Expect(200);
        (await service.Caller.PostAsync("/v1/locks/held/renew", lease)).Expect(200);
        Response released = await service.Caller.PostAsync("/v1/locks/held/release", lease);
        Assert.True((int)released.Status < 300, released.Body);
        Assert.Contains("setquota", Assert.Single(ErrorsOf(service)), StringComparison.Ordinal);
    }

    private static Task<Response> PutAsync(InProcessService service, string key, int bytes) =>
        service.Caller.SendAsync(HttpMethod.Put, $"/v1/config/{key}", $"\"{new string('x', bytes)}\"");

    private static IEnumerable<string> ErrorsOf(InProcessService service) =>
        service.Log.Split('\n').Where(line => line.Contains("\"Error\"", StringComparison.Ordinal));

    private Task<InProcessService> StartAsync(string chroot, string password, params string[] settings)
    {
        string[] all = ["ZooKeeperDigestUser=locks", $"ZooKeeperDigestPassword={password}", "ZooKeeperPasswordsInClear=true", .. settings];
        return InProcessService.StartOnAsync(
            zooKeeper.Process.ConnectString + chroot,
            [.. all.Select(setting => $"--LockService:{setting}")]
        );
    }

    /// <summary>A server whose settings differ from the defaults.</summary>
    public sealed class Server : IAsyncLifetime
    {
        internal ZooKeeperServer Process { get; private set; } = null!;

        /// <summary>A client without credentials.</summary>
        internal ZooKeeperClient Client { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            var properties = new Dictionary<string, string>
            {
                ["zookeeper.DigestAuthenticationProvider.digestAlg"] = "SHA-256",
                ["zookeeper.enforceQuota"] = "true",
                ["jute.maxbuffer"] = "262144",
            };
            Process = await ZooKeeperServer.StartNewAsync(new ZooKeeperServerOptions { SystemProperties = properties });
            Client = new ZooKeeperClient(new ZooKeeperOptions { Servers = ConnectString.Parse(Process.ConnectString) });
        }

        public async ValueTask DisposeAsync()
        {
            await Client.DisposeAsync();
            await Process.DisposeAsync();
        }
    }
}
