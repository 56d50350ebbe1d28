using LockService.Api.Tests.Terraform;
using Xunit;

namespace LockService.Api.Tests.Hosting;

/// <summary>A service that believes its ZooKeeper to have 1 MiB of memory.</summary>
public sealed class QuotaTests() : ClusterTests(1, "--LockService:ZooKeeperMegabytes=1")
{
    [Fact]
    public async Task What_there_is_no_room_for_is_refused_with_what_and_how_much()
    {
        string message = $$"""{"body":"{{new string('x', 20_000)}}"}""";
        Answer answer;
        do
        {
            answer = await Caller.PostAsync("/v1/queues/full/enqueue", message);
        } while (answer.Status == System.Net.HttpStatusCode.Created);

        answer.ExpectProblem(429, "quota-exceeded");
        // A quarter of the memory, of which a fifth is for leases alone.
        Assert.Equal(("stored bytes", 209_715), (answer.Text("what"), answer.Number("limit")));
        Assert.InRange(answer.Number("used"), 180_000, 209_715);
        Assert.Equal(("5", 5_000), (answer.Headers["Retry-After"], answer.Number("retryAfterMs")));
        (await Caller.PostAsync("/v1/queues/full/dequeue")).Expect(200);
        (await Caller.SendAsync(HttpMethod.Delete, "/v1/queues/full", null)).Expect(204);
    }

    [Fact]
    public async Task Terraform_gets_no_lock_if_there_is_no_room_for_its_state()
    {
        var lockMethod = new HttpMethod("LOCK");
        (await Caller.PostAsync("/terraform/mine", "{}")).Expect(200);
        (await Caller.SendAsync(lockMethod, "/terraform/mine", StateLocks.Describe("a"))).Expect(200);
        (await Caller.PostAsync("/terraform/other", $"\"{new string('x', 50_000)}\"")).Expect(200);
        while (
            (await Caller.PostAsync("/v1/queues/states/enqueue", $$"""{"body":"{{new string('x', 20_000)}}"}""")).Status
            == System.Net.HttpStatusCode.Created
        ) { }

        (await Caller.SendAsync(lockMethod, "/terraform/other", StateLocks.Describe("b"))).ExpectProblem(429, "quota-exceeded");

        Assert.False((bool)(await Caller.GetAsync("/v1/locks/terraform:other")).Json["held"]!);
        (await Caller.SendAsync(lockMethod, "/terraform/mine", StateLocks.Describe("a"))).Expect(200);
        (await Caller.SendAsync(HttpMethod.Delete, "/v1/queues/states", null)).Expect(204);
    }
}
