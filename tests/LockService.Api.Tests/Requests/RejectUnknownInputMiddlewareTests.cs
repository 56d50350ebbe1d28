using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Xunit;

namespace LockService.Api.Tests.Requests;

/// <summary>An operation rejects a body or a precondition that it does not support, instead of running without it.</summary>
public sealed partial class RejectUnknownInputMiddlewareTests(ServiceFixture fixture)
{
    private const string Body = """{"leaseId":"wrong"}""";

    private readonly string _name = $"ignored-{Guid.NewGuid():n}";

    [Theory]
    [InlineData("", Body, "X-Any", "1")]
    [InlineData("", "{}{}", "X-Any", "1")]
    [InlineData("", Body, "Transfer-Encoding", "chunked")]
    [InlineData("?leaseId=wrong", null, "X-Any", "1")]
    [InlineData("", null, "If-Match", "\"7\"")]
    public async Task DELETE_that_is_meant_as_a_release_leaves_the_lock_held_and_points_to_release(
        string query,
        string? body,
        string header,
        string value
    )
    {
        (await fixture.Caller.PostAsync($"/v1/locks/{_name}/acquire")).Expect(200);

        Response response = await fixture.Caller.SendAsync(HttpMethod.Delete, $"/v1/locks/{_name}{query}", body, (header, value));

        Assert.Contains(
            "POST /v1/locks/{name}/release",
            response.ExpectProblem(400, "invalid-request").Text("detail"),
            StringComparison.Ordinal
        );
        Assert.True((bool)(await fixture.Caller.GetAsync($"/v1/locks/{_name}")).Json["held"]!);
    }

    [Fact]
    public async Task Every_operation_without_a_documented_body_rejects_one()
    {
        JsonObject paths = (await fixture.Caller.GetAsync("/openapi.json")).Json["paths"]!.AsObject();
        (string Method, string Path)[] operations =
        [
            .. from path in paths
            from operation in path.Value!.AsObject()
            where operation.Value!["requestBody"] is null && path.Key.Count(c => c == '/') > 1
            select (operation.Key, Placeholder().Replace(path.Key, _name)),
        ];

        Assert.True(operations.Length > 40, $"Only {operations.Length} operations were found.");
        foreach ((string method, string path) in operations)
        {
            Response response = await fixture.Caller.SendAsync(HttpMethod.Parse(method), path, Body);

            Assert.True((int)response.Status == 400, $"{method} {path}: {response}");
            response.ExpectErrors("body");
        }
    }

    [Theory]
    [InlineData("{}")]
    [InlineData("\uFEFF{\r\n\r\n}\r\n")]
    public async Task Empty_object_counts_as_no_body(string body)
    {
        (await fixture.Caller.PostAsync($"/v1/queues/{_name}/enqueue", """{"body":1}""")).Expect(201);

        await fixture.Caller.PostAsync($"/v1/queues/{_name}/pause", body);

        Assert.True((bool)(await fixture.Caller.GetAsync($"/v1/queues/{_name}")).Json["paused"]!);
    }

    [Fact]
    public async Task Empty_chunked_body_is_accepted()
    {
        Response response = await fixture.Caller.SendAsync(HttpMethod.Delete, $"/v1/locks/{_name}", "", ("Transfer-Encoding", "chunked"));

        Assert.NotEqual(400, (int)response.Status);
    }

    [Theory]
    [InlineData("If-Match", "\"7\"")]
    [InlineData("If-None-Match", "*")]
    public async Task Write_with_an_unsupported_precondition_changes_nothing(string header, string value)
    {
        Response response = await fixture.Caller.PostAsync($"/v1/locks/{_name}/acquire", null, (header, value));

        response.ExpectProblem(400, "invalid-request").ExpectErrors(header);
        Assert.False((bool)(await fixture.Caller.GetAsync($"/v1/locks/{_name}")).Json["held"]!);
    }

    [Theory]
    [InlineData("POST", "/acquire", true)]
    [InlineData("GET", "", false)]
    public async Task Unknown_query_parameter_suggests_a_body_only_if_the_operation_takes_one(string method, string action, bool suggests)
    {
        Response response = await fixture.Caller.SendAsync(HttpMethod.Parse(method), $"/v1/locks/{_name}{action}?ttlMs=5000", null);

        Assert.Equal(suggests, response.ExpectProblem(400, "invalid-request").Text("detail").Contains("body", StringComparison.Ordinal));
    }

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex Placeholder();
}
