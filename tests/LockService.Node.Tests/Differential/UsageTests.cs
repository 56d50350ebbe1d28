using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Node.Tests.Differential;

/// <summary>The sums that servers keep for quotas: the node's and Apache ZooKeeper's must be the same, and right.</summary>
public sealed class UsageTests
{
    private static readonly string[] s_directories = ["/a", "/a/b", "/ab"];

    [Fact]
    public async Task The_node_counts_what_is_below_a_node_as_Apache_ZooKeeper_does()
    {
        await using ZooKeeperServer apache = await ZooKeeperServer.StartNewAsync();
        await using var node = new NodeServer();

        string expected = await UseAsync(apache);
        string actual = await UseAsync(node);

        Assert.Equal(expected, actual);
    }

    [Fact]
    public async Task Where_a_node_further_up_has_limits_its_sums_are_taken()
    {
        await using var node = new NodeServer();
        await using var client = new ZooKeeperClient(new ZooKeeperOptions { Servers = ConnectString.Parse(node.ConnectString) });
        await using var inner = new ZooKeeperClient(new ZooKeeperOptions { Servers = ConnectString.Parse($"{node.ConnectString}/a") });
        await client.CreateAsync("/a", new byte[10]);

        string sums = await client.CountUsageAsync("/a");

        Assert.Equal("/zookeeper/quota/a/zookeeper_stats", sums);
        Assert.Equal(sums, await client.CountUsageAsync("/a"));
        Assert.Equal(sums, await inner.CountUsageAsync("/b/c"));
        await inner.CreateAsync("/b", new byte[5]);
        Assert.Equal(new NodeUsage(2, 15), await inner.GetUsageAsync(sums));
    }

    /// <summary>Makes the same random changes on each server, with a restart between them.</summary>
    /// <returns>The sums, again and again.</returns>
    private static async Task<string> UseAsync(TestServer server)
    {
        var random = new Random(5);
        var seen = new List<string>();
        await using var client = new ZooKeeperClient(new ZooKeeperOptions { Servers = ConnectString.Parse(server.ConnectString) });
        foreach (string directory in s_directories)
        {
            await client.CreateAsync(directory, new byte[3]);
        }

        // The inner one first: it would be counted with the outer one otherwise.
        string[] sums = [await client.CountUsageAsync("/a/b"), await client.CountUsageAsync("/a")];
        for (int round = 0; round < 20; round++)
        {
            for (int i = 0; i < 20; i++)
            {
                await ChangeAsync(client, random);
            }

            if (round == 10)
            {
                await server.StopAsync();
                await Eventually.TrueAsync("the client has noticed", () => client.Status.State != SessionState.Connected);
                await server.StartAsync();
                await client.WhenConnectedAsync();
                // Behind a restart, the outer sums have what the inner ones have if Apache starts from a snapshot, and not if it does from a log.
                sums = [sums[0]];
            }

            seen.AddRange(from usage in await Task.WhenAll(sums.Select(path => client.GetUsageAsync(path))) select $"{usage}");
        }

        return string.Join('\n', seen);
    }

    private static async Task ChangeAsync(ZooKeeperClient client, Random random)
    {
        string path = $"{s_directories[random.Next(s_directories.Length)]}/{random.Next(5)}";
        byte[] data = new byte[random.Next(50)];
        Transaction change = random.Next(4) switch
        {
            0 => new Transaction().Delete(path),
            1 => new Transaction().SetData(path, data, -1),
            2 => new Transaction().Create(path, data, CreateMode.Persistent),
            _ => new Transaction()
                .Create($"{path}x", data, CreateMode.Ephemeral)
                .SetData("/a", data, -1)
                .Delete($"{path}x")
                .Check(path, -1),
        };
        await client.CommitAsync(change);
    }
}
