using LockService.Contracts.Counters;
using Xunit;

namespace LockService.Client.Tests;

public sealed class CountersTests(ServiceFixture service) : IClassFixture<ServiceFixture>, IAsyncLifetime
{
    private readonly LockServiceClient _client = service.NewClient();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _client.DisposeAsync();

    [Fact]
    public async Task Increment_whose_response_is_lost_applies_once()
    {
        for (int i = 0; i < 20; i++)
        {
            Task<IncrementReply> call = _client.Counters.IncrementAsync("lossy");
            service.Link.Cut();
            await call;
        }

        Assert.Equal(20, (await _client.Counters.GetAsync("lossy"))!.Value);
    }
}
