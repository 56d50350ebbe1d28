using LockService.Contracts.Counters;
using LockService.Testing;
using Xunit;

namespace LockService.Client.Tests;

public sealed class CounterClientTests(ServiceFixture service) : IClassFixture<ServiceFixture>, IAsyncLifetime
{
    private readonly LockServiceClient _client = service.NewClient();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _client.DisposeAsync();

    [Fact]
    public async Task Increment_whose_response_is_lost_applies_once()
    {
        await using var direct = new LockServiceClient(new LockServiceOptions { Url = service.DirectAddress });
        service.Link.Stall(ProxyDirections.ToClient);
        Task<IncrementReply> call = _client.Counters.IncrementAsync("lossy");
        await Eventually.TrueAsync("the increment is applied", async () => await direct.Counters.GetAsync("lossy") is not null);

        service.Link.Cut();
        service.Link.Resume();

        Assert.Equal(1, (await call).Value);
        Assert.Equal(1, (await direct.Counters.GetAsync("lossy"))!.Value);
    }
}
