using System.Text.Json.Nodes;
using LockService.Testing;
using LockService.Testing.Histories;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Integration.Tests.Deploy;

/// <summary>Injects one fault after another into an instance with small quotas, and checks which alerts a real Prometheus fires.</summary>
public sealed class AlertTests : IAsyncLifetime
{
    private static readonly TimeSpan s_deadline = TimeSpan.FromMinutes(3);

    private readonly EmbeddedTestServer _store = new();
    private readonly List<string> _fired = [];
    private readonly string _settingsFile = Path.GetTempFileName();
    private Link _network = null!;
    private ServiceProcess _service = null!;
    private ServiceCaller _caller = null!;
    private Prometheus _prometheus = null!;

    public async ValueTask InitializeAsync()
    {
        _network = new Link(_store.Port);
        // Small enough to fill quickly, yet large enough that counters reach the limit on names before the limit on bytes.
        string[] settings =
        [
            "ZooKeeperMegabytes=4",
            "MaxWaiters=1",
            "SweepIntervalMs=1000",
            "SessionTimeoutMs=60000",
            $"SettingsFile={_settingsFile}",
        ];
        await SetShareAsync(10);
        _service = await ServiceProcess.StartAsync(
            ServiceProcess.Executable,
            $"127.0.0.1:{_network.Port}",
            [.. settings.Select(setting => $"--LockService:{setting}")]
        );
        _caller = new ServiceCaller([_service.Http]);
        await _service.ReadyAsync();
        _prometheus = new Prometheus(_service.Address);
        await UntilAsync("Prometheus has scraped the instance", async () => _prometheus.IsReady && await _prometheus.FindsAsync("up == 1"));
    }

    public async ValueTask DisposeAsync()
    {
        await _prometheus.DisposeAsync();
        await _service.DisposeAsync();
        _network.Dispose();
        await _store.DisposeAsync();
        File.Delete(_settingsFile);
    }

    [Fact]
    public async Task Every_alert_fires_on_its_fault_and_links_to_its_runbook_and_every_dashboard_query_returns_data()
    {
        await _caller.SettleAsync(0, "/v1/queues/jobs", new { maxDeliveries = 1 }, "settings", CancellationToken.None, HttpMethod.Put);

        // On a slow machine this alert can already be firing, so the test does not check that it is quiet first.
        _network.Delay(TimeSpan.FromMilliseconds(350));
        await FiresAsync("ZooKeeperSlow", () => PostAsync("counters/slow/increment", new { }));
        _network.Heal();

        await CauseAsync("RequestsRejected", () => TenTimesAsync(() => PostAsync("queues/jobs/enqueue", new { })));

        // The other faults need more than one principal's share.
        await CauseAsync("IdempotencyShareFillsUp", WriteRecordsAsync);
        await SetShareAsync(100);
        await CauseAsync("IdempotencyRecordsFillUp", WriteRecordsAsync);

        await CauseAsync("ZooKeeperLostWrites", DeleteSequenceZnodesAsync);
        await MisuseAsync();
        await FillAsync();

        await QuietAsync("LockServiceWithoutZooKeeper");
        await QuietAsync("ZooKeeperServerDown");
        _network.Refuse();
        _network.Cut();
        await FiresAsync("LockServiceWithoutZooKeeper");
        await FiresAsync("ZooKeeperServerDown");
        await FiresAsync("LockServiceFails", () => TenTimesAsync(() => PostAsync("counters/slow/increment", new { })));

        await QuietAsync("LockServiceDown");
        await _service.KillAsync();
        await FiresAsync("LockServiceDown");

        await CauseAsync("LockServiceAbsent", _prometheus.DeleteScrapeResultsAsync);

        Assert.Equal((await _prometheus.RulesAsync()).Select(rule => (string)rule!["name"]!).Order(), _fired.Order());
        Assert.NotEmpty(PanelQueries());
        foreach (string query in PanelQueries())
        {
            Assert.True(
                await _prometheus.FindsAsync($"count_over_time(({query})[30m:1s])"),
                $"This dashboard query never returned data: {query}"
            );
        }
    }

    private async Task MisuseAsync()
    {
        await CauseAsync("LeasesExpire", () => PostAsync("locks/forgotten/acquire", new { ttlMs = 1000 }));
        await QuietAsync("LockStuck");
        await CauseAsync("WaitersRunOut", WaitForLockAsync);
        await FiresAsync("LockStuck", WaitForLockAsync);

        await QuietAsync("QueueStalled");
        await QuietAsync("QueueBehind");
        await FiresAsync("QueueStalled", () => PostAsync("queues/jobs/enqueue", new { body = 1 }));
        await FiresAsync("QueueBehind");
        await CauseAsync("DeadLetters", async () =>
        {
            await PostAsync("queues/jobs/enqueue", new { body = 2 });
            await PostAsync(
                "queues/jobs/dequeue",
                new
                {
                    max = 10,
                    leaseMs = 1000,
                    waitMs = 1000,
                }
            );
        });
    }

    private async Task DeleteSequenceZnodesAsync()
    {
        await using var direct = new ZooKeeperClient(PatientOptions.For(_store.ConnectString));
        foreach (string name in (await direct.GetChildrenAsync("/lockservice/commit"))!.Names)
        {
            await direct.DeleteAsync($"/lockservice/commit/{name}");
        }

        await PostAsync("counters/slow/increment", new { });
    }

    private Task SetShareAsync(int percent) =>
        File.WriteAllTextAsync(_settingsFile, $$$"""{"LockService":{"PrincipalSharePercent":{{{percent}}}}}""");

    private Task WriteRecordsAsync() =>
        TenTimesAsync(() => TenTimesAsync(() => _caller.PostAsync(0, "/v1/counters/keyed/increment", new { }, $"{Guid.NewGuid()}")));

    private Task<Reply?> WaitForLockAsync() => PostAsync("locks/wanted/acquire", new { ttlMs = 600_000, waitMs = 3000 });

    private async Task FillAsync()
    {
        await QuietAsync("StoreFillsUp");
        await CauseAsync("NamesRunOut", () => TenTimesAsync(() => PostAsync($"counters/{Guid.NewGuid()}/increment", new { })));
        await FiresAsync("StoreFillsUp", () => TenTimesAsync(() => PostAsync("queues/jobs/enqueue", new { body = new string('x', 500) })));
    }

    private async Task CauseAsync(string alert, Func<Task> fault)
    {
        await QuietAsync(alert);
        await FiresAsync(alert, fault);
    }

    private Task QuietAsync(string alert) =>
        UntilAsync($"{alert} does not fire without its fault", async () => await FiringAsync(alert) is null);

    /// <summary>Repeats the fault until the alert fires.</summary>
    private async Task FiresAsync(string alert, Func<Task>? fault = null)
    {
        JsonNode? annotations = null;
        await UntilAsync($"{alert} fires", async () =>
        {
            await (fault?.Invoke() ?? Task.CompletedTask);
            return (annotations = await FiringAsync(alert)) is not null;
        });

        Assert.DoesNotMatch("<error|<no value>|^ |  ", (string)annotations!["summary"]!);
        Assert.Equal($"docs/operations/troubleshooting.md#{alert.ToLowerInvariant()}", (string?)annotations["runbook_url"]);
        Assert.Contains($"### {alert}", await File.ReadAllLinesAsync(Repository.File("docs/operations/troubleshooting.md")));
        _fired.Add(alert);
    }

    private async Task<JsonNode?> FiringAsync(string alert) =>
        (await _prometheus.RulesAsync()).Single(rule => (string?)rule!["name"] == alert)!["alerts"]!
            .AsArray()
            .FirstOrDefault()
            ?["annotations"];

    private Task<Reply?> PostAsync(string path, object body) => _caller.PostAsync(0, $"/v1/{path}", body);

    private static Task TenTimesAsync(Func<Task> call) => Task.WhenAll(Enumerable.Range(0, 10).Select(_ => call()));

    /// <summary>Polls slowly, because alerts change only when Prometheus evaluates its rules.</summary>
    private static Task UntilAsync(string reason, Func<Task<bool>> condition) =>
        Eventually.TrueAsync(
            reason,
            async () =>
            {
                await Task.Delay(TimeSpan.FromMilliseconds(250), TimeProvider.System);
                return await condition();
            },
            s_deadline
        );

    private static IEnumerable<string> PanelQueries() =>
        from dashboard in Directory.GetFiles(Repository.File("deploy/dashboards"))
        from panel in JsonNode.Parse(File.ReadAllText(dashboard))!["panels"]!.AsArray()
        from target in panel!["targets"] as JsonArray ?? []
        select ((string)target!["expr"]!)
            .Replace("$__rate_interval", "5m", StringComparison.Ordinal)
            .Replace("$job", "lockservice", StringComparison.Ordinal)
            .Replace("$namespace", "", StringComparison.Ordinal)
            .Replace("$instance", ".*", StringComparison.Ordinal);
}
