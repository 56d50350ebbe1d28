using System.Text;
using LockService.Contracts;
using LockService.Contracts.Counters;
using LockService.Contracts.Preview.Transactions;
using Xunit;

namespace LockService.Client.Tests;

public sealed class TransactionClientTests(ServiceFixture service) : IClassFixture<ServiceFixture>, IAsyncLifetime
{
    private readonly LockServiceClient _client = service.NewClient();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _client.DisposeAsync();

    [Fact]
    public void Null_conditions_are_rejected_instead_of_being_omitted() =>
        Assert.Throws<ArgumentNullException>("If", () => new TransactionRequest { If = null! });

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

    private static JsonText Json(string text) => new(Encoding.UTF8.GetBytes(text));
}
