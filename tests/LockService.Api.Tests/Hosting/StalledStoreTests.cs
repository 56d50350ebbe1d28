using LockService.EmbeddedStore;
using LockService.Recipes;
using LockService.Store;
using LockService.Testing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.Api.Tests.Hosting;

public sealed class StalledStoreTests
{
    [Fact]
    public async Task Warnings_about_a_stalled_embedded_store_name_its_disk_and_no_ZooKeeper_server()
    {
        using var store = new EmbeddedServer(new(), TimeProvider.System, NullLogger<EmbeddedServer>.Instance);
        using var provider = new FakeLoggerProvider();
        using var logs = new LoggerFactory([provider]);
        int attempts = 0;
        var options = new CoordinationOptions { InProcess = () => attempts++ == 0 ? throw new IOException("Timed out.") : store.Connect() };

        await using var instance = new CoordinationInstance(options, TimeProvider.System, logs);
        await Eventually.TrueAsync("the instance is ready", () => instance.Status.Connected);

        string log = string.Join('\n', provider.Collector.GetSnapshot().Select(line => line.Message));
        Assert.Matches("embedded store.*disk", log);
        Assert.DoesNotContain(":2181", log, StringComparison.Ordinal);
    }
}
