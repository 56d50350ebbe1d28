using LockService.Contracts.Preview.RateLimits;
using Xunit;

namespace LockService.Client.Tests;

public sealed class RateLimitClientTests(ServiceFixture service) : IClassFixture<ServiceFixture>, IAsyncLifetime
{
    private readonly LockServiceClient _client = service.NewClient();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _client.DisposeAsync();

    [Fact]
    public async Task Rate_limit_supports_take_give_back_and_reset()
    {
        var ten = new TakeRateLimitRequest
        {
            Limit = 10,
            WindowMs = 600_000,
            Cost = 10,
        };
        Assert.True((await _client.RateLimits.TakeAsync("calls", ten)).Allowed);
        TakeRateLimitReply refused = await _client.RateLimits.TakeAsync("calls", ten with { Cost = 1 });
        Assert.Equal((false, 0), (refused.Allowed, refused.Remaining));
        Assert.InRange(refused.RetryAfterMs, 1, 600_000);

        await _client.RateLimits.GiveBackAsync("calls", 3);
        Assert.Equal(3, (await _client.RateLimits.GetAsync("calls"))!.Remaining);
        Assert.Contains(await _client.RateLimits.ListAsync("calls").ToListAsync(), item => item.Name == "calls");

        await _client.RateLimits.ResetAsync("calls", "a test");
        Assert.Null(await _client.RateLimits.GetAsync("calls"));
    }
}
