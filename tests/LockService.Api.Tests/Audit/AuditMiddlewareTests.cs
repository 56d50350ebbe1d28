using System.Text.Json.Nodes;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Audit;

/// <summary>The audit log records who made each change.</summary>
[Trait("Category", "BothBuilds")]
public sealed class AuditMiddlewareTests
{
    [Fact]
    public async Task Grants_administrative_changes_and_rejections_are_logged_without_secrets_and_routine_traffic_is_not()
    {
        // Without a file the audit log goes to standard output, where the default log level must not turn it off.
        await using StandaloneService service = await StandaloneService.StartAsync(["Logging__LogLevel__Default=Warning"], []);
        Caller caller = service.Caller;
        string lease = (await caller.PostAsync("/v1/locks/report/acquire", """{"metadata":{"hidden":"in-the-body"}}"""))
            .Expect(200)
            .Text("leaseId");
        (await caller.PostAsync("/v1/locks/report/renew", $$"""{"leaseId":"{{lease}}"}""")).Expect(200);
        (await caller.GetAsync($"/v1/leases/{lease}")).Expect(200);
        (await caller.PostAsync("/v1/counters/hits/increment")).Expect(200);
        (await caller.PostAsync("/v1/counters/hits/increment", """{"max":0}""")).Expect(409);
        (await caller.PostAsync("/v1/queues/jobs/dequeue")).Expect(200);
        (await caller.PostAsync("/v1/queues/jobs/enqueue", """{"body":1}""")).Expect(201);
        JsonNode message = (await caller.PostAsync("/v1/queues/jobs/dequeue")).Expect(200).Json["messages"]![0]!;
        (await caller.PostAsync("/v1/queues/jobs/ack", $$"""{"leaseIds":["{{message["leaseId"]}}"]}""")).Expect(200);
        (await caller.SendAsync(HttpMethod.Put, "/v1/counters/hits", """{"value":7}""")).Expect(200);
        (await caller.PostAsync("/v1/locks/report/verify", """{"fencingToken":1}""")).Expect(200);
        (await caller.GetAsync("/v1/locks/report", ("Sec-Fetch-Site", "cross-site"))).Expect(403);
        (await caller.SendAsync(HttpMethod.Delete, "/v1/counters/hits", null, ("X-Request-Id", "r-1"))).Expect(204);
        (await caller.SendAsync(HttpMethod.Delete, "/v1/locks/report?force=true&reason=stuck", null)).Expect(204);

        IReadOnlyList<JsonObject> lines = await LinesAsync(service.Process, 5);

        Assert.Equal(
            [
                "POST /v1/locks/{name}/acquire report 200",
                "PUT /v1/counters/{name} hits 200",
                "GET /v1/locks/{name} report 403",
                "DELETE /v1/counters/{name} hits 204",
                "DELETE /v1/locks/{name} report 204",
            ],
            lines.Select(line => $"{line["Method"]} {line["Route"]} {line["Resources"]?.AsArray().Single()} {line["Status"]}")
        );
        Assert.All(lines, line => Assert.Equal("127.0.0.1", (string)line["Address"]!));
        Assert.Equal(
            ("forbidden-origin", "r-1", "stuck"),
            ((string)lines[2]["Code"]!, (string)lines[3]["RequestId"]!, (string)lines[4]["Reason"]!)
        );
        Assert.Contains("127.0.0.1 sent PUT /v1/counters/hits, and got 200", service.Process.Log, StringComparison.Ordinal);
        string all = string.Join('\n', service.Process.AuditTail());
        LeaseSecret.AssertAbsent(lease, all);
        Assert.DoesNotContain("in-the-body", all, StringComparison.Ordinal);
    }

    [Fact]
    public async Task All_names_of_a_change_are_logged_however_many_there_are()
    {
        await using InProcessService service = await InProcessService.StartAsync("AuditAllRequests=true");
        string[] counters = [.. Enumerable.Range(0, 60).Select(i => $"{new string('c', 190)}.{i}")];
        string operations = string.Join(',', counters.Select(name => $$$"""{"increment":{"counter":"{{{name}}}"}}"""));
        (
            await service.Caller.PostAsync("/v1/transactions", $$$"""{"then":[{{{operations}}},{"enqueue":{"queue":"q","body":1}}]}""")
        ).Expect(200);

        IReadOnlyList<JsonObject> lines = await LinesAsync(service, 3);

        Assert.Equal(["counters", "counters", "queues"], lines.Select(line => (string)line["Kind"]!));
        Assert.Equal([.. counters, "q"], lines.SelectMany(line => line["Resources"]!.AsArray().GetValues<string>()));
        Assert.Single(lines.Select(line => (string)line["RequestId"]!).Distinct());
        Assert.All(service.AuditTail(), line => Assert.InRange(line.Length, 0, 16 * 1024));
    }

    [Fact]
    public async Task Reads_and_renewals_are_logged_if_enabled()
    {
        await using InProcessService service = await InProcessService.StartAsync("AuditAllRequests=true");
        string lease = (await service.Caller.PostAsync("/v1/locks/report/acquire")).Expect(200).Text("leaseId");
        (await service.Caller.GetAsync($"/v1/leases/{lease}")).Expect(200);
        (await service.Caller.GetAsync("/readyz")).Expect(200);
        (await service.Caller.GetAsync("/v1/locks/report")).Expect(200);
        (await service.Caller.PostAsync("/v1/locks/report/renew", $$"""{"leaseId":"{{lease}}"}""")).Expect(200);

        IReadOnlyList<JsonObject> lines = await LinesAsync(service, 4);

        Assert.Equal(
            ["/v1/locks/{name}/acquire", "/v1/leases/{leaseId}", "/v1/locks/{name}", "/v1/locks/{name}/renew"],
            lines.Select(line => (string)line["Route"]!)
        );
        LeaseSecret.AssertAbsent(lease, string.Join('\n', service.AuditTail()));
    }

    [Fact]
    public async Task Waiter_that_disconnects_is_not_logged()
    {
        await using InProcessService service = await InProcessService.StartAsync();
        using var http = new HttpClient { BaseAddress = service.Address };
        Task WaitersAsync(int count) =>
            Eventually.TrueAsync($"{count} clients wait", async () =>
                (await service.Caller.GetAsync("/v1/locks/a")).Number("queueLength") == count
            );
        (await service.Caller.PostAsync("/v1/locks/a/acquire", """{"ttlMs":600000}""")).Expect(200);
        Task<Response> waiting = new Caller(http).PostAsync("/v1/locks/a/acquire", """{"waitMs":600000}""");
        await WaitersAsync(1);

        http.CancelPendingRequests();
        await Assert.ThrowsAsync<TaskCanceledException>(() => waiting);
        await WaitersAsync(0);
        (await service.Caller.SendAsync(HttpMethod.Delete, "/v1/locks/a?force=true", null)).Expect(204);

        Assert.Equal([200, 204], (await LinesAsync(service, 2)).Select(line => (int)line["Status"]!).Order());
    }

    private static async Task<IReadOnlyList<JsonObject>> LinesAsync(TestService service, int count)
    {
        await Eventually.TrueAsync("all requests are in the audit log", () => service.AuditedRequests().Count >= count);
        return service.AuditedRequests();
    }
}
