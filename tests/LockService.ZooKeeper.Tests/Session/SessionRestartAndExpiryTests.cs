using LockService.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests.Session;

/// <summary>Tests that each start their own Apache ZooKeeper process.</summary>
[Trait("Category", "Integration")]
public sealed class SessionRestartAndExpiryTests
{
    [Fact]
    public async Task A_session_survives_the_crash_and_restart_of_the_only_server()
    {
        await using ZooKeeperServer server = await ZooKeeperServer.StartNewAsync();
        await using var client = new ZooKeeperClient(PatientOptions.For(server.ConnectString));
        await client.CreateAsync("/a", "x"u8.ToArray(), CreateMode.Ephemeral);
        long session = client.SessionId;

        await server.RestartAsync();

        NodeData? node = await client.GetDataAsync("/a");
        Assert.Equal(session, node?.Stat.EphemeralOwner);
        Assert.Equal(session, client.SessionId);
    }

    [Fact]
    public async Task Session_closed_from_another_connection_is_reported_as_expired()
    {
        await using ZooKeeperServer server = await ZooKeeperServer.StartNewAsync();
        await using var client = new ZooKeeperClient(PatientOptions.For(server.ConnectString));
        await client.CreateAsync("/a", mode: CreateMode.Ephemeral);

        await server.KillSessionAsync(client);

        await Eventually.TrueAsync("the session has expired", () => client.Status.End == SessionEnd.Expired);
        await Assert.ThrowsAsync<SessionEndedException>(() => client.ExistsAsync("/a"));
    }
}
