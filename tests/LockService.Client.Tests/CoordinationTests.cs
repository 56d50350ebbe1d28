using System.Text;
using LockService.Contracts;
using LockService.Contracts.Counters;
using LockService.Contracts.Preview.Transactions;
using LockService.Testing;
using Xunit;

namespace LockService.Client.Tests;

/// <summary>Once, transactions and configuration watches, against a real service.</summary>
public sealed class CoordinationTests(ServiceFixture service) : IClassFixture<ServiceFixture>, IAsyncLifetime
{
    private readonly LockServiceClient _client = service.NewClient();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _client.DisposeAsync();

    [Fact]
    public async Task Concurrent_callers_compute_a_value_once()
    {
        int computed = 0;
        async Task<JsonText> ComputeAsync(CancellationToken end)
        {
            await Task.Yield();
            return Json($"{Interlocked.Increment(ref computed)}");
        }

        JsonText[] values = await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => _client.Once.GetOrComputeAsync("prices", ComputeAsync)));
        await _client.Once.RemoveAsync("prices");
        JsonText next = await _client.Once.GetOrComputeAsync("prices", ComputeAsync);

        Assert.All(values, value => Assert.Equal("1", value.ToString()));
        Assert.Equal("2", next.ToString());
    }

    [Fact]
    public async Task Next_waiter_computes_the_value_if_the_first_fails()
    {
        var begun = new TaskCompletionSource();
        var failure = new TaskCompletionSource<JsonText>();
        Task<JsonText> first = _client.Once.GetOrComputeAsync("failing", _ =>
        {
            begun.SetResult();
            return failure.Task;
        });
        await begun.Task;
        Task<JsonText> second = _client.Once.GetOrComputeAsync("failing", _ => Task.FromResult(Json("null")));

        failure.SetException(new InvalidDataException());

        await Assert.ThrowsAsync<InvalidDataException>(() => first);
        Assert.True((await Eventually.CompletesAsync("the second one has it", second)).IsNull);
    }

    [Fact]
    public async Task Transaction_is_atomic_and_identifies_the_rejected_operation()
    {
        await _client.Counters.SetAsync("stock", 1);
        var request = new TransactionRequest
        {
            Then =
            [
                new()
                {
                    Enqueue = new EnqueueOperation { Queue = "orders", Body = Json("7") },
                },
                new()
                {
                    Increment = new IncrementOperation
                    {
                        Counter = "stock",
                        By = -1,
                        Min = 0,
                    },
                },
            ],
        };

        TransactionReply done = await _client.Transactions.RunAsync(request);
        LockServiceException refused = await Assert.ThrowsAsync<LockServiceException>(() => _client.Transactions.RunAsync(request));

        Assert.True(done.Succeeded);
        Assert.Equal((CounterErrorCodes.OutOfRange, 1), (refused.Code, refused.Problem.Index));
        Assert.Equal(1, (await _client.Queues.GetAsync("orders"))!.Ready);
        Assert.True(await _client.Queues.RemoveAsync("orders"));
        Assert.True(await _client.Counters.RemoveAsync("stock"));
    }

    [Fact]
    public async Task Watcher_sees_writes_a_rollback_and_the_deletion()
    {
        await using IAsyncEnumerator<ConfigBody?> seen = _client.Configuration.WatchAsync("colour").GetAsyncEnumerator();
        Assert.Null(await NextAsync());

        await _client.Configuration.TryPutAsync("colour", "\"red\""u8.ToArray());
        Assert.Equal("\"red\"", await NextAsync());
        await _client.Configuration.TryPutAsync("colour", "\"green\""u8.ToArray());
        Assert.Equal("\"green\"", await NextAsync());
        await _client.Configuration.RollBackAsync("colour", 1);
        Assert.Equal("\"red\"", await NextAsync());

        Assert.Equal([3L, 2L, 1L], (await _client.Configuration.GetHistoryAsync("colour")).Select(version => version.Version));
        await _client.Configuration.RemoveAsync("colour");
        Assert.Null(await NextAsync());

        async Task<string?> NextAsync()
        {
            Assert.True(await Eventually.CompletesAsync("there is another value", seen.MoveNextAsync().AsTask()));
            return seen.Current is { } body ? Encoding.UTF8.GetString(body.Bytes) : null;
        }
    }

    private static JsonText Json(string text) => new(Encoding.UTF8.GetBytes(text));
}
