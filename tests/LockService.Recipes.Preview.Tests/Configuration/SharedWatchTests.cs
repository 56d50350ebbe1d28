using System.Text;
using LockService.Recipes.Preview.Configuration;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Store.Documents;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Preview.Tests.Configuration;

/// <summary>Tests on Apache ZooKeeper that the long polls of <see cref="ConfigWatches"/> share one watch.</summary>
[Trait("Category", "Integration")]
public sealed class SharedWatchTests(ApacheFixture zooKeeper) : IClassFixture<ApacheFixture>
{
    private static readonly TimeSpan s_long = TimeSpan.FromMinutes(5);

    [Fact]
    public async Task Ten_thousand_pollers_of_a_key_share_one_ZooKeeper_watch()
    {
        await using TestInstances instances = await TestInstances.OnAsync(zooKeeper);
        ConfigurationRecipe one = instances.Start().Configuration;
        ConfigState state = (await PutAsync(one, "old"))!;
        Assert.Equal(0, await WatchesAsync());

        Task<ConfigValue?>[] polls = [.. Enumerable.Range(0, 10_000).Select(_ => one.GetAsync("k", null, [state.Tag], s_long, default))];
        await Eventually.TrueAsync("a watch is there", async () => await WatchesAsync() > 0);
        await one.GetAsync("k", null, null, TimeSpan.Zero, default);
        Assert.Equal(1, await WatchesAsync());
        Assert.DoesNotContain(polls, poll => poll.IsCompleted);

        await PutAsync(instances.Start().Configuration, "new");

        ConfigValue?[] values = await Eventually.CompletesAsync("all calls complete", Task.WhenAll(polls));
        Assert.All(values, value => Assert.Equal("new"u8.ToArray(), value!.Body!.Value.ToArray()));
    }

    private static Task<ConfigState?> PutAsync(ConfigurationRecipe config, string body) =>
        config.PutAsync("k", new NewConfig(Encoding.UTF8.GetBytes(body), "text/plain", "me", null), StateCondition.None, null);

    /// <summary>The number of watches that the server has on configuration keys.</summary>
    private async Task<int> WatchesAsync()
    {
        string[] lines = (await ((ZooKeeperServer)zooKeeper.Server).AskAsync("wchp")).Split('\n');
        return lines
            .Index()
            .Where(line => line.Item.Contains("/lockservice/config", StringComparison.Ordinal))
            .Sum(path => lines.Skip(path.Index + 1).TakeWhile(line => line.StartsWith('\t')).Count());
    }
}
