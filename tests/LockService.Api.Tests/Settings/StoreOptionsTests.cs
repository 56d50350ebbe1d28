using LockService.Api.Settings;
using Xunit;
using static LockService.Api.Tests.TestSettings;

namespace LockService.Api.Tests.Settings;

/// <summary>
/// An instance that other machines can reach must choose its store, because instances with separate stores would each grant every lock.
/// </summary>
public sealed class StoreOptionsTests
{
    [Theory]
    [InlineData("urls=http://0.0.0.0:0")]
    [InlineData("http_ports=0")]
    [InlineData("Kestrel__Endpoints__Any__Url=http://name.example:0")]
    public void Reachable_instance_without_a_store_setting_does_not_start(string address)
    {
        string line = Assert.Single(ErrorsOf([], address, "LockService__Anonymous=true"));

        Assert.Contains("LockService__ZooKeeper=host:2181", line, StringComparison.Ordinal);
        Assert.Contains("LockService__Store=embedded", line, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("it is 'embedded', but LockService__ZooKeeper=zk1:2181 is set, too.", "Store=embedded", "ZooKeeper=zk1:2181")]
    [InlineData("it is 'memory', but LockService__ZooKeeper=zk1:2181 is set, too.", "Store=memory", "ZooKeeper=zk1:2181")]
    [InlineData("it is 'zookeeper', but no servers are named.", "Store=zookeeper")]
    [InlineData("it is 'zookeeper', but no servers are named.", "Store=zookeeper", "ZooKeeper=")]
    [InlineData("'disk' is not one of zookeeper, embedded, memory.", "Store=disk")]
    public void Store_that_contradicts_other_settings_is_rejected(string expected, params string[] settings)
    {
        string mistake = Assert.Single(ErrorsOf(Arguments(settings)));

        Assert.StartsWith($"LockService:Store: {expected}", mistake, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "http://0.0.0.0:8080", "Anonymous=true", "Store=embedded")]
    [InlineData(false, "http://0.0.0.0:8080", "Anonymous=true", "ZooKeeper=zk1:2181")]
    [InlineData(false, "http://0.0.0.0:8080", "Anonymous=true", "ZooKeeper=zk1:2181", "Store=ZooKeeper")]
    [InlineData(true, null)]
    [InlineData(true, "http://localhost:8080;http://[::1]:8081")]
    public void Explicit_store_or_loopback_address_needs_no_further_setting(bool isEmbedded, string? urls, params string[] settings) =>
        Assert.Equal(isEmbedded, Load(Arguments(settings), $"urls={urls}").GetOptions<StoreOptions>().ToEmbeddedStoreOptions() is not null);

    [Fact]
    public void Unix_socket_needs_no_further_setting()
    {
        string url = OperatingSystem.IsWindows() ? "http://unix:/c:/run/lockservice.sock" : "http://unix:/run/lockservice.sock";

        Assert.NotNull(Load([], $"urls={url}").GetOptions<StoreOptions>().ToEmbeddedStoreOptions());
    }
}
