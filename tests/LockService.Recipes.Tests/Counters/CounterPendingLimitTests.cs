using LockService.Recipes.Counters;
using LockService.Recipes.Testing;
using LockService.Store;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Counters;

/// <summary>Tests the limits on the changes that <see cref="CounterRecipe"/> keeps pending for one counter.</summary>
public sealed class CounterPendingLimitTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    private const string Path = "/lockservice/counters/c";

    [Fact]
    public async Task Up_to_20000_pending_changes_are_accepted_and_written_in_batches_of_2000()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper, storeDeadline: TimeSpan.FromSeconds(60));
        Task<IncrementResult> first = await StallAsync(instance);
        Task<IncrementResult>[] waiting = [.. Enumerable.Range(0, 19_999).Select(_ => IncrementAsync(instance))];

        await IsRefusedAsync(instance, "c");
        await IsRefusedAsync(instance, "other");
        Assert.DoesNotContain(waiting, call => call.IsCompleted);

        instance.Proxy.Resume();
        IncrementResult[] results = await Eventually.CompletesAsync(
            "the waiting calls complete",
            Task.WhenAll(waiting),
            TimeSpan.FromMinutes(1)
        );
        await first;
        Assert.Equal(Enumerable.Range(3, 19_999), results.Select(result => (int)result.Value));
        // Creating the counter leaves its znode at version 0. The stalled increment adds one write, and the 19,999 queued increments add
        // ten.
        Assert.Equal(11, (await instance.Direct.ExistsAsync(Path))!.Value.Version);
    }

    [Fact]
    public async Task Cancelled_changes_count_towards_the_limit_on_pending_changes()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper, storeDeadline: TimeSpan.FromSeconds(60));
        Task<IncrementResult> first = await StallAsync(instance);
        using var leaving = new CancellationTokenSource();
        Task<IncrementResult>[] leavers = [.. Enumerable.Range(0, 19_999).Select(_ => IncrementAsync(instance, leaving.Token))];
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(leavers));

        Task<IncrementResult> last = IncrementAsync(instance);
        await IsRefusedAsync(instance, "c");

        instance.Proxy.Resume();
        Assert.Equal(
            [2, 3],
            (await Eventually.CompletesAsync("the remaining calls complete", Task.WhenAll(first, last))).Select(result => result.Value)
        );
        Assert.Equal("3", await instance.TextAsync(Path));
    }

    /// <summary>Stalls the reply to one write of the counter, so that further changes queue up behind it.</summary>
    /// <returns>The stalled increment.</returns>
    private static async Task<Task<IncrementResult>> StallAsync(TestInstance instance)
    {
        await IncrementAsync(instance);
        instance.Proxy.Stall(ProxyDirections.ToClient);
        Task<IncrementResult> first = IncrementAsync(instance);
        await Eventually.TrueAsync("the first one is at the server", async () => await instance.TextAsync(Path) == "2");
        return first;
    }

    private static async Task IsRefusedAsync(TestInstance instance, string name) =>
        await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            Eventually.CompletesAsync(
                "one more change is rejected",
                instance.Counters.IncrementAsync(name, new IncrementOptions(), CancellationToken.None)
            )
        );

    private static Task<IncrementResult> IncrementAsync(TestInstance instance, CancellationToken cancellationToken = default) =>
        instance.Counters.IncrementAsync("c", new IncrementOptions(), cancellationToken);
}
