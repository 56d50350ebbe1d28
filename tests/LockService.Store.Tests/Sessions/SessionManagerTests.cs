using LockService.Recipes.Testing;
using LockService.Store.Sessions;
using LockService.Testing;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.Store.Tests.Sessions;

/// <summary>Tests from when <see cref="SessionManager"/> counts an outage, what it logs, and which servers it uses.</summary>
public sealed class SessionManagerTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    [Fact]
    public async Task Silence_before_a_connection_times_out_counts_as_an_outage()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        var options = new CoordinationOptions
        {
            ZooKeeper = ConnectString.Parse(proxy.ConnectString),
            SessionTimeout = TimeSpan.FromSeconds(8),
            StoreDeadline = TimeSpan.FromMinutes(1),
        };
        await using var sessions = SessionManager.Connect(options, TimeProvider.System, NullLoggerFactory.Instance);
        await Eventually.TrueAsync("the instance is ready", () => sessions.IsReady);
        TimeSpan before = sessions.Outages.Total;
        Task lost = sessions.Current.Status.Next;

        // The stalled connection stays silent until the client's read timeout, and the client then reconnects
        // within milliseconds. So the outage is long only if the silent time before the timeout is counted too.
        proxy.Stall();
        await Eventually.CompletesAsync("the connection times out", lost);
        proxy.Resume();

        await Eventually.TrueAsync("the outage is counted", () => sessions.Outages.Total - before > TimeSpan.FromSeconds(1));
    }

    [Fact]
    public async Task Session_that_replaces_an_expired_session_is_logged_once()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        var log = new FakeLogCollector();
        using ILoggerFactory logs = log.NewFactory();
        var options = new CoordinationOptions
        {
            ZooKeeper = ConnectString.Parse(proxy.ConnectString),
            SessionTimeout = TimeSpan.FromSeconds(30),
        };
        await using var sessions = SessionManager.Connect(options, TimeProvider.System, logs);
        await Eventually.TrueAsync("the instance is ready", () => sessions.IsReady);
        ZooKeeperClient first = sessions.Current;

        await zookeeper.Server.KillSessionAsync(first);

        await Eventually.TrueAsync("the instance is ready again", () => sessions.Current != first && sessions.IsReady);
        FakeLogRecord line = Assert.Single(log.GetSnapshot(), record => record.Message.Contains("new session", StringComparison.Ordinal));
        Assert.Equal(LogLevel.Information, line.Level);
        Assert.EndsWith($"0x{sessions.Current.SessionId:x}", line.Message, StringComparison.Ordinal);
    }

    /// <summary>The ensemble's configuration lists only plaintext ports, where a TLS handshake would fail.</summary>
    [Fact]
    [Trait("Category", "Integration")]
    public async Task Servers_from_the_configuration_get_the_port_of_the_connect_string_with_TLS()
    {
        using var authority = new CertificateAuthority();
        await using ZooKeeperEnsemble ensemble = await ZooKeeperEnsemble.StartNewAsync(
            new ZooKeeperServerOptions { Authority = authority }
        );
        int port = (await ensemble.LeaderAsync()).SecurePort;
        var options = new CoordinationOptions
        {
            ZooKeeper = ConnectString.Parse($"localhost:{port}"),
            Tls = authority.NewTlsOptions("service"),
        };

        await using var sessions = SessionManager.Connect(options, TimeProvider.System, NullLoggerFactory.Instance);

        await Eventually.TrueAsync("the configuration has been read", () => sessions.Current.Servers.Count > 1);
        Assert.Equal([$"127.0.0.1:{port}", $"localhost:{port}"], sessions.Current.Servers.Select(server => $"{server}").Order());
    }
}
