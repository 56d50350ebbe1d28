using LockService.EmbeddedStore;
using LockService.Testing;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static LockService.Api.Tests.FailedStart;

namespace LockService.Api.Tests.Hosting;

/// <summary>A service that finds the store layout of another version reports it and exits.</summary>
public sealed class StoreLayoutTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>
{
    [Fact]
    public async Task Ensemble_with_another_layout_version_stops_the_instances_with_one_error_line()
    {
        string servers = zooKeeper.Server.ConnectString + await zooKeeper.NewRootAsync();
        await PrepareAsync(servers);

        string[] lines = await Task.WhenAll(Enumerable.Range(0, 2).Select(_ => FailInProcessAsync($"--LockService:ZooKeeper={servers}")));

        Assert.All(lines, line => AssertRefused("/lockservice", line));
    }

    [Fact]
    public async Task Data_directory_with_another_layout_version_stops_the_instance_with_one_error_line()
    {
        string directory = Directory.CreateTempSubdirectory("lockservice-").FullName;
        using (
            var store = new EmbeddedServer(
                new() { Directory = directory, Port = 0 },
                TimeProvider.System,
                NullLogger<EmbeddedServer>.Instance
            )
        )
        {
            await PrepareAsync($"127.0.0.1:{store.Port}");
        }

        string line = await FailInProcessAsync($"--LockService:DataDirectory={directory}");

        AssertRefused("/lockservice", line);
        Directory.Delete(directory, recursive: true);
    }

    private static async Task PrepareAsync(string servers)
    {
        await using var client = new ZooKeeperClient(new ZooKeeperOptions { Servers = ConnectString.Parse(servers) });
        await client.CreateAsync("/lockservice");
        await client.CreateAsync("/lockservice/locks");
    }

    private static void AssertRefused(string root, string line) =>
        Assert.EndsWith($"{root}, and this version needs layout 5: use another root, or an empty store.", line, StringComparison.Ordinal);
}
