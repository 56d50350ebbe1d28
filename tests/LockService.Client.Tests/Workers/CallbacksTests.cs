using LockService.Contracts.Queues;
using LockService.Testing;
using Xunit;

namespace LockService.Client.Tests.Workers;

/// <summary>Functions under a lease whose result is work that has not run yet.</summary>
public sealed class CallbacksTests(ServiceFixture service) : IClassFixture<ServiceFixture>, IAsyncLifetime
{
    private readonly string _name = $"deferred-{Guid.NewGuid():n}";
    private readonly LockServiceClient _client = service.NewClient();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _client.DisposeAsync();

    [Theory]
    [InlineData("task")]
    [InlineData("nested")]
    [InlineData("value task")]
    [InlineData("value task with a result")]
    [InlineData("tasks")]
    public async Task Returned_task_is_awaited_whether_or_not_the_caller_gets_the_result(string kind)
    {
        Task<int> failed = Task.FromException<int>(new FormatException());
        object result = kind switch
        {
            "task" => failed,
            "nested" => Task.FromResult(Task.FromResult(failed)),
            "value task" => new ValueTask(failed),
            "value task with a result" => new ValueTask<int>(failed),
            _ => new[] { Task.FromResult(1), failed },
        };

        await Assert.ThrowsAsync<FormatException>(() => _client.Locks.WithLockAsync(_name, (_, _) => Task.FromResult(result)));
        await Assert.ThrowsAsync<FormatException>(() => _client.Locks.WithLockAsync(_name, (_, _) => (Task)Task.FromResult(result)));
    }

    [Fact]
    public async Task Returned_ValueTask_runs_under_the_lock_and_can_still_be_awaited()
    {
        ValueTask<bool> wasHeld = await _client.Locks.WithLockAsync(_name, async (handle, _) =>
        {
            await Task.Yield();
            return CheckAsync(handle);
        });

        Assert.True(wasHeld.IsCompleted);
        Assert.True(await wasHeld);

        // A pooled ValueTask can be consumed only once.
        [System.Runtime.CompilerServices.AsyncMethodBuilder(typeof(System.Runtime.CompilerServices.PoolingAsyncValueTaskMethodBuilder<>))]
        async ValueTask<bool> CheckAsync(LockHandle handle) => await _client.Locks.VerifyAsync(_name, handle.FencingToken) && handle.IsHeld;
    }

    [Theory]
    [InlineData("async iterator")]
    [InlineData("iterator")]
    [InlineData("query")]
    [InlineData("ordered query")]
    [InlineData("grouped query")]
    [InlineData("queryable")]
    [InlineData("awaitable")]
    public async Task Result_that_would_run_later_is_rejected_and_the_lease_is_released(string kind)
    {
        List<int> numbers = [1, 2];
        object result = kind switch
        {
            "async iterator" => IterateAsync(),
            "iterator" => Iterate(),
            "query" => numbers.Select(number => number + 1),
            "ordered query" => numbers.OrderBy(number => -number),
            "grouped query" => numbers.GroupBy(number => number),
            "queryable" => numbers.AsQueryable(),
            _ => Task.FromResult(1).ConfigureAwait(true),
        };

        await Assert.ThrowsAsync<InvalidOperationException>(() => _client.Locks.WithLockAsync(_name, (_, _) => Task.FromResult(result)));
        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            Eventually.CompletesAsync("the leader ends", _client.Elections.RunWhileLeaderAsync(_name, (_, _) => Task.FromResult(result)))
        );

        Assert.False((await _client.Locks.GetAsync(_name)).Held);

        static IEnumerable<int> Iterate()
        {
            yield return 1;
        }

        static async IAsyncEnumerable<int> IterateAsync()
        {
            await Task.Yield();
            yield return 1;
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Rejected_result_ends_the_consumer_after_one_failed_delivery(bool isUnderLock)
    {
        string id = (await _client.Queues.EnqueueAsync(_name, 1)).MessageId;
        int runs = 0;

        Task consuming = _client.Queues.ConsumeAsync(_name, (_, _) => HandleAsync(), new() { RetryDelay = TimeSpan.Zero });

        await Assert.ThrowsAsync<InvalidOperationException>(() => Eventually.CompletesAsync("the consumer ends", consuming));
        QueueMessageReply message = (await _client.Queues.Messages.GetAsync(_name, id))!;
        Assert.Equal((1, "ready", 1), (runs, message.State, message.DeliveryCount));
        Assert.Contains("would run after the lease has ended", Assert.Single(message.Deliveries).Reason, StringComparison.Ordinal);

        Task HandleAsync()
        {
            runs++;
            if (isUnderLock)
            {
                return _client.Locks.WithLockAsync(_name, (_, _) => Task.FromResult(Enumerable.Range(0, 2).Select(number => number)));
            }

            return Task.FromResult(Task.CompletedTask.ConfigureAwait(true));
        }
    }

    [Fact]
    public async Task Collections_and_discarded_queries_are_accepted()
    {
        List<int> numbers = [1, 2];
        object?[] results = [numbers, "text", numbers.ToLookup(number => number), numbers.GroupBy(number => number).First(), 7, null];

        foreach (object? result in results)
        {
            Assert.Same(result, await _client.Locks.WithLockAsync(_name, (_, _) => Task.FromResult(result)));
        }

        await _client.Locks.WithLockAsync(_name, (_, _) => (Task)Task.FromResult(numbers.Select(number => number + 1)));
    }
}
