using LockService.Recipes;
using LockService.Recipes.Counters;
using LockService.Recipes.Leases;
using LockService.Recipes.Preview.Groups;
using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Batching.Writes;
using LockService.Store.Idempotency;
using LockService.Store.Requests;
using Xunit;

namespace LockService.Store.Tests.Batching.Writes;

/// <summary>
/// Tests that a request to a <see cref="WriteBatcher{T}"/> is not applied if its client disconnects before the write is sent.
/// </summary>
public sealed class CancelledRequestTests
{
    [Fact]
    public Task Increment_cancelled_before_its_write_is_not_applied() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            CounterRecipe counters = instance.Counters;

            await RunTwiceAndCancelOnceAsync(cluster, instance, (key, token) =>
                counters.IncrementAsync("c", new IncrementOptions { Key = key }, token)
            );

            Assert.Equal(2, (await counters.GetAsync("c", default))!.Value);
        });

    [Fact]
    public Task Enqueue_cancelled_before_its_write_is_not_applied() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            QueueRecipe queues = instance.Queues;

            await RunTwiceAndCancelOnceAsync(cluster, instance, (key, token) =>
                queues.EnqueueAsync("q", [new("1"u8.ToArray())], key, token)
            );

            Assert.Equal(2, (await queues.GetAsync("q", default))!.Ready);
        });

    [Fact]
    public Task Dequeue_cancelled_before_its_write_delivers_no_message() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            QueueRecipe queues = instance.Queues;
            await queues.EnqueueAsync("q", [new("1"u8.ToArray()), new("2"u8.ToArray()), new("3"u8.ToArray())], key: null, default);

            await RunTwiceAndCancelOnceAsync(cluster, instance, DequeueAsync);

            Assert.Equal(1, Assert.Single(await DequeueAsync(key: null, default)).DeliveryCount);

            Task<IReadOnlyList<LeasedMessage>> DequeueAsync(KeyedRequest? key, CancellationToken cancellationToken) =>
                queues.DequeueAsync("q", max: 1, wait: TimeSpan.Zero, lease: TimeSpan.FromMinutes(1), key, cancellationToken);
        });

    [Fact]
    public Task Assignment_request_cancelled_before_its_write_does_not_release_partitions() =>
        Scenario.RunAsync(async cluster =>
        {
            GroupRecipe groups = cluster.Start().Groups;
            MemberLease owner = await TestGroups.JoinedAsync(groups, "owner");
            await AssignAsync(owner);
            await AssignAsync(await TestGroups.JoinedAsync(groups, "newcomer"));
            OwnedPartition revoked = Assert.Single((await AssignAsync(owner)).Revoked);
            var release = new AssignmentOptions
            {
                Partitions = 2,
                Released = [revoked],
                Key = TestKeys.Request("cancelled"),
            };

            await SendAndCancelAsync(cluster, token => groups.AssignAsync("g", owner.LeaseId, release, token));

            Assert.Equal([revoked], (await AssignAsync(owner)).Revoked);

            async Task<AssignmentResult.Assigned> AssignAsync(MemberLease member) =>
                Assert.IsType<AssignmentResult.Assigned>(
                    await groups.AssignAsync("g", member.LeaseId, new AssignmentOptions { Partitions = 2 }, default)
                );
        });

    /// <summary>The first call's write waits for ZooKeeper, so the second call is still queued at the resource when it is cancelled.</summary>
    [Theory]
    [InlineData("increment")]
    [InlineData("enqueue")]
    [InlineData("acquire")]
    public Task Request_cancelled_while_it_is_queued_is_never_sent(string call) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(network: network);
            await CallAsync(default);
            network.Stall(TimeSpan.FromSeconds(1));
            Task ahead = CallAsync(default);
            await cluster.PassAsync(TimeSpan.FromSeconds(0.1));

            using var disconnect = new CancellationTokenSource(TimeSpan.FromSeconds(0.1), cluster.Clock);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => CallAsync(disconnect.Token));
            await ahead;
            await cluster.PassAsync(TimeSpan.FromSeconds(1));

            long applied = call switch
            {
                "increment" => (await instance.Counters.GetAsync("x", default))!.Value,
                "enqueue" => (await instance.Queues.GetAsync("x", default))!.Ready,
                _ => (await cluster.Observer.ReadHoldersAndWaitersAsync("x")).Count,
            };
            Assert.Equal(2, applied);

            Task CallAsync(CancellationToken token) =>
                call switch
                {
                    "increment" => instance.Counters.IncrementAsync("x", new IncrementOptions(), token),
                    "enqueue" => instance.Queues.EnqueueAsync("x", [new("1"u8.ToArray())], key: null, token),
                    _ => instance.Locks.AcquireAsync("x", new AcquireOptions { Owner = "me", Mode = LockMode.Shared }, token),
                };
        });

    [Fact]
    public Task Increment_cancelled_while_its_counter_is_read_is_never_sent() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CounterRecipe counters = cluster.Start(network: network).Counters;
            await counters.IncrementAsync("other", new IncrementOptions(), default);
            network.Stall(TimeSpan.FromSeconds(1));

            using var disconnect = new CancellationTokenSource(TimeSpan.FromSeconds(0.1), cluster.Clock);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => counters.IncrementAsync("x", new(), disconnect.Token));
            await cluster.PassAsync(TimeSpan.FromSeconds(2));

            Assert.Null(await counters.GetAsync("x", default));
        });

    /// <summary>After the stall, some request of every batch is always about to be cancelled, or to reach its deadline.</summary>
    [Theory]
    [InlineData("increment", 1)]
    [InlineData("increment", 60)]
    [InlineData("enqueue", 1)]
    [InlineData("enqueue", 60)]
    [InlineData("dequeue", 1)]
    [InlineData("acquire", 1)]
    public Task Steady_requests_succeed_again_after_a_stall_has_made_them_time_out(string call, int timeoutSeconds) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            network.Latency = TimeSpan.FromMilliseconds(15);
            CoordinationInstance instance = cluster.Start(network: network);
            for (int i = 0; i < 5; i++)
            {
                await instance.Queues.EnqueueAsync("x", [.. Enumerable.Repeat(new NewMessage("1"u8.ToArray()), 100)], key: null, default);
            }

            network.Stall(TimeSpan.FromSeconds(3));
            List<Task<Exception?>> calls = [];
            for (int i = 0; i < 450; i++)
            {
                calls.Add(Record.ExceptionAsync(CallAsync).AsTask());
                await cluster.PassAsync(TimeSpan.FromMilliseconds(20));
            }

            Exception?[] failures = await Task.WhenAll(calls);
            Assert.Equal(0, failures.Skip(250).Count(failure => failure is not null));

            async Task CallAsync()
            {
                using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(timeoutSeconds), cluster.Clock);
                var shared = new AcquireOptions
                {
                    Owner = "me",
                    Mode = LockMode.Shared,
                    Ttl = TimeSpan.FromSeconds(2),
                };
                Task request = call switch
                {
                    "increment" => instance.Counters.IncrementAsync("x", new IncrementOptions(), timeout.Token),
                    "enqueue" => instance.Queues.EnqueueAsync("x", [new("1"u8.ToArray())], key: null, timeout.Token),
                    "dequeue" => instance.Queues.DequeueAsync("x", 1, TimeSpan.Zero, TimeSpan.FromHours(1), null, timeout.Token),
                    _ => instance.Locks.AcquireAsync("x", shared, timeout.Token),
                };
                await request;
            }
        });

    /// <summary>Two requests fill the instance's caches, so that the third could be written without waiting for a read.</summary>
    private static async Task RunTwiceAndCancelOnceAsync(
        VirtualCluster cluster,
        CoordinationInstance instance,
        Func<KeyedRequest, CancellationToken, Task> send
    )
    {
        await send(TestKeys.Request("first"), default);
        await send(TestKeys.Request("second"), default);
        await TestKeys.ExpectRetryAsync(instance.Get<IdempotentRequests>(), TestKeys.Request("cancelled"));
        await SendAndCancelAsync(cluster, token => send(TestKeys.Request("cancelled"), token));
    }

    /// <summary>Cancels a request right after it has started, and lets enough time pass for any write of it to commit.</summary>
    private static async Task SendAndCancelAsync(VirtualCluster cluster, Func<CancellationToken, Task> send)
    {
        using var disconnect = new CancellationTokenSource();
        Task cancelled = send(disconnect.Token);
        await disconnect.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        await cluster.PassAsync(TimeSpan.FromSeconds(1));
    }
}
