using LockService.Testing;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.EmbeddedStore.Tests.Sessions;

/// <summary>Sessions, containers and TTL znodes expire.</summary>
public sealed class ExpiryTests : IAsyncLifetime
{
    private readonly EmbeddedServer _store = new(
        new EmbeddedStoreOptions
        {
            Port = 0,
            MinSessionTimeout = TimeSpan.FromMilliseconds(100),
            SweepInterval = TimeSpan.FromMilliseconds(100),
        },
        TimeProvider.System,
        NullLogger<EmbeddedServer>.Instance
    );

    private readonly ZooKeeperClient _client;

    public ExpiryTests() => _client = new ZooKeeperClient(PatientOptions.For($"127.0.0.1:{_store.Port}"));

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        _store.Dispose();
    }

    [Fact]
    public async Task Client_that_stops_pinging_loses_its_session_and_ephemeral_znodes()
    {
        Watch seen = (await _client.WatchExistsAsync("/ephemeral")).Watch;
        using var silent = new WireConnection(_store.Port!.Value);
        using var writer = new JuteWriter();
        new ConnectRequest(0, 100, 0, new byte[16]).WriteTo(writer);
        new Request(OpCode.Create) { Path = "/ephemeral", Number = (int)CreateMode.Ephemeral }.WriteTo(writer, 1);
        // Send both requests at once. On a busy machine the session could otherwise expire between them.
        silent.Send(writer.Written);
        Assert.Equal(WatchEventType.NodeCreated, (await Eventually.CompletesAsync("the znode is created", seen.Changed)).Type);

        await Eventually.TrueAsync("the znode is deleted", async () => await _client.ExistsAsync("/ephemeral") is null);

        Assert.NotEmpty(silent.ReceiveText());
    }

    [Fact]
    public async Task Empty_container_is_deleted_only_if_it_has_had_a_child()
    {
        await _client.CreateAsync("/unused", mode: CreateMode.Container);
        await _client.CreateAsync("/used", mode: CreateMode.Container);
        await _client.CreateAsync("/used/child");
        await _client.DeleteAsync("/used/child");

        await Eventually.TrueAsync("the used container is deleted", async () => await _client.ExistsAsync("/used") is null);

        Assert.NotNull(await _client.ExistsAsync("/unused"));
    }

    [Fact]
    public async Task TTL_znode_expires_only_when_it_has_no_children()
    {
        var ttl = TimeSpan.FromMilliseconds(200);
        // Use one transaction. On a busy machine the parent could otherwise expire before its child is created.
        await _client.CommitAsync(
            new Transaction()
                .Create("/parent", default, CreateMode.PersistentWithTtl, ttl: ttl)
                .Create("/parent/child", default, CreateMode.Persistent)
        );
        await _client.CreateAsync("/empty", mode: CreateMode.PersistentWithTtl, ttl: ttl);

        await Eventually.TrueAsync("the childless znode is deleted", async () => await _client.ExistsAsync("/empty") is null);

        Assert.NotNull(await _client.ExistsAsync("/parent"));
        await _client.DeleteAsync("/parent/child");
        await Eventually.TrueAsync("the parent is deleted", async () => await _client.ExistsAsync("/parent") is null);
    }
}
