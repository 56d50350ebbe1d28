using LockService.Store.Batching;
using Xunit;

namespace LockService.Store.Tests.Batching;

/// <summary>Tests which batcher <see cref="BatchRouter"/> chooses.</summary>
public sealed class BatchRouterTests
{
    [Theory]
    [InlineData(6, 2)]
    [InlineData(7, 0)]
    public void Idle_batcher_is_used_only_while_fewer_than_six_requests_are_outstanding(int requests, int expected)
    {
        var router = new BatchRouter();
        BatchRouter.Route[] routes = [.. Enumerable.Range(0, requests).Select(_ => router.Choose())];
        Assert.Equal([0, 1, 2, 3, 0, 0], routes.Take(6).Select(route => route.Index));

        routes[2].Dispose();

        using BatchRouter.Route next = router.Choose();
        Assert.Equal(expected, next.Index);
    }
}
