using System.Globalization;
using LockService.Recipes.Counters;
using LockService.Recipes.Testing;
using LockService.Store.Documents;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Recipes.Tests.Counters;

/// <summary>Tests that <see cref="CounterRecipe"/> and kazoo's Counter can share a znode.</summary>
[Trait("Category", "Integration")]
public sealed class CounterKazooTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    private const string Counter = "zk.Counter('/lockservice/counters/c')";

    [Fact]
    public async Task Service_and_kazoo_read_and_change_each_others_values()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await using Kazoo kazoo = Start(instance);
        await instance.Counters.IncrementAsync("c", new IncrementOptions { By = -5 }, CancellationToken.None);

        Assert.Equal(-5, (await kazoo.EvaluateAsync($"{Counter}.value")).GetInt64());
        Assert.Equal(37, (await kazoo.EvaluateAsync($"({Counter} + 42).post_value")).GetInt64());
        Assert.Equal(37, (await instance.Counters.GetAsync("c", CancellationToken.None))?.Value);
        Assert.Equal(38, (await instance.Counters.IncrementAsync("c", new IncrementOptions(), CancellationToken.None)).Value);

        await instance.Counters.RemoveAsync("c", StateCondition.None, CancellationToken.None);
        Assert.Equal(0, (await kazoo.EvaluateAsync($"{Counter}.value")).GetInt64());
        Assert.Equal(1, (await kazoo.EvaluateAsync($"({Counter} + 1).post_value")).GetInt64());
        Assert.Equal(1, (await instance.Counters.GetAsync("c", CancellationToken.None))?.Value);
    }

    [Fact]
    public async Task Concurrent_increments_by_the_service_and_kazoo_are_all_counted()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await using Kazoo kazoo = Start(instance);
        await instance.Counters.IncrementAsync("c", new IncrementOptions { By = 0 }, CancellationToken.None);
        using var enough = new CancellationTokenSource();

        // kazoo gives up after repeated conflicts, so retry as an application would.
        Task<List<IncrementResult>> ours = IncrementUntilAsync(instance, enough.Token);
        long[] theirs =
        [
            .. (
                await kazoo.EvaluateAsync(
                    $"(lambda c, retry: [retry(c.__add__, 1).post_value for _ in range(200)])({Counter}, KazooRetry(max_tries=-1, delay=0.001, max_delay=0.01))"
                )
            )
                .EnumerateArray()
                .Select(value => value.GetInt64()),
        ];
        await enough.CancelAsync();

        List<IncrementResult> mine = await ours;
        int all = theirs.Length + mine.Count;
        Assert.Equal(200, theirs.Length);
        Assert.NotEmpty(mine);
        Assert.Equal(Enumerable.Range(1, all).Select(value => (long)value), mine.Select(result => result.Value).Concat(theirs).Order());
        Assert.Equal(all.ToString(CultureInfo.InvariantCulture), await instance.TextAsync("/lockservice/counters/c"));
    }

    private static Kazoo Start(TestInstance instance) => new(ConnectString.Parse(instance.Options.ZooKeeper.Servers[0] + instance.Chroot));

    private static async Task<List<IncrementResult>> IncrementUntilAsync(TestInstance instance, CancellationToken enough)
    {
        var results = new List<IncrementResult>();
        while (!enough.IsCancellationRequested)
        {
            IncrementResult ours = await instance.Counters.IncrementAsync("c", new IncrementOptions(), CancellationToken.None);
            results.Add(ours);
            // The service caches the znode's version and can write again at once, while kazoo must read first. On a slow machine, kazoo
            // could lose every race. So wait until kazoo has changed the counter before incrementing it again.
            while (!enough.IsCancellationRequested && (await instance.Counters.GetAsync("c", CancellationToken.None))?.Value == ours.Value)
            { }
        }

        return results;
    }
}
