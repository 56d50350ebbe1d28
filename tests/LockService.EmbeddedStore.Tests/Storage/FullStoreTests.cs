using LockService.Testing;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.EmbeddedStore.Tests.Storage;

public sealed class FullStoreTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-store-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Full_disk_rejects_creates_but_allows_new_sessions_reads_and_deletes() =>
        Assert.Equal(("", 0), await SmallDisk.RunAsync("dotnet", typeof(TestProcess).Assembly.Location, "full-disk-clients"));

    [Fact]
    public async Task In_process_client_can_create_a_few_znodes_after_a_restart_with_a_lower_memory_limit()
    {
        using (EmbeddedServer before = TestStore.Start(_directory))
        {
            await using ZooKeeperClient writer = TestStore.ConnectInProcess(before);
            await Task.WhenAll(Enumerable.Range(0, 5).Select(i => writer.CreateAsync($"/n{i}", new byte[500_000])));
        }

        var options = new EmbeddedStoreOptions { Directory = _directory, MaxBytes = 1024 * 1024 };
        using var server = new EmbeddedServer(options, TimeProvider.System, NullLogger<EmbeddedServer>.Instance);
        await using ZooKeeperClient client = TestStore.ConnectInProcess(server);

        await client.CreateAsync("/within-headroom", new byte[600_000]);
        var rejection = await Assert.ThrowsAsync<RequestRejectedException>(() => client.CreateAsync("/beyond", new byte[600_000]));
        Assert.Equal(ErrorCode.QuotaExceeded, rejection.Code);
    }

    [Fact]
    public async Task Restart_with_a_much_lower_memory_limit_is_not_reported_as_a_full_disk()
    {
        using (EmbeddedServer before = TestStore.Start(_directory))
        {
            await using ZooKeeperClient writer = TestStore.ConnectInProcess(before);
            await Task.WhenAll(Enumerable.Range(0, 20).Select(i => writer.CreateAsync($"/n{i}", new byte[500_000])));
        }

        var options = new EmbeddedStoreOptions { Directory = _directory, MaxBytes = 1024 * 1024 };
        using var server = new EmbeddedServer(options, TimeProvider.System, NullLogger<EmbeddedServer>.Instance);
        await using ZooKeeperClient client = TestStore.ConnectInProcess(server);
        await client.CreateAsync("/small", new byte[1]);

        Assert.Null(server.DiskHeadroom);
    }

    [Fact]
    public async Task Memory_limit_rejects_growth_until_a_znode_is_deleted()
    {
        using var store = new EmbeddedServer(
            new EmbeddedStoreOptions { Port = 0, MaxBytes = 1024 * 1024 },
            TimeProvider.System,
            NullLogger<EmbeddedServer>.Instance
        );
        await using var client = new ZooKeeperClient(PatientOptions.For($"127.0.0.1:{store.Port}"));
        byte[] data = new byte[10_000];
        int created = 0;
        var rejection = await Assert.ThrowsAsync<RequestRejectedException>(async () =>
        {
            for (; created < 1000; created++)
            {
                await client.CreateAsync($"/n{created}", data);
            }
        });

        Assert.Equal(ErrorCode.QuotaExceeded, rejection.Code);
        Assert.InRange(created, 95, 105);
        Assert.Equal(
            ErrorCode.QuotaExceeded,
            (await Assert.ThrowsAsync<RequestRejectedException>(() => client.SetDataAsync("/n0", new byte[100_000], -1))).Code
        );
        Assert.NotNull(await client.GetDataAsync("/n0"));
        await client.SetDataAsync("/n0", data, -1);
        await client.DeleteAsync("/n1");
        await client.CreateAsync("/n1", data);
    }
}
