using LockService.Recipes.Store.Sessions;
using LockService.Testing;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Recipes.Tests.Store;

public sealed class SessionKeeperTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    [Fact]
    public async Task Silence_before_a_connection_times_out_counts_as_an_outage()
    {
        using ZooKeeperProxy first = zookeeper.NewProxy();
        using ZooKeeperProxy second = zookeeper.NewProxy();
        var options = new CoordinationOptions
        {
            ZooKeeper = ConnectString.Parse($"{first.ConnectString},{second.ConnectString}"),
            SessionTimeout = TimeSpan.FromSeconds(4),
        };
        await using var sessions = new SessionKeeper(options, TimeProvider.System, NullLoggerFactory.Instance);
        ZooKeeperClient client = await sessions.ConnectedAsync(default);
        long before = sessions.OutageEndedAt;
        (ZooKeeperProxy used, ZooKeeperProxy other) = first.Connects.Count > 0 ? (first, second) : (second, first);

        // The client reconnects through the other proxy within milliseconds of its read timeout. That disconnection is too short to be an
        // outage, so one is recorded only if the silence before the timeout is counted too.
        used.Stall();

        await Eventually.TrueAsync("the session has moved", () =>
            other.Connects.Count > 0 && client.Status.State == SessionState.Connected
        );
        await Eventually.TrueAsync("the outage is counted", () => sessions.OutageEndedAt > before);
    }
}
