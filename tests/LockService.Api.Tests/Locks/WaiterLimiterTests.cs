using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Locks;

/// <summary>The MaxWaiters setting, which limits the waiters of a whole instance.</summary>
public sealed class WaiterLimiterTests
{
    [Fact]
    public async Task Waiter_beyond_the_instance_limit_gets_429()
    {
        await using InProcessService service = await InProcessService.StartAsync("MaxWaiters=2");
        (await AcquireAsync()).Expect(200);
        Task<Response>[] waiting = [AcquireAsync(), AcquireAsync()];
        await WaitersAsync(2);

        Response rejected = await AcquireAsync();

        Assert.Equal("1", rejected.ExpectProblem(429, "too-many-waiters").Headers["Retry-After"]);
        service.Http.CancelPendingRequests();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(waiting));
        await WaitersAsync(0);

        Task<Response> AcquireAsync() => service.Caller.PostAsync("/v1/locks/a/acquire", """{"ttlMs":600000,"waitMs":60000}""");

        Task WaitersAsync(int count) =>
            Eventually.TrueAsync($"{count} wait", async () =>
                (await service.Caller.GetAsync("/v1/locks/a")).Number("queueLength") == count
            );
    }
}
