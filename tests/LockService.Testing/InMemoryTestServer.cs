using LockService.EmbeddedStore;
using Microsoft.Extensions.Logging.Abstractions;

namespace LockService.Testing;

/// <summary>
/// The embedded store without a data directory, so that no write waits for the disk. Tests that restart their server need
/// <see cref="EmbeddedTestServer"/> instead.
/// </summary>
/// <param name="options">The store's settings, without a port or a directory. Default: the store's defaults.</param>
public sealed class InMemoryTestServer(EmbeddedStoreOptions? options = null) : TestServer
{
    private readonly EmbeddedServer _server = new(
        (options ?? new EmbeddedStoreOptions()) with
        {
            Port = 0,
        },
        TimeProvider.System,
        NullLogger<EmbeddedServer>.Instance
    );

    /// <inheritdoc/>
    public override int Port => _server.Port!.Value;

    /// <inheritdoc/>
    public override Task StopAsync() => throw new NotSupportedException("An in-memory server would lose its data.");

    /// <inheritdoc/>
    public override Task StartAsync() => throw new NotSupportedException("An in-memory server cannot be restarted.");

    /// <inheritdoc/>
    public override ValueTask DisposeAsync()
    {
        _server.Dispose();
        return ValueTask.CompletedTask;
    }
}
