using LockService.Client.Adapters;
using LockService.Testing;
using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Client.Tests.Adapters;

/// <summary>Checks the adapters against the behaviour that the DistributedLock library documents for every lock.</summary>
public sealed class DistributedLockTests : IClassFixture<ServiceFixture>, IAsyncLifetime
{
    private readonly ServiceProvider _services;
    private readonly IDistributedLockProvider _locks;

    public DistributedLockTests(ServiceFixture service)
    {
        _services = new ServiceCollection().AddLockService(options => options.Url = service.Address).BuildServiceProvider();
        _locks = _services.GetRequiredService<IDistributedLockProvider>();
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _services.DisposeAsync();

    [Fact]
    public async Task Lock_is_exclusive_not_reentrant_and_free_after_disposal()
    {
        IDistributedLock one = _locks.CreateLock("medallion");

        await using (IDistributedSynchronizationHandle? held = await one.TryAcquireAsync())
        {
            Assert.NotNull(held);
            Assert.Null(await one.TryAcquireAsync());
            await using IDistributedSynchronizationHandle? other = await _locks.CreateLock("medallion2").TryAcquireAsync();
            Assert.NotNull(other);
        }

        await using IDistributedSynchronizationHandle? again = await one.TryAcquireAsync();
        Assert.NotNull(again);
    }

    [Fact]
    public void Synchronous_methods_acquire_and_release()
    {
        IDistributedLock one = _locks.CreateLock("blocking");

        using (one.Acquire())
        {
            Assert.Null(one.TryAcquire());
        }

        using IDistributedSynchronizationHandle? again = one.TryAcquire();
        Assert.NotNull(again);
    }

    [Theory]
    [InlineData("acquire")]
    [InlineData("release")]
    public async Task Each_blocked_pool_thread_raises_the_minimum_of_the_pool_until_it_continues(string blockedCall)
    {
        const int Callers = 200;
        var respond = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var slow = new FakeService();
        slow.Next = async (request, cancellationToken) =>
        {
            string call = request.RequestUri!.Segments[^1];
            await (call == blockedCall ? respond.Task : Task.CompletedTask);
            return call == "revoked"
                ? await FakeService.HangAsync(cancellationToken)
                : new HttpResponseMessage { Content = new StringContent("""{"leaseId":"id","ttlMs":3600000,"lost":[]}""") };
        };
        await using LockServiceClient client = slow.NewClient();
        IDistributedLock one = new DistributedLockProvider(client, TimeSpan.FromHours(1)).CreateLock("a");

        Task callers = Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => Task.Run(() => one.Acquire().Dispose())));
        try
        {
            await Eventually.TrueAsync("each caller has raised the minimum", () => MinThreads() > Callers);
        }
        finally
        {
            respond.SetResult();
        }

        await Eventually.CompletesAsync("the callers continue", callers);
        Assert.InRange(MinThreads(), 1, Callers - 1);

        static int MinThreads()
        {
            ThreadPool.GetMinThreads(out int workers, out _);
            return workers;
        }
    }

    [Fact]
    public async Task Acquire_times_out_with_an_exception_and_TryAcquire_with_null()
    {
        IDistributedLock one = _locks.CreateLock("timeout");
        await using IDistributedSynchronizationHandle held = await one.AcquireAsync();
        var timeout = TimeSpan.FromMilliseconds(100);

        await Assert.ThrowsAsync<TimeoutException>(async () => await one.AcquireAsync(timeout));
        Assert.Throws<TimeoutException>(() => one.Acquire(timeout));
        Assert.Null(await one.TryAcquireAsync(timeout));
    }

    [Theory]
    [InlineData(-2)]
    [InlineData(int.MaxValue)]
    public void Invalid_timeout_throws_synchronously(int seconds)
    {
        IDistributedLock one = _locks.CreateLock("wrong");

        Assert.Throws<ArgumentOutOfRangeException>(() =>
        {
            _ = one.AcquireAsync(TimeSpan.FromSeconds(seconds)).AsTask();
        });
        Assert.Throws<ArgumentOutOfRangeException>(() =>
        {
            _ = one.TryAcquireAsync(TimeSpan.FromSeconds(seconds)).AsTask();
        });
        Assert.Throws<ArgumentOutOfRangeException>(() => one.Acquire(TimeSpan.FromSeconds(seconds)));
    }

    [Fact]
    public async Task A_wait_can_be_cancelled()
    {
        IDistributedLock one = _locks.CreateLock("cancelled");
        await using IDistributedSynchronizationHandle held = await one.AcquireAsync();
        using var stop = new CancellationTokenSource();

        Task waiting = one.AcquireAsync(cancellationToken: stop.Token).AsTask();
        Assert.False(waiting.IsCompleted);
        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Eventually.CompletesAsync("the wait ends", waiting));
        Assert.ThrowsAny<OperationCanceledException>(() => one.Acquire(cancellationToken: stop.Token));
    }

    [Fact]
    public async Task Second_disposal_is_harmless_and_HandleLostToken_then_throws()
    {
        IDistributedLock one = _locks.CreateLock("twice");
        IDistributedSynchronizationHandle held = await one.AcquireAsync();
        Assert.True(held.HandleLostToken.CanBeCanceled);
        Assert.False(held.HandleLostToken.IsCancellationRequested);

        await held.DisposeAsync();
        await using IDistributedSynchronizationHandle next = await one.AcquireAsync();
        await held.DisposeAsync();

        Assert.Null(await one.TryAcquireAsync());
        Assert.Throws<ObjectDisposedException>(() => held.HandleLostToken);
    }

    [Fact]
    public async Task Force_release_cancels_HandleLostToken()
    {
        var locks = new DistributedLockProvider(_services.GetRequiredService<LockServiceClient>(), TimeSpan.FromSeconds(1));
        await using IDistributedSynchronizationHandle held = await locks.CreateLock("lost").AcquireAsync();

        await _services.GetRequiredService<LockClient>().ForceReleaseAsync("lost", force: true);

        await Eventually.TrueAsync("the token fires", () => held.HandleLostToken.IsCancellationRequested);
    }

    [Fact]
    public async Task Concurrent_tasks_hold_the_lock_one_at_a_time()
    {
        int inside = 0;
        int most = 0;

        await Task.WhenAll(
            Enumerable
                .Range(0, 50)
                .Select(async _ =>
                {
                    await using (await _locks.CreateLock("crowd").AcquireAsync())
                    {
                        most = Math.Max(most, Interlocked.Increment(ref inside));
                        await Task.Yield();
                        Interlocked.Decrement(ref inside);
                    }
                })
        );

        Assert.Equal(1, most);
    }

    [Fact]
    public async Task Any_string_is_accepted_as_a_name_and_distinct_names_do_not_collide()
    {
        string[] names =
        [
            "",
            "Upper",
            "upper",
            new string('a', 1000),
            new string('a', 999) + "A",
            new string('ä', 1000),
            @"\\//",
            "ä ö",
            "..",
            "a/b",
            "a%2Fb",
            "a%2fb",
        ];

        IDistributedSynchronizationHandle?[] held = await Task.WhenAll(
            names.Select(name => _locks.CreateLock(name).TryAcquireAsync().AsTask())
        );

        Assert.All(held, Assert.NotNull);
        Assert.Equal("Upper", _locks.CreateLock("Upper").Name);
        await Task.WhenAll(held.Select(handle => handle!.DisposeAsync().AsTask()));
    }

    [Fact]
    public async Task Handle_that_is_no_longer_referenced_keeps_its_lock()
    {
        await using var lease = new LockHandle("forgotten", fencingToken: 1);
        WeakReference handle = await Task.Run(() => new WeakReference(new ServiceHandle(lease, NullLogger.Instance)));

        await Eventually.TrueAsync("the handle is collected", () =>
        {
            GC.Collect();
            return !handle.IsAlive;
        });
        GC.WaitForPendingFinalizers();

        Assert.True(lease.IsHeld);
    }

    [Fact]
    public async Task Readers_share_and_a_writer_does_not()
    {
        IDistributedReaderWriterLock one = _services
            .GetRequiredService<IDistributedReaderWriterLockProvider>()
            .CreateReaderWriterLock("catalog");

        await using (await one.AcquireReadLockAsync())
        {
            await using IDistributedSynchronizationHandle? second = await one.TryAcquireReadLockAsync();
            Assert.NotNull(second);
            Assert.Null(await one.TryAcquireWriteLockAsync());
        }

        await using IDistributedSynchronizationHandle? writer = await one.TryAcquireWriteLockAsync();
        Assert.NotNull(writer);
        Assert.Null(await one.TryAcquireReadLockAsync());
    }

    [Fact]
    public async Task Semaphore_admits_at_most_its_count()
    {
        IDistributedSemaphore one = _services.GetRequiredService<IDistributedSemaphoreProvider>().CreateSemaphore("seats", 2);

        await using IDistributedSynchronizationHandle? first = await one.TryAcquireAsync();
        await using IDistributedSynchronizationHandle? second = await one.TryAcquireAsync();

        Assert.Equal(2, one.MaxCount);
        Assert.NotNull(second);
        Assert.Null(await one.TryAcquireAsync());
        Assert.Throws<ArgumentOutOfRangeException>(() =>
            _services.GetRequiredService<IDistributedSemaphoreProvider>().CreateSemaphore("seats", 0)
        );
    }

    [Fact]
    public async Task A_semaphore_without_a_limit_can_be_acquired()
    {
        IDistributedSemaphore one = _services
            .GetRequiredService<IDistributedSemaphoreProvider>()
            .CreateSemaphore("unlimited", int.MaxValue);

        await using IDistributedSynchronizationHandle? held = await one.TryAcquireAsync();

        Assert.NotNull(held);
        Assert.Equal(int.MaxValue, one.MaxCount);
    }

    [Fact]
    public async Task Several_locks_can_be_acquired_with_the_librarys_own_extension()
    {
        await using (await _locks.AcquireAllLocksAsync(["all:1", "all:2"]))
        {
            Assert.Null(await _locks.TryAcquireLockAsync("all:2"));
        }

        await using IDistributedSynchronizationHandle? one = await _locks.TryAcquireLockAsync("all:2");
        Assert.NotNull(one);
    }
}
