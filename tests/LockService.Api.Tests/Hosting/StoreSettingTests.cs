using LockService.Api.Hosting;
using Microsoft.Extensions.Configuration;
using Xunit;
using static LockService.Api.Tests.Hosting.RefusedStart;

namespace LockService.Api.Tests.Hosting;

/// <summary>Whoever serves other machines says where the state is: instances that each keep their own would grant every lock more than once.</summary>
public sealed class StoreSettingTests
{
    [Theory]
    [InlineData("ASPNETCORE_URLS=http://0.0.0.0:0")]
    [InlineData("ASPNETCORE_HTTP_PORTS=0")]
    [InlineData("Kestrel__Endpoints__Any__Url=http://name.example:0")]
    public async Task Instances_that_were_not_told_of_ZooKeeper_do_not_start_with_a_state_each(string address)
    {
        string line = Assert.Single(await FailAsync(address, "LockService__Anonymous=true"));

        Assert.Contains("LockService__ZooKeeper=host:2181", line, StringComparison.Ordinal);
        Assert.Contains("LockService__Store=embedded", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task All_that_is_missing_to_serve_other_machines_is_told_at_once_and_no_state_is_begun()
    {
        string data = Path.Combine(Path.GetTempPath(), $"lockservice-{Guid.NewGuid():n}");

        string[] lines = await FailAsync("ASPNETCORE_URLS=http://0.0.0.0:0", $"LockService__DataDirectory={data}");

        Assert.Collection(
            lines,
            store => Assert.StartsWith("lockservice: LockService:Store: it must be set", store, StringComparison.Ordinal),
            access =>
                Assert.StartsWith("lockservice: Whoever reaches http://0.0.0.0:0 could do everything", access, StringComparison.Ordinal)
        );
        Assert.False(Directory.Exists(data));
    }

    [Theory]
    [InlineData("it is 'embedded', but LockService__ZooKeeper=zk1:2181 is set, too.", "Store=embedded", "ZooKeeper=zk1:2181")]
    [InlineData("it is 'memory', but LockService__ZooKeeper=zk1:2181 is set, too.", "Store=memory", "ZooKeeper=zk1:2181")]
    [InlineData("it is 'zookeeper', but no servers are named.", "Store=zookeeper")]
    [InlineData("it is 'zookeeper', but no servers are named.", "Store=zookeeper", "ZooKeeper=")]
    [InlineData("'disk' is none of zookeeper, embedded and memory.", "Store=disk")]
    public void A_store_that_contradicts_the_other_settings_is_refused(string expected, params string[] settings)
    {
        string mistake = Assert.Single(Assert.Throws<StartupException>(() => Read("http://127.0.0.1:8080", settings)).Mistakes);

        Assert.StartsWith($"LockService:Store: {expected}", mistake, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "http://0.0.0.0:8080", "Anonymous=true", "Store=embedded")]
    [InlineData(false, "http://0.0.0.0:8080", "Anonymous=true", "ZooKeeper=zk1:2181")]
    [InlineData(false, "http://0.0.0.0:8080", "Anonymous=true", "ZooKeeper=zk1:2181", "Store=ZooKeeper")]
    [InlineData(true, null)]
    [InlineData(true, "http://localhost:8080;http://[::1]:8081;http://unix:/run/lockservice.sock")]
    public void Whoever_named_the_store_or_serves_this_machine_only_need_not_say_more(
        bool isEmbedded,
        string? urls,
        params string[] settings
    ) => Assert.Equal(isEmbedded, Read(urls, settings).Node is not null);

    private static ApiOptions Read(string? urls, params string[] settings) =>
        SettingsReader.Read(
            new ConfigurationBuilder()
                .AddInMemoryCollection(
                    settings.Select(setting => setting.Split('=')).ToDictionary(pair => $"LockService:{pair[0]}", pair => (string?)pair[1])
                )
                .AddInMemoryCollection([new("urls", urls)])
                .Build()
        );
}
