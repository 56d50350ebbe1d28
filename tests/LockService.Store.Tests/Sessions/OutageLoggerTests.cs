using System.Diagnostics.Metrics;
using LockService.Recipes;
using LockService.Recipes.Testing;
using LockService.Store.Sessions;
using LockService.Testing;
using LockService.ZooKeeper;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace LockService.Store.Tests.Sessions;

/// <summary>
/// Tests what <see cref="OutageLogger"/> and <see cref="ServerMonitor"/> report about ZooKeeper's servers in the status, the metrics and
/// the log.
/// </summary>
public sealed class OutageLoggerTests
{
    private readonly FakeLogCollector _log = new();

    [Fact]
    public async Task Failure_of_a_server_is_logged_once_and_shows_in_the_metric()
    {
        await using var server = new InMemoryTestServer();
        using var link = new Link(server.Port);
        string failing = $"127.0.0.1:{link.Port}";
        ServerMonitor monitor = Monitor($"{server.ConnectString},{failing}", new FakeTimeProvider());
        using var meter = new Meter(nameof(OutageLoggerTests));
        monitor.AddTo(meter);
        using var gauge = new MetricCollector<int>(meter, "lockservice.zookeeper.server.state");
        await monitor.PollAsync(logsChanges: true, default);
        Assert.Empty(_log.GetSnapshot());

        link.Refuse();
        await monitor.PollAsync(logsChanges: true, default);
        await monitor.PollAsync(logsChanges: true, default);

        FakeLogRecord line = Assert.Single(_log.GetSnapshot());
        Assert.Equal(LogLevel.Warning, line.Level);
        Assert.Contains($"{failing} changed from standalone to unreachable", line.Message, StringComparison.Ordinal);
        gauge.RecordObservableInstruments();
        Assert.Equal(
            [$"{server.ConnectString} standalone", $"{failing} unreachable"],
            gauge
                .GetMeasurementSnapshot()
                .Where(series => series.Value == 1)
                .Select(series => $"{series.Tags["server"]} {series.Tags["state"]}")
        );
    }

    [Fact]
    public async Task Outage_is_logged_at_its_beginning_once_a_minute_and_at_its_end_but_a_failover_is_not()
    {
        var clock = new FakeTimeProvider();
        var outages = new OutageHistory(clock);
        await using var server = new InMemoryTestServer();
        var log = new OutageLogger(
            outages,
            Monitor(server.ConnectString, clock),
            () => "The cause",
            clock,
            new FakeLogger<OutageLogger>(_log)
        );

        await PassAsync(2);
        outages.EndIf(() => true);
        outages.Begin(clock.GetTimestamp());
        await PassAsync(89);
        outages.EndIf(() => true);
        await PassAsync(10);

        Assert.Equal([LogLevel.Error, LogLevel.Warning, LogLevel.Information], _log.GetSnapshot().Select(line => line.Level));
        Assert.Contains(
            $"The cause. Until it ends, requests to this instance fail and it expires no lease. Servers: {server.ConnectString} standalone",
            _log.GetSnapshot()[0].Message,
            StringComparison.Ordinal
        );
        Assert.Contains("ended after 89 s", _log.LatestRecord.Message, StringComparison.Ordinal);

        async Task PassAsync(int seconds)
        {
            for (int i = 0; i < seconds; i++)
            {
                clock.Advance(TimeSpan.FromSeconds(1));
                await log.LogIfDueAsync(default);
            }
        }
    }

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Frozen_server_whose_connection_stays_open_is_logged_as_an_outage()
    {
        await using var server = new InMemoryTestServer();
        using var link = new Link(server.Port);
        var options = new CoordinationOptions
        {
            ZooKeeper = ConnectString.Parse($"127.0.0.1:{link.Port}"),
            SessionTimeout = TimeSpan.FromSeconds(60),
        };
        await using var sessions = SessionManager.Connect(options, TimeProvider.System, _log.NewFactory());
        await Eventually.TrueAsync("the instance is ready", () => sessions.IsReady);

        link.Stall();
        await IsLoggedAsync("No ZooKeeper server responds");
        link.Resume();

        await IsLoggedAsync("The outage ended");
    }

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Dead_server_that_no_instance_uses_and_then_a_lost_quorum_are_reported()
    {
        // Other teams allow few four-letter commands.
        var settings = new ZooKeeperServerOptions { Config = new Dictionary<string, string> { ["4lw.commands.whitelist"] = "ruok" } };
        await using ZooKeeperEnsemble ensemble = await ZooKeeperEnsemble.StartNewAsync(settings);
        var options = new CoordinationOptions
        {
            ZooKeeper = ConnectString.Parse(ensemble.ConnectString),
            SweepInterval = TimeSpan.FromSeconds(1),
        };
        await using var instance = new CoordinationInstance(options, TimeProvider.System, _log.NewFactory());
        await Eventually.TrueAsync("all servers serve", () =>
            instance.Status is { Connected: true } status && status.Ensemble.All(server => server.State.IsServing())
        );
        ZooKeeperServer used = ensemble.ServerOf(instance.Get<SessionManager>().Current);
        ZooKeeperServer unused = (await ensemble.FollowersAsync()).First(server => server != used);

        await unused.StopAsync();
        await IsLoggedAsync($"{unused.ConnectString} changed from follower to unreachable");
        Assert.Equal(ServerMode.Unreachable, instance.Status.Ensemble.Single(server => server.Address == unused.ConnectString).State);
        await Eventually.TrueAsync("the instance is ready", () => instance.Status.Connected);

        _log.Clear();
        await ensemble.Servers.Except([used, unused]).Single().StopAsync();
        await IsLoggedAsync("ZooKeeper has no quorum");
        await Assert.ThrowsAsync<StoreUnavailableException>(() => instance.Counters.GetAsync("c", default));
        await IsLoggedAsync("ends waiting requests");
        IReadOnlyList<FakeLogRecord> outage = _log.GetSnapshot();
        string error = Assert.Single(outage, line => line.Level >= LogLevel.Error).Message;
        Assert.Contains($"{used.ConnectString} no-quorum", error, StringComparison.Ordinal);
        Assert.Contains($"{unused.ConnectString} unreachable", error, StringComparison.Ordinal);
        Assert.DoesNotContain(outage, line => line.Message.Contains("TLS", StringComparison.Ordinal));
        Assert.DoesNotContain(outage, line => line.Message.Contains("did not respond in time", StringComparison.Ordinal));

        await unused.StartAsync();
        await IsLoggedAsync("The outage ended");
    }

    private Task IsLoggedAsync(string text) =>
        Eventually.TrueAsync($"the log says '{text}'", () =>
            _log.GetSnapshot().Any(line => line.Message.Contains(text, StringComparison.Ordinal))
        );

    private ServerMonitor Monitor(string servers, TimeProvider clock) =>
        new(() => ConnectString.Parse(servers).Servers, tls: null, clock, new FakeLogger<ServerMonitor>(_log));
}
