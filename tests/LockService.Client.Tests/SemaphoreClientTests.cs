using Xunit;

namespace LockService.Client.Tests;

public sealed class SemaphoreClientTests(ServiceFixture service) : IClassFixture<ServiceFixture>, IAsyncLifetime
{
    private readonly LockServiceClient _client = service.NewClient();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _client.DisposeAsync();

    [Fact]
    public async Task Semaphore_grants_at_most_its_limit()
    {
        var two = new PermitOptions { Limit = 2 };
        await using PermitHandle? first = await _client.Semaphores.TryAcquireAsync("gate", two);
        await using PermitHandle? second = await _client.Semaphores.TryAcquireAsync("gate", two);

        Assert.Null(await _client.Semaphores.TryAcquireAsync("gate", two));
        Assert.Equal(0, (await _client.Semaphores.GetAsync("gate"))!.Available);
    }
}
