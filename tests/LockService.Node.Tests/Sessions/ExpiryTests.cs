using LockService.Node.Tests.Wire;
using LockService.Testing;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Node.Tests.Sessions;

/// <summary>Sessions and nodes whose time is over.</summary>
public sealed class ExpiryTests : IAsyncLifetime
{
    private readonly ZooKeeperNode _node = new(
        new NodeOptions
        {
            Port = 0,
            MinSessionTimeout = TimeSpan.FromMilliseconds(100),
            SweepInterval = TimeSpan.FromMilliseconds(100),
        },
        TimeProvider.System,
        NullLogger<ZooKeeperNode>.Instance
    );

    private readonly ZooKeeperClient _client;

    public ExpiryTests() =>
        _client = new ZooKeeperClient(new ZooKeeperOptions { Servers = ConnectString.Parse($"127.0.0.1:{_node.Port}") });

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _client.DisposeAsync();
        _node.Dispose();
    }

    [Fact]
    public async Task A_silent_client_loses_its_session_and_its_nodes()
    {
        Watch seen = (await _client.WatchExistsAsync("/ephemeral")).Watch;
        using var silent = new WireConnection(_node.Port!.Value);
        using var writer = new JuteWriter();
        new ConnectRequest(0, 100, 0, new byte[16]).WriteTo(writer);
        new Request(OpCode.Create) { Path = "/ephemeral", Number = (int)CreateMode.Ephemeral }.WriteTo(writer, 1);
        // Together: on a busy machine the session could end in between.
        silent.Send(writer.Written);
        Assert.Equal(WatchEventType.NodeCreated, (await Eventually.CompletesAsync("the node was there", seen.Changed)).Type);

        await Eventually.TrueAsync("the node is gone", async () => await _client.ExistsAsync("/ephemeral") is null);

        Assert.NotEmpty(silent.ReceiveText());
    }

    [Fact]
    public async Task A_container_is_deleted_when_its_last_child_is_gone_and_not_before_its_first()
    {
        await _client.CreateAsync("/unused", mode: CreateMode.Container);
        await _client.CreateAsync("/used", mode: CreateMode.Container);
        await _client.CreateAsync("/used/child");
        await _client.DeleteAsync("/used/child");

        await Eventually.TrueAsync("the used one is gone", async () => await _client.ExistsAsync("/used") is null);

        Assert.NotNull(await _client.ExistsAsync("/unused"));
    }

    [Fact]
    public async Task A_time_to_live_counts_from_the_last_change_and_only_without_children()
    {
        var ttl = TimeSpan.FromMilliseconds(200);
        // Together: on a busy machine the time could be over before there is a child.
        await _client.CommitAsync(
            new Transaction()
                .Create("/parent", default, CreateMode.PersistentWithTtl, ttl: ttl)
                .Create("/parent/child", default, CreateMode.Persistent)
        );
        await _client.CreateAsync("/empty", mode: CreateMode.PersistentWithTtl, ttl: ttl);

        await Eventually.TrueAsync("the empty one is gone", async () => await _client.ExistsAsync("/empty") is null);

        Assert.NotNull(await _client.ExistsAsync("/parent"));
        await _client.DeleteAsync("/parent/child");
        await Eventually.TrueAsync("the parent is gone", async () => await _client.ExistsAsync("/parent") is null);
    }
}
