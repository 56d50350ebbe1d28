using LockService.Testing;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Node.Tests.Durability;

/// <summary>What clients see of a node whose disk is full. It runs in a process of its own, which has a small disk.</summary>
internal static class CrowdedDisk
{
    private const int OfOthers = 10 << 20;

    internal static async Task RunAsync(string disk)
    {
        string others = Path.Combine(disk, "others");
        await File.WriteAllBytesAsync(others, new byte[OfOthers]);
        using var node = new ZooKeeperNode(
            new NodeOptions { Directory = Path.Combine(disk, "node"), Port = 0 },
            TimeProvider.System,
            NullLogger<ZooKeeperNode>.Instance
        );
        await using ZooKeeperClient client = Connect(node);

        int last = await FillAsync(client, 0);
        Assert.InRange(last, 20, 300);

        // One that comes only now can read and delete, too.
        await using ZooKeeperClient late = Connect(node);
        Assert.NotNull(await late.GetDataAsync("/n0"));
        for (int i = 0; i < last / 2; i++)
        {
            await late.DeleteAsync($"/n{i}");
        }

        await Eventually.TrueAsync("there is room again", async () => await CreateAsync(client, "/again") == ErrorCode.Ok);
        await FillAsync(client, 1_000);
        File.Delete(others);
        await Eventually.TrueAsync("there is the room of others", async () => await CreateAsync(client, "/more") == ErrorCode.Ok);
        Assert.InRange(await FillAsync(client, 2_000), 2_000 + (OfOthers / 100_000 / 2), 2_300);
    }

    private static ZooKeeperClient Connect(ZooKeeperNode node) =>
        new(new ZooKeeperOptions { Servers = ConnectString.Parse($"127.0.0.1:{node.Port}") });

    /// <summary>Creates nodes until that is refused.</summary>
    /// <returns>The number of the last one.</returns>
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

    /// <summary>Asks again when the connection was lost: so the first client hears of a disk that has become full.</summary>
    private static async Task<ErrorCode> CreateAsync(ZooKeeperClient client, string path)
    {
        for (int losses = 0; ; losses++)
        {
            try
            {
                await client.CreateAsync(path, new byte[100_000]);
                return ErrorCode.Ok;
            }
            catch (RequestRefusedException e)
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
