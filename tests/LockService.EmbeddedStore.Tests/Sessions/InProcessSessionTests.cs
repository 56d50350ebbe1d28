using LockService.Testing;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.EmbeddedStore.Tests.Sessions;

public sealed class InProcessSessionTests : IDisposable
{
    private readonly EmbeddedStoreOptions _options = new()
    {
        Directory = Directory.CreateTempSubdirectory("lockservice-store-").FullName,
        Port = FreePort.Next(),
    };

    public void Dispose() => Directory.Delete(_options.Directory!, recursive: true);

    /// <summary>After a restart, the ephemeral znodes of the previous process must not linger until their session times out.</summary>
    [Fact]
    public void Restart_ends_in_process_sessions_and_keeps_TCP_sessions()
    {
        ConnectResponse remote;
        using (EmbeddedServer store = Start())
        {
            using Stream local = store.Connect();
            using var writer = new JuteWriter();
            new ConnectRequest(0, 600_000, 0, new byte[16]).WriteTo(writer);
            new Request(OpCode.Create) { Path = "/local", Number = (int)CreateMode.Ephemeral }.WriteTo(writer, 1);
            local.Write(writer.Written);
            // Wait for both responses: 41 bytes for the handshake and 30 for the create.
            local.ReadExactly(new byte[41 + 30]);
            using var connection = new WireConnection(store.Port!.Value);
            remote = connection.Open()!.Value;
            connection.Create("/remote", CreateMode.Ephemeral);
        }

        using (EmbeddedServer store = Start())
        {
            using var connection = new WireConnection(store.Port!.Value);
            Assert.Equal(remote.SessionId, connection.Open(remote.SessionId, remote.Password)!.Value.SessionId);
            Assert.False(connection.Exists("/local"));
            Assert.True(connection.Exists("/remote"));
        }
    }

    private EmbeddedServer Start() => new(_options, TimeProvider.System, NullLogger<EmbeddedServer>.Instance);
}
