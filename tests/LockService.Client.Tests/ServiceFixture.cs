using LockService.TestHost;
using LockService.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Client.Tests;

/// <summary>
/// A test class's own proxy, which injects network faults. The service behind it is shared with the classes that run at the same time, so
/// resource names must be unique.
/// </summary>
public sealed class ServiceFixture(WarmHost host) : IDisposable
{
    /// <summary>The proxy's address, which clients connect to.</summary>
    internal Uri Address => new($"http://127.0.0.1:{Link.Port}");

    /// <summary>The service's address, which bypasses the faults.</summary>
    internal Uri DirectAddress => host.Url;

    internal Link Link { get; } = new(host.Url.Port);

    /// <summary>Breaks all connections to <see cref="Address"/> and rejects new ones for the given time.</summary>
    internal async Task SimulateOutageAsync(TimeSpan duration)
    {
        Link.Refuse();
        Link.Cut();
        await Task.Delay(duration, TimeProvider.System);
        Link.Admit();
    }

    internal LockServiceClient NewClient(HttpMessageHandler? handler = null) =>
        new(new LockServiceOptions { Url = Address, Handler = handler }, NullLogger<LockServiceClient>.Instance);

    public void Dispose() => Link.Dispose();
}

/// <summary>A service that has already granted a lock, so that JIT compilation does not use up the short lease of the first test.</summary>
public sealed class WarmHost() : LockServiceTestHost(ConfiguredHost.WithDefaults([])), IAsyncLifetime
{
    public async ValueTask InitializeAsync()
    {
        await using LockServiceClient client = CreateClient();
        await using LockHandle held = await client.Locks.AcquireAsync("warm-up");
    }
}

/// <summary>The documentation's examples cannot choose unique names, so they run one at a time on a service of their own.</summary>
[CollectionDefinition(Name)]
public sealed class DocumentedExamples : ICollectionFixture<WarmHost>
{
    public const string Name = "documented examples";
}
