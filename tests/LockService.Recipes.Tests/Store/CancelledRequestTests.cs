using LockService.Recipes.Counters;
using LockService.Recipes.Queues;
using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Tests.Store;

/// <summary>Requests whose client disconnects while the instance is still looking up their idempotency key.</summary>
public sealed class CancelledRequestTests
{
    [Fact]
    public Task Increment_cancelled_before_its_write_is_not_applied() =>
        Scenario.PlayAsync(async site =>
        {
            CounterRecipe counters = site.Start().Counters;

            await RunTwiceAndCancelOnceAsync(site, (key, token) => counters.IncrementAsync("c", new IncrementOptions { Key = key }, token));

            Assert.Equal(2, (await counters.GetAsync("c", default))!.Value);
        });

    [Fact]
    public Task Enqueue_cancelled_before_its_write_is_not_applied() =>
        Scenario.PlayAsync(async site =>
        {
            QueueRecipe queues = site.Start().Queues;

            await RunTwiceAndCancelOnceAsync(site, (key, token) => queues.EnqueueAsync("q", [new("1"u8.ToArray())], key, token));

            Assert.Equal(2, (await queues.GetAsync("q", default))!.Ready);
        });

    /// <summary>Two requests fill the instance's caches, so that the third could be written without waiting for a read.</summary>
    private static async Task RunTwiceAndCancelOnceAsync(VirtualSite site, Func<KeyedRequest, CancellationToken, Task> send)
    {
        await send(IdempotentRequestsTests.Request("first"), default);
        await send(IdempotentRequestsTests.Request("second"), default);
        using var disconnect = new CancellationTokenSource();
        Task cancelled = send(IdempotentRequestsTests.Request("cancelled"), disconnect.Token);
        await disconnect.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        await site.PassAsync(TimeSpan.FromSeconds(1));
    }
}
