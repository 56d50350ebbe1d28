using System.Net.Sockets;
using LockService.Api.Requests;
using LockService.Testing;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.Api.Tests.Requests;

/// <summary>The conventions that apply to every request.</summary>
public sealed class CommonHttpRulesMiddlewareTests(ServiceFixture fixture)
{
    [Theory]
    [InlineData("/v1/status")]
    [InlineData("/v1/locks/free")]
    [InlineData("/livez")]
    [InlineData("/readyz")]
    [InlineData("/nowhere")]
    public async Task Responses_are_not_cacheable(string path)
    {
        Response response = await fixture.Caller.GetAsync(path);

        Assert.Equal("no-store", response.Headers["Cache-Control"]);
    }

    [Theory]
    [InlineData("/v1/locks")]
    [InlineData("/v1/locks/free")]
    [InlineData("/v1/counters")]
    [InlineData("/v1/queues")]
    [InlineData("/v1/status")]
    [InlineData("/livez")]
    [InlineData("/readyz")]
    [InlineData("/healthz")]
    public async Task HEAD_matches_GET_without_a_body(string path)
    {
        Response got = await fixture.Caller.GetAsync(path);
        Response head = await fixture.Caller.SendAsync(HttpMethod.Head, path, null);

        Assert.Empty(head.Expect((int)got.Status).Body);
        Assert.Equal(got.Headers["Content-Type"], head.Headers["Content-Type"]);
    }

    [Theory]
    [InlineData("/livez")]
    [InlineData("/nowhere")]
    public async Task The_callers_request_id_is_echoed(string path)
    {
        Response response = await fixture.Caller.GetAsync(path, ("X-Request-Id", "caller-7.a"));

        Assert.Equal("caller-7.a", response.Headers["X-Request-Id"]);
    }

    [Theory]
    [InlineData("")]
    [InlineData("with space")]
    [InlineData("tab\tinside")]
    [InlineData("x{129}")]
    public async Task Invalid_request_id_is_replaced(string given)
    {
        string id = given == "x{129}" ? new string('x', 129) : given;

        Response response = await fixture.Caller.GetAsync("/livez", ("X-Request-Id", id));

        response.Expect(200);
        Assert.NotEqual(id, response.Headers["X-Request-Id"]);
        Assert.NotEmpty(response.Headers["X-Request-Id"]);
    }

    [Fact]
    public async Task Requests_without_an_id_get_different_ones()
    {
        Response first = await fixture.Caller.GetAsync("/livez");
        Response second = await fixture.Caller.GetAsync("/livez");

        Assert.NotEqual(first.Headers["X-Request-Id"], second.Headers["X-Request-Id"]);
    }

    [Fact]
    public async Task Problem_has_the_trace_id_of_the_request()
    {
        Response response = await fixture.Caller.GetAsync(
            "/nowhere",
            ("traceparent", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01")
        );

        Assert.Equal("4bf92f3577b34da6a3ce929d0e0e4736", response.ExpectProblem(404, "not-found").Text("traceId"));
    }

    [Fact]
    public async Task An_unknown_route_is_not_found() => (await fixture.Caller.GetAsync("/v2/locks/a")).ExpectProblem(404, "not-found");

    [Theory]
    [InlineData("/locks/a", "/v1/locks/{name}")]
    [InlineData("/v1/lock/a/aquire", "/v1/locks/{name}/acquire")]
    [InlineData("/v1/ratelimits/a/take", "/v1/rate-limits/{name}/take")]
    [InlineData("/v1/nothing/like/this", "/openapi.yaml")]
    public async Task Unknown_route_suggests_the_closest_one(string path, string told) =>
        Assert.Contains(
            told,
            (await fixture.Caller.GetAsync(path)).ExpectProblem(404, "not-found").Text("detail"),
            StringComparison.Ordinal
        );

    [Fact]
    public async Task Wrong_method_returns_405_with_the_allowed_methods()
    {
        Response response = await fixture.Caller.SendAsync(HttpMethod.Put, "/v1/locks/a/acquire", null);

        response.ExpectProblem(405, "method-not-allowed");
        Assert.Equal("POST", response.Headers["Allow"]);
    }

    [Theory]
    [InlineData(null, null)]
    [InlineData("", null)]
    [InlineData("", "application/x-www-form-urlencoded")]
    [InlineData("{}", "application/json")]
    [InlineData("{}", "Application/JSON; charset=UTF-8")]
    [InlineData("{ }", "application/vnd.any+json")]
    public async Task Body_may_be_omitted_if_no_field_is_required(string? body, string? contentType)
    {
        (string, string)[] headers = contentType is null ? [] : [("Content-Type", contentType)];

        Response response = await fixture.Caller.PostAsync($"/v1/locks/{Guid.NewGuid()}/acquire", body, headers);

        Assert.Equal(30_000, response.Expect(200).Number("ttlMs"));
    }

    [Theory]
    [InlineData("/messages/..")]
    [InlineData("/messages/..?reason=test")]
    [InlineData("/messages/.")]
    [InlineData("/")]
    public async Task DELETE_with_a_trailing_slash_is_rejected_and_deletes_nothing(string suffix)
    {
        string queue = $"/v1/queues/team%2F{Guid.NewGuid():n}";
        (await fixture.Caller.PostAsync($"{queue}/enqueue/", """{"body":1}""")).Expect(201);

        // Like curl, Uri removes dot segments.
        string shortened = new Uri(fixture.Service.Address, queue + suffix).PathAndQuery;
        Response response = await fixture.Caller.SendAsync(HttpMethod.Delete, shortened, null);

        response.ExpectProblem(400, "invalid-request").ExpectErrors("path");
        (await fixture.Caller.GetAsync($"{queue}/")).Expect(200);
        (await fixture.Caller.SendAsync(HttpMethod.Delete, $"{queue}?reason=a/", null)).Expect(204);
    }

    [Fact]
    public async Task Reset_of_an_outgoing_connection_is_a_server_error()
    {
        var reset = new IOException("The read failed.", new SocketException((int)SocketError.ConnectionReset));
        var log = new FakeLogger<ProblemMapper>();
        var middleware = new CommonHttpRulesMiddleware(
            _ => throw reset,
            new ProblemMapper(log),
            new ApplicationLifetime(NullLogger<ApplicationLifetime>.Instance),
            NullLogger<CommonHttpRulesMiddleware>.Instance
        );
        var context = new DefaultHttpContext();

        await middleware.InvokeAsync(context);

        Assert.Equal((500, LogLevel.Error), (context.Response.StatusCode, log.LatestRecord.Level));
        Assert.Same(reset, log.LatestRecord.Exception);
    }

    [Fact]
    public async Task Names_may_be_escaped_in_paths()
    {
        Response response = await fixture.Caller.PostAsync("/v1/locks/team%3Areport%401%7E/acquire");

        Assert.Equal("team:report@1~", response.Expect(200).Text("name"));
    }

    [Fact]
    public async Task The_word_zookeeper_is_a_name_like_any_other()
    {
        (await fixture.Caller.PostAsync("/v1/locks/zookeeper/acquire")).Expect(200);

        Assert.DoesNotContain(await fixture.Tree.ResourcesAsync(), path =>
            path.StartsWith("/zookeeper/zookeeper", StringComparison.Ordinal)
            || path.StartsWith("/zookeeper/locks", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Neither_secrets_nor_contents_are_logged()
    {
        Response granted = await fixture.Caller.PostAsync(
            "/v1/locks/secret-test/acquire",
            """{"owner":"owner-not-logged","metadata":{"k":"metadata-not-logged"}}"""
        );
        string lease = granted.Expect(200).Text("leaseId");
        await fixture.Caller.PostAsync("/v1/locks/secret-test/release", $$"""{"leaseId":"{{lease}}"}""");
        await fixture.Caller.PostAsync("/v1/locks/secret-test/release", $$"""{"leaseId":"{{lease}}"}""");

        string log = fixture.Service.LogTail(int.MaxValue);
        LeaseSecret.AssertAbsent(lease, log);
        Assert.DoesNotContain("owner-not-logged", log, StringComparison.Ordinal);
        Assert.DoesNotContain("metadata-not-logged", log, StringComparison.Ordinal);
    }

    [Fact]
    public void Logs_are_one_JSON_object_a_line() =>
        Assert.All(fixture.Service.LogTail(int.MaxValue).Split('\n'), line =>
            Assert.Equal('{', System.Text.Json.Nodes.JsonNode.Parse(line)!.ToJsonString()[0])
        );
}
