using System.Text.Json.Nodes;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Telemetry;

/// <summary>The endpoint that lists the most contended resources.</summary>
[Collection(SharedMeasuredService.Name)]
public sealed class HotEndpointTests(MeasuredService service)
{
    [Fact]
    public async Task Contended_lock_is_listed_for_every_measure()
    {
        string name = $"hot-{Guid.NewGuid():n}";
        string first = (await service.Caller.PostAsync($"/v1/locks/{name}/acquire")).Expect(200).Text("leaseId");
        Task<Answer> waiting = service.Caller.PostAsync($"/v1/locks/{name}/acquire", """{"waitMs":60000}""");
        await Eventually.TrueAsync("the second one waits", async () =>
            (await service.Caller.GetAsync($"/v1/locks/{name}")).Number("queueLength") == 1
        );
        (await service.Caller.PostAsync($"/v1/locks/{name}/acquire")).Expect(409);
        (await service.Caller.PostAsync($"/v1/locks/{name}/release", $$"""{"leaseId":"{{first}}"}""")).Expect(204);
        (await waiting).Expect(200);

        foreach (string measure in new[] { "waits", "holds", "churn" })
        {
            JsonObject answer = (await service.Caller.GetAsync($"/v1/hot?by={measure}&limit=100")).Expect(200).Json;

            Assert.Equal(measure, (string)answer["by"]!);
            Assert.Equal(300_000, (long)answer["windowMs"]!);
            JsonNode hot = answer["items"]!.AsArray().Single(item => (string)item!["name"]! == name)!;
            Assert.Equal("locks", (string)hot["kind"]!);
            Assert.Equal((2, 1, 1), ((long)hot["grants"]!, (long)hot["rejections"]!, (long)hot["waits"]!));
            Assert.True((long)hot["waitedMs"]! > 0 && (long)hot["heldMs"]! > 0, hot.ToJsonString());
        }
    }

    [Theory]
    [InlineData("by=size", "by")]
    [InlineData("by=waits&by=holds", "by")]
    [InlineData("limit=0", "limit")]
    [InlineData("limit=101", "limit")]
    [InlineData("limit=many&by=", "by", "limit")]
    [InlineData("prefix=a", "prefix")]
    public async Task Invalid_query_is_rejected(string query, params string[] wrong) =>
        (await service.Caller.GetAsync($"/v1/hot?{query}")).ExpectProblem(400, "invalid-request").ExpectErrors(wrong);
}
