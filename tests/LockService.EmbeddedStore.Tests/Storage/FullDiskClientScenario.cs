using LockService.Testing;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.EmbeddedStore.Tests.Storage;

/// <summary>The test of what TCP clients see when the disk fills up. It runs in a child process that has a 40 MB disk mounted.</summary>
internal static class FullDiskClientScenario
{
    private const int OtherFileBytes = 10 << 20;

    internal static async Task RunAsync(string disk)
    {
        string others = Path.Combine(disk, "others");
        await File.WriteAllBytesAsync(others, new byte[OtherFileBytes]);
        using var store = new EmbeddedServer(
            new EmbeddedStoreOptions { Directory = Path.Combine(disk, "store"), Port = 0 },
            TimeProvider.System,
            NullLogger<EmbeddedServer>.Instance
        );
        await using ZooKeeperClient client = Connect(store);

        int last = await FillAsync(client, 0);
        Assert.InRange(last, 20, 300);

        // A client that connects while the disk is full can still read and delete.
        await using ZooKeeperClient late = Connect(store);
        Assert.NotNull(await late.GetDataAsync("/n0"));
        for (int i = 0; i < last / 2; i++)
        {
            await late.DeleteAsync($"/n{i}");
        }

        await Eventually.TrueAsync("deletions have freed space", async () => await CreateAsync(client, "/again") == ErrorCode.Ok);
        await FillAsync(client, 1_000);
        File.Delete(others);
        await Eventually.TrueAsync("the store uses the freed disk space", async () => await CreateAsync(client, "/more") == ErrorCode.Ok);
        Assert.InRange(await FillAsync(client, 2_000), 2_000 + (OtherFileBytes / 100_000 / 2), 2_300);
    }

    private static ZooKeeperClient Connect(EmbeddedServer store) => new(PatientOptions.For($"127.0.0.1:{store.Port}"));

    /// <summary>Creates znodes until the store rejects one.</summary>
    /// <returns>The number of the last znode created.</returns>
    private static async Task<int> FillAsync(ZooKeeperClient client, int first)
    {
        int next = first;
        ErrorCode error;
        while ((error = await CreateAsync(client, $"/n{next}")) == ErrorCode.Ok)
        {
            next++;
        }

        Assert.Equal(ErrorCode.QuotaExceeded, error);
        return next - 1;
    }

    /// <summary>
    /// Creates a znode of 100 kB and returns the result code. When a commit fails on the full disk, the client loses its connection, so a
    /// connection loss is retried up to three times.
    /// </summary>
    private static async Task<ErrorCode> CreateAsync(ZooKeeperClient client, string path)
    {
        for (int losses = 0; ; losses++)
        {
            try
            {
                await client.CreateAsync(path, new byte[100_000]);
                return ErrorCode.Ok;
            }
            catch (RequestRejectedException e)
            {
                return e.Code == ErrorCode.NodeExists ? ErrorCode.Ok : e.Code;
            }
            catch (ZooKeeperException) when (losses < 3)
            {
                await client.WhenConnectedAsync();
            }
        }
    }
}
