using Microsoft.Extensions.Time.Testing;

namespace LockService.ZooKeeper.Tests;

/// <summary>Disposal waits only two seconds for the server, which is too short for tests that depend on a confirmed close.</summary>
internal static class CloseTimeout
{
    /// <summary>Stops the client's clock, so that disposal waits for the confirmation. Such a client sends no pings.</summary>
    internal static ZooKeeperOptions WithoutCloseTimeout(this ZooKeeperOptions options) => options with { Clock = new FakeTimeProvider() };
}
