using LockService.Recipes.Counters;
using LockService.Recipes.Groups;
using LockService.Recipes.Queues;
using LockService.Recipes.RateLimits;
using LockService.Recipes.Store.Idempotency;
using LockService.Recipes.Tests.Groups;
using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Tests.Store;

/// <summary>Requests whose client disconnects while the instance is still looking up their idempotency key.</summary>
public sealed class CancelledRequestTests
{
    [Fact]
    public Task Increment_cancelled_before_its_write_is_not_applied() =>
        Scenario.RunAsync(async site =>
        {
            Coordination instance = site.Start();
            CounterRecipe counters = instance.Counters;

            await RunTwiceAndCancelOnceAsync(site, instance, (key, token) =>
                counters.IncrementAsync("c", new IncrementOptions { Key = key }, token)
            );

            Assert.Equal(2, (await counters.GetAsync("c", default))!.Value);
        });

    [Fact]
    public Task Enqueue_cancelled_before_its_write_is_not_applied() =>
        Scenario.RunAsync(async site =>
        {
            Coordination instance = site.Start();
            QueueRecipe queues = instance.Queues;

            await RunTwiceAndCancelOnceAsync(site, instance, (key, token) => queues.EnqueueAsync("q", [new("1"u8.ToArray())], key, token));

            Assert.Equal(2, (await queues.GetAsync("q", default))!.Ready);
        });

    [Fact]
    public Task Dequeue_cancelled_before_its_write_delivers_no_message() =>
        Scenario.RunAsync(async site =>
        {
            Coordination instance = site.Start();
            QueueRecipe queues = instance.Queues;
            await queues.EnqueueAsync("q", [new("1"u8.ToArray()), new("2"u8.ToArray()), new("3"u8.ToArray())], key: null, default);

            await RunTwiceAndCancelOnceAsync(site, instance, DequeueAsync);

            Assert.Equal(1, Assert.Single(await DequeueAsync(key: null, default)).DeliveryCount);

            Task<IReadOnlyList<LeasedMessage>> DequeueAsync(KeyedRequest? key, CancellationToken cancellationToken) =>
                queues.DequeueAsync("q", max: 1, wait: TimeSpan.Zero, lease: TimeSpan.FromMinutes(1), key, cancellationToken);
        });

    [Fact]
    public Task Combined_take_cancelled_before_its_write_takes_no_tokens() =>
        Scenario.RunAsync(async site =>
        {
            Coordination instance = site.Start();
            RateLimitRecipe limits = instance.RateLimits;
            var options = new TakeOptions { Limit = 5, Window = TimeSpan.FromDays(1) };

            await RunTwiceAndCancelOnceAsync(site, instance, (key, token) =>
                limits.TakeAllAsync([("a", options), ("b", options)], key, token)
            );

            Assert.Equal(3, (await limits.GetAsync("a", default))!.Remaining);
        });

    [Fact]
    public Task Assignment_request_cancelled_before_its_write_does_not_release_partitions() =>
        Scenario.RunAsync(async site =>
        {
            GroupRecipe groups = site.Start().Groups;
            MemberLease owner = await GroupTests.JoinedAsync(groups, "owner");
            await AssignAsync(owner);
            await AssignAsync(await GroupTests.JoinedAsync(groups, "newcomer"));
            OwnedPartition revoked = Assert.Single((await AssignAsync(owner)).Revoked);
            var release = new AssignmentOptions
            {
                Partitions = 2,
                Released = [revoked],
                Key = IdempotentRequestsTests.Request("cancelled"),
            };

            await SendAndCancelAsync(site, token => groups.AssignAsync("g", owner.LeaseId, release, token));

            Assert.Equal([revoked], (await AssignAsync(owner)).Revoked);

            async Task<AssignmentResult.Assigned> AssignAsync(MemberLease member) =>
                Assert.IsType<AssignmentResult.Assigned>(
                    await groups.AssignAsync("g", member.LeaseId, new AssignmentOptions { Partitions = 2 }, default)
                );
        });

    /// <summary>Two requests fill the instance's caches, so that the third could be written without waiting for a read.</summary>
    private static async Task RunTwiceAndCancelOnceAsync(
        VirtualSite site,
        Coordination instance,
        Func<KeyedRequest, CancellationToken, Task> send
    )
    {
        await send(IdempotentRequestsTests.Request("first"), default);
        await send(IdempotentRequestsTests.Request("second"), default);
        await IdempotentRequestsTests.ExpectRetryAsync(instance.Get<IdempotentRequests>(), IdempotentRequestsTests.Request("cancelled"));
        await SendAndCancelAsync(site, token => send(IdempotentRequestsTests.Request("cancelled"), token));
    }

    /// <summary>Cancels a request right after it has started, and lets enough time pass for any write of it to commit.</summary>
    private static async Task SendAndCancelAsync(VirtualSite site, Func<CancellationToken, Task> send)
    {
        using var disconnect = new CancellationTokenSource();
        Task cancelled = send(disconnect.Token);
        await disconnect.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        await site.PassAsync(TimeSpan.FromSeconds(1));
    }
}
