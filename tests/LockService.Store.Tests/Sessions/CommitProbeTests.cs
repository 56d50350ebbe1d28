using System.Net;
using LockService.Recipes.Testing;
using LockService.Store.Sessions;
using LockService.Testing;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.Store.Tests.Sessions;

/// <summary>
/// Tests <see cref="CommitProbe"/> on an idle instance whose ZooKeeper servers respond late, but within the timeouts of the connection.
/// </summary>
public sealed class CommitProbeTests : IAsyncLifetime
{
    private readonly InMemoryTestServer _server = new();
    private readonly FakeLogCollector _log = new();
    private readonly SlowClock _clock = new();
    private readonly Link[] _links;
    private readonly SessionManager _sessions;

    public CommitProbeTests()
    {
        _links = [new(_server.Port), new(_server.Port), new(_server.Port)];
        var options = new CoordinationOptions
        {
            ZooKeeper = ConnectString.Parse(string.Join(',', _links.Select(link => $"127.0.0.1:{link.Port}"))),
            SessionTimeout = TimeSpan.FromSeconds(60),
            StoreDeadline = TimeSpan.FromSeconds(1),
        };
        _sessions = SessionManager.Connect(options, _clock, _log.NewFactory());
    }

    private int? ConnectedPort => (_sessions.Current.Status.Server as IPEndPoint)?.Port;

    public async ValueTask InitializeAsync() => await Eventually.TrueAsync("the instance is ready", () => _sessions.IsReady);

    public async ValueTask DisposeAsync()
    {
        await _sessions.DisposeAsync();
        Array.ForEach(_links, link => link.Dispose());
        await _server.DisposeAsync();
    }

    /// <summary>
    /// To beat a delay of 600 ms, the fast server must open a session and commit within 175 ms, which a busy machine cannot do. So that
    /// case runs in slow motion.
    /// </summary>
    [Theory]
    [InlineData(3000, 1)]
    [InlineData(600, 8)]
    public async Task Session_moves_to_the_only_fast_server_and_the_slow_server_is_logged(int delayMs, int slowdown)
    {
        _clock.Slowdown = slowdown;
        long session = _sessions.Current.SessionId;
        int? slow = ConnectedPort;
        Link fast = _links.First(link => link.Port != slow);

        foreach (Link link in _links.Except([fast]))
        {
            link.Delay(TimeSpan.FromMilliseconds(delayMs * slowdown), ProxyDirections.ToClient);
        }

        await Eventually.TrueAsync("the instance is ready at the fast server", () => ConnectedPort == fast.Port && _sessions.IsReady);
        Assert.Equal(session, _sessions.Current.SessionId);
        Assert.Contains(_log.GetSnapshot(), line => line.Message.Contains($"127.0.0.1:{slow} is slow", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Instance_is_unready_while_all_servers_are_slow_and_keeps_its_connection()
    {
        SessionStatus connection = _sessions.Current.Status;
        Link own = _links.Single(link => link.Port == ConnectedPort);
        TimeSpan earlierOutages = _sessions.Outages.Total;

        foreach (Link link in _links.Except([own]).Append(own))
        {
            link.Delay(TimeSpan.FromSeconds(1.5), ProxyDirections.ToClient);
        }

        await Eventually.TrueAsync("the instance is unready", () => !_sessions.IsReady);
        own.Heal();
        await Eventually.TrueAsync("the instance is ready again", () => _sessions.IsReady);
        Assert.Same(connection, _sessions.Current.Status);
        Assert.True(_sessions.Outages.Total - earlierOutages > TimeSpan.FromSeconds(0.9), "The unready time must count as an outage.");
    }

    /// <summary>Stretches new timers and shrinks elapsed times by the same factor.</summary>
    private sealed class SlowClock : TimeProvider
    {
        internal int Slowdown { get; set; } = 1;

        public override long TimestampFrequency => System.TimestampFrequency * Slowdown;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            System.CreateTimer(callback, state, Stretch(dueTime), Stretch(period));

        private TimeSpan Stretch(TimeSpan time) => time == Timeout.InfiniteTimeSpan ? time : time * Slowdown;
    }
}
