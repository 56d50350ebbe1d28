using System.Text;
using LockService.Recipes;
using LockService.Recipes.Counters;
using LockService.Recipes.Leases;
using LockService.Recipes.Preview.RateLimits;
using LockService.Recipes.Preview.Transactions;
using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using LockService.Store.Quotas;
using LockService.Testing;
using Xunit;
using static LockService.Store.Tests.Idempotency.KeyedIncrements;

namespace LockService.Store.Tests.Quotas;

/// <summary>
/// Tests the service-wide limits that <see cref="StoreQuotas"/> puts on stored bytes and names, for a ZooKeeper heap of 1 MiB.
/// </summary>
public sealed class StoreQuotasTests : IAsyncLifetime
{
    private static readonly AcquireOptions s_try = new() { Owner = "me", Ttl = TimeSpan.FromMinutes(5) };
    private static readonly NewMessage[] s_message = [new(Encoding.ASCII.GetBytes($"\"{new string('x', 10_000)}\""))];
    private TestServer _server = null!;
    private TestInstances _instances = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartInMemoryAsync();
        _instances = TestInstances.On(_server);
    }

    public async ValueTask DisposeAsync()
    {
        await _instances.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task Full_store_still_renews_releases_increments_and_delivers()
    {
        CoordinationInstance instance = Start();
        LeaseGrant lease = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("held", s_try, default));
        Task<AcquireResult> waiter = instance.Locks.AcquireAsync("held", s_try with { Wait = TimeSpan.FromMinutes(5) }, default);
        await _instances.WaitForHoldersAndWaitersAsync("held", 2);
        await instance.Counters.IncrementAsync("old", new IncrementOptions(), default);
        await instance.Queues.EnqueueAsync("old", [.. Enumerable.Range(0, 3).Select(_ => new NewMessage("1"u8.ToArray()))], null, default);

        QuotaExceededException rejection = await FillAsync(instance);

        Assert.Equal(("stored bytes", 139_809), (rejection.What, rejection.Limit));
        Assert.InRange(rejection.Used, rejection.Limit - 15_000, rejection.Limit);
        await AssertRejectedAsync(() => instance.Queues.EnqueueAsync("old", s_message, null, default));
        Assert.NotNull(await instance.Locks.RenewAsync("held", lease.LeaseId, null, default));
        Assert.Equal(2, (await instance.Counters.IncrementAsync("old", new IncrementOptions(), default)).Value);
        IReadOnlyList<LeasedMessage> messages = await instance.Queues.DequeueAsync(
            "old",
            3,
            TimeSpan.Zero,
            TimeSpan.FromMinutes(1),
            null,
            default
        );
        Assert.Equal(3, messages.Count);
        Assert.Empty((await instance.Queues.ExtendAsync("old", [messages[0].LeaseId], TimeSpan.FromMinutes(2), default)).Lost);
        Assert.Empty(await instance.Queues.NackAsync("old", [messages[0].LeaseId], TimeSpan.Zero, default, "It takes room."));
        Assert.Null((await instance.Queues.Messages.FindAsync("old", messages[0].MessageId, default))!.Deliveries[0].Reason);
        Assert.Empty(await instance.Queues.AckAsync("old", [messages[1].LeaseId], default));
        Assert.True(await instance.Locks.ReleaseAsync("held", lease.LeaseId));
        await TestInstances.GrantedAsync(waiter);
    }

    [Fact]
    public async Task Full_store_still_grants_new_locks()
    {
        CoordinationInstance instance = Start();
        await FillAsync(instance);
        // The store has no capacity for another 10 KB message, but small writes still fit. Use up the rest with counters.
        int counters = 0;
        while (await TryAsync(() => instance.Counters.IncrementAsync($"c{counters}", new IncrementOptions(), default)) is null)
        {
            counters++;
        }

        for (int i = 0; i < 10; i++)
        {
            LeaseGrant lease = await TestInstances.GrantedAsync(
                instance.Locks.AcquireAsync($"new{i}", s_try with { Key = Key($"acquire{i}") }, default)
            );
            Assert.NotNull(await instance.Locks.RenewAsync($"new{i}", lease.LeaseId, null, default));
            Assert.True(await instance.Locks.ReleaseAsync($"new{i}", lease.LeaseId));
        }

        await AssertRejectedAsync(() => instance.Counters.IncrementAsync("another", new IncrementOptions(), default));
    }

    [Fact]
    public async Task Full_store_rejects_new_data_in_a_transaction_that_also_releases_a_lock()
    {
        CoordinationInstance instance = Start();
        LeaseGrant lease = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("held", s_try, default));
        await FillAsync(instance);
        var release = new TransactionOperation.Release(lease.LeaseId);

        await AssertRejectedAsync(() =>
            instance.Transactions.RunAsync([], [release, new TransactionOperation.Enqueue("full", s_message)], [], null, default)
        );

        Assert.IsType<TransactionAnswer.Done>(await instance.Transactions.RunAsync([], [release], [], null, default));
    }

    [Fact]
    public async Task Deleting_a_queue_frees_capacity()
    {
        CoordinationInstance instance = Start();
        await FillAsync(instance);
        await AssertRejectedAsync(() => instance.Queues.EnqueueAsync("new", s_message, null, default));

        await instance.Queues.RemoveAsync("full", StateCondition.None, null, default);

        await Eventually.TrueAsync("the capacity is free", async () =>
            await TryAsync(() => instance.Queues.EnqueueAsync("new", s_message, null, default)) is null
        );
    }

    [Fact]
    public async Task Limit_holds_across_instances()
    {
        CoordinationInstance[] instances = [.. Enumerable.Range(0, 3).Select(_ => Start())];

        QuotaExceededException[] rejections = await Task.WhenAll(instances.Select(FillAsync));

        // An instance does not see the other instances' writes in flight, so the limit can be exceeded a little.
        Assert.All(rejections, rejection => Assert.InRange(rejection.Used, rejection.Limit - 15_000, rejection.Limit + 100_000));
    }

    [Fact]
    public async Task Concurrent_creations_do_not_exceed_the_limit_on_names()
    {
        CoordinationInstance instance = _instances.Start(change: options => options with { ZooKeeperMegabytes = 2 });

        await instance.Counters.IncrementAsync("c0", new IncrementOptions(), default);

        QuotaExceededException?[] results = await Task.WhenAll(
            Enumerable.Range(1, 430).Select(i => TryAsync(() => instance.Counters.IncrementAsync($"c{i}", new IncrementOptions(), default)))
        );

        Assert.Contains(results, result => result is { What: "names of counters", Limit: 411 });
        Assert.InRange(results.Count(result => result is null), 1, 410);
        Assert.Equal(2, (await instance.Counters.IncrementAsync("c0", new IncrementOptions(), default)).Value);
        await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("another-kind", s_try, default));
    }

    [Fact]
    public Task Refilled_rate_limits_are_deleted_early_when_capacity_is_short() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start(options => options with { ZooKeeperMegabytes = 1 });
            var quick = new TakeOptions
            {
                Limit = 10,
                Burst = 10,
                Window = TimeSpan.FromMilliseconds(100),
            };

            for (int client = 0; client < 500; client++)
            {
                await Eventually.TrueAsync($"client {client} is served", async () =>
                    await TryAsync(() => instance.RateLimits.TakeAsync($"client{client}", quick, null, default)) is null
                );
            }
        });

    private CoordinationInstance Start() => _instances.Start(change: options => options with { ZooKeeperMegabytes = 1 });

    /// <summary>Enqueues messages until one is rejected.</summary>
    private static async Task<QuotaExceededException> FillAsync(CoordinationInstance instance)
    {
        while (true)
        {
            if (await TryAsync(() => instance.Queues.EnqueueAsync("full", s_message, null, default)) is { } rejection)
            {
                return rejection;
            }
        }
    }

    private static Task<QuotaExceededException> AssertRejectedAsync<T>(Func<Task<T>> call) =>
        Assert.ThrowsAsync<QuotaExceededException>(call);

    private static async Task<QuotaExceededException?> TryAsync<T>(Func<Task<T>> call)
    {
        try
        {
            await call();
            return null;
        }
        catch (QuotaExceededException e)
        {
            return e;
        }
    }
}
