using System.Text;
using LockService.Contracts;
using LockService.Testing;
using Xunit;

namespace LockService.Client.Tests;

public sealed class OnceClientTests(ServiceFixture service) : IClassFixture<ServiceFixture>, IAsyncLifetime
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

    private static JsonText Json(string text) => new(Encoding.UTF8.GetBytes(text));
}
