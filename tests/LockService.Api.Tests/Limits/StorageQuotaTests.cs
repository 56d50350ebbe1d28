using Xunit;

namespace LockService.Api.Tests.Limits;

/// <summary>The storage limits over HTTP, for a ZooKeeper heap of 1 MiB.</summary>
public sealed class StorageQuotaTests() : InProcessClusterTests(1, "--LockService:ZooKeeperMegabytes=1")
{
    [Fact]
    public async Task Rejection_names_the_limit_the_usage_and_the_setting_to_raise()
    {
        string message = $$"""{"body":"{{new string('x', 20_000)}}"}""";
        Response response;
        do
        {
            response = await Caller.PostAsync("/v1/queues/full/enqueue", message);
        } while (response.Status == System.Net.HttpStatusCode.Created);

        response.ExpectProblem(429, "quota-exceeded");
        // A quarter of the heap, less a third for idempotency records, less a fifth for leases.
        Assert.Equal(("stored bytes", 139_809), (response.Text("what"), response.Number("limit")));
        Assert.Equal("LockService:ZooKeeperMegabytes", response.Text("setting"));
        Assert.Contains("raise LockService:ZooKeeperMegabytes", response.Text("detail"), StringComparison.Ordinal);
        Assert.Contains("must not exceed the heap size", response.Text("detail"), StringComparison.Ordinal);
        Assert.InRange(response.Number("used"), 115_000, 139_809);
        Assert.Equal(("5", 5_000), (response.Headers["Retry-After"], response.Number("retryAfterMs")));
        (await Caller.PostAsync("/v1/queues/full/dequeue")).Expect(200);
        (await Caller.SendAsync(HttpMethod.Delete, "/v1/queues/full", null)).Expect(204);
    }

    [Fact]
    public async Task Rejection_by_a_full_embedded_store_names_its_own_setting()
    {
        await using InProcessService service = await InProcessService.StartAsync("EmbeddedMaxMegabytes=1");
        string message = $$"""{"body":"{{new string('x', 100_000)}}"}""";
        Response response;
        do
        {
            response = await service.Caller.PostAsync("/v1/queues/full/enqueue", message);
        } while (response.Status == System.Net.HttpStatusCode.Created);

        response.ExpectProblem(429, "quota-exceeded");
        Assert.Equal("LockService:EmbeddedMaxMegabytes", response.Text("setting"));
        Assert.Contains("raise LockService:EmbeddedMaxMegabytes", response.Text("detail"), StringComparison.Ordinal);
    }
}
