using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.EmbeddedStore.Tests.Tree;

/// <summary>The quota statistics of the embedded store are correct and match those of Apache ZooKeeper.</summary>
public sealed class QuotaStatisticsTests
{
    private static readonly string[] s_directories = ["/a", "/a/b", "/ab"];

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Quota_statistics_match_those_of_Apache_ZooKeeper()
    {
        await using ZooKeeperServer apache = await ZooKeeperServer.StartNewAsync();
        await using var store = new EmbeddedTestServer();

        string expected = await UseAsync(apache);
        string actual = await UseAsync(store);

        Assert.Equal(expected, actual);
    }

    [Fact]
    public async Task Subtree_under_an_existing_quota_uses_the_statistics_of_that_quota()
    {
        await using var store = new EmbeddedTestServer();
        await using var client = new ZooKeeperClient(PatientOptions.For(store.ConnectString));
        await using var inner = new ZooKeeperClient(PatientOptions.For($"{store.ConnectString}/a"));
        await client.CreateAsync("/a", new byte[10]);

        string sums = await client.EnableUsageStatisticsAsync("/a");

        Assert.Equal("/zookeeper/quota/a/zookeeper_stats", sums);
        Assert.Equal(sums, await client.EnableUsageStatisticsAsync("/a"));
        Assert.Equal(sums, await inner.EnableUsageStatisticsAsync("/b/c"));
        await inner.CreateAsync("/b", new byte[5]);
        Assert.Equal(new NodeUsage(2, 15), await inner.GetUsageAsync(sums));
    }

    /// <summary>Applies a fixed random sequence of changes to a server, with a restart halfway.</summary>
    /// <returns>The quota statistics after each round, one per line.</returns>
    private static async Task<string> UseAsync(TestServer server)
    {
        var random = new Random(5);
        var seen = new List<string>();
        await using var client = new ZooKeeperClient(PatientOptions.For(server.ConnectString));
        foreach (string directory in s_directories)
        {
            await client.CreateAsync(directory, new byte[3]);
        }

        // Set the quota on /a/b before the one on /a. EnableUsageStatisticsAsync reuses an ancestor's quota, so in the other order /a/b would not get
        // its own.
        string[] sums = [await client.EnableUsageStatisticsAsync("/a/b"), await client.EnableUsageStatisticsAsync("/a")];
        for (int round = 0; round < 20; round++)
        {
            for (int i = 0; i < 20; i++)
            {
                await ChangeAsync(client, random);
            }

            if (round == 10)
            {
                await server.StopAsync();
                await Eventually.TrueAsync("the client is disconnected", () => client.Status.State != SessionState.Connected);
                await server.StartAsync();
                await client.WhenConnectedAsync();
                // From here on, compare only the quota on /a/b. After a restart, Apache ZooKeeper's figures for /a are not predictable:
                // they include the subtree /a/b only if the server loaded a snapshot.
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
