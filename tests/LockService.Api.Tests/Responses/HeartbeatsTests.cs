using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using LockService.Recipes;
using LockService.Testing;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace LockService.Api.Tests.Responses;

public sealed class HeartbeatsTests
{
    private const string Origin = "https://app.example";
    private const string LongWait = """{"waitMs":120000,"ttlMs":120000}""";

    /// <summary>All cases share one test, because each must wait 3 s for its first heartbeat.</summary>
    [Fact]
    public async Task Waiting_requests_get_heartbeats_and_then_their_real_status_headers_and_body()
    {
        await using InProcessService service = await InProcessService.StartAsync($"AllowedOrigins={Origin}");
        Caller caller = service.Caller;
        string lease = (await caller.PostAsync("/v1/locks/a/acquire", LongWait)).Expect(200).Text("leaseId");
        (await caller.PostAsync("/v1/locks/b/acquire", LongWait)).Expect(200);
        const string take = """{"limit":1,"windowMs":90000,"waitMs":100000}""";
        (await caller.PostAsync("/v1/rate-limits/r/take", take)).Expect(200);
        Task<Response> plain = caller.PostAsync("/v1/locks/b/acquire", LongWait);

        StreamReader[] bodies = await Task.WhenAll(
            OpenAsync(service, "/v1/locks/a/acquire", LongWait),
            OpenAsync(service, "/v1/rate-limits/r/take", take),
            OpenAsync(service, "/v1/config/c?waitMs=120000"),
            OpenAsync(service, "/v1/config/empty?waitMs=120000"),
            OpenAsync(service, "/v1/locks/b/acquire", LongWait)
        );

        (await caller.PostAsync("/v1/locks/a/release", $$"""{"leaseId":"{{lease}}"}""")).Expect(204);
        Response grant = (await EnclosedAsync(bodies[0])).Expect(200);
        Assert.Equal(("a", '\n'), (grant.Text("name"), grant.Body[^1]));

        (await caller.PostAsync("/v1/rate-limits/r/give-back", """{"cost":1}""")).Expect(204);
        Assert.Contains("ratelimit-policy", (await EnclosedAsync(bodies[1])).Expect(200).Headers);

        await caller.SendAsync(HttpMethod.Put, "/v1/config/c", "\ntwo\nlines", ("Content-Type", "text/csv"));
        Response value = (await EnclosedAsync(bodies[2])).Expect(200);
        Assert.Equal(("text/csv", "\ntwo\nlines"), (value.Headers["content-type"], value.Body));

        await caller.SendAsync(HttpMethod.Put, "/v1/config/empty", "", ("Content-Type", "text/plain"));
        Assert.Empty((await EnclosedAsync(bodies[3])).Expect(200).Body);

        // The rest of the first heartbeat, and the start of the second.
        Assert.Equal(4, await bodies[4].ReadBlockAsync(new char[4]));
        service.Services.GetRequiredService<CoordinationInstance>().Drain();
        Response failure = (await EnclosedAsync(bodies[4])).Expect(503);
        Assert.Equal(("draining", "1"), (failure.Text("code"), failure.Headers["retry-after"]));
        (await plain).ExpectProblem(503, "draining");
    }

    [Fact]
    public async Task Unready_instance_closes_the_connection_so_that_a_TCP_balancer_can_route_the_retry()
    {
        await using InProcessService service = await InProcessService.StartOnAsync(
            $"127.0.0.1:{FreePort.Next()}",
            "--LockService:StoreDeadlineMs=100"
        );

        Response failure = (await service.Caller.PostAsync("/v1/counters/c/increment")).Expect(503);

        Assert.Equal("close", failure.Headers["Connection"]);
    }

    /// <summary>Sends a request, and returns its body after the first heartbeat.</summary>
    private static async Task<StreamReader> OpenAsync(InProcessService service, string path, string? json = null)
    {
        using var request = new HttpRequestMessage(json is null ? HttpMethod.Get : HttpMethod.Post, path)
        {
            Content = json is null ? null : new StringContent(json, Encoding.UTF8, "application/json"),
            Headers = { { "Prefer", "heartbeat" }, { "Origin", Origin } },
        };
        HttpResponseMessage response = await service.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(HttpStatusCode.Accepted, response.StatusCode);
        Assert.Equal(["heartbeat"], response.Headers.GetValues("Preference-Applied"));
        Assert.Equal([Origin], response.Headers.GetValues("Access-Control-Allow-Origin"));
        var body = new StreamReader(await response.Content.ReadAsStreamAsync());
        Assert.Equal("", await body.ReadLineAsync());
        return body;
    }

    private static async Task<Response> EnclosedAsync(StreamReader body)
    {
        using (body)
        {
            string[] parts = (await body.ReadToEndAsync()).TrimStart('\n').Split('\n', 2);
            JsonNode head = JsonNode.Parse(parts[0])!;
            return new Response((HttpStatusCode)(int)head["status"]!, parts[1], head["headers"].Deserialize<Dictionary<string, string>>()!);
        }
    }
}
