using LockService.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests;

/// <summary>Runs against the embedded store over TCP.</summary>
public sealed class EmbeddedStoreConformanceTests : ConformanceTests, IAsyncLifetime
{
    private readonly EmbeddedTestServer _server = new();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    private protected override Task<ZooKeeperClient> OpenAsync(string root) => OpenAsync(root, PatientOptions.For(_server.ConnectString));
}

/// <summary>Runs against the embedded store over an in-process connection.</summary>
public sealed class InProcessConformanceTests : ConformanceTests, IAsyncLifetime
{
    private readonly EmbeddedTestServer _server = new();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    private protected override Task<ZooKeeperClient> OpenAsync(string root) =>
        OpenAsync(root, PatientOptions.For("127.0.0.1") with { InProcess = _server.Connect });
}
