using LockService.Node.Tests.Wire;
using LockService.Testing;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Node.Tests.Sessions;

public sealed class LocalSessionTests : IDisposable
{
    private readonly NodeOptions _options = new()
    {
        Directory = Directory.CreateTempSubdirectory("lockservice-node-").FullName,
        Port = FreePort.Next(),
    };

    public void Dispose() => Directory.Delete(_options.Directory!, recursive: true);

    /// <summary>Nobody has to wait for their timeout when the process starts again.</summary>
    [Fact]
    public void Sessions_of_clients_in_the_process_end_with_it_and_those_of_others_do_not()
    {
        ConnectResponse remote;
        using (ZooKeeperNode node = Start())
        {
            using Stream local = node.Connect();
            using var writer = new JuteWriter();
            new ConnectRequest(0, 600_000, 0, new byte[16]).WriteTo(writer);
            new Request(OpCode.Create) { Path = "/local", Number = (int)CreateMode.Ephemeral }.WriteTo(writer, 1);
            local.Write(writer.Written);
            // The answers: 41 bytes for the session, and 30 for the node.
            local.ReadExactly(new byte[41 + 30]);
            using var connection = new WireConnection(node.Port!.Value);
            remote = connection.Open()!.Value;
            connection.Create("/remote", CreateMode.Ephemeral);
        }

        using (ZooKeeperNode node = Start())
        {
            using var connection = new WireConnection(node.Port!.Value);
            Assert.Equal(remote.SessionId, connection.Open(remote.SessionId, remote.Password)!.Value.SessionId);
            Assert.False(connection.Exists("/local"));
            Assert.True(connection.Exists("/remote"));
        }
    }

    private ZooKeeperNode Start() => new(_options, TimeProvider.System, NullLogger<ZooKeeperNode>.Instance);
}
