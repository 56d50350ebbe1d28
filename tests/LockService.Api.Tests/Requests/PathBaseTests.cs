using System.Net;
using System.Text.Json.Nodes;
using Xunit;

namespace LockService.Api.Tests.Requests;

/// <summary>The service under a path prefix (<c>LockService:PathBase</c>).</summary>
public sealed class PathBaseTests(PathBaseTests.PrefixedService fixture) : IClassFixture<PathBaseTests.PrefixedService>
{
    private const string Prefix = "/locks/shard-a";

    private InProcessService Service => fixture.Service;

    private Caller Caller => Service.Caller;

    [Theory]
    [InlineData(Prefix, "a%2Fb", "a/b")]
    [InlineData(Prefix, "a%2541b", "a%41b")]
    [InlineData("/LOCKS/shard%2Da", "c%2Fd", "c/d")]
    [InlineData("", "e%2Ff", "e/f")]
    public async Task Encoded_name_is_decoded_however_the_prefix_is_written(string prefix, string encoded, string name) =>
        Assert.Equal(name, (await Caller.PostAsync($"{prefix}/v1/locks/{encoded}/acquire")).Expect(200).Text("name"));

    [Theory]
    [InlineData("/livez")]
    [InlineData("/readyz")]
    [InlineData("/metrics")]
    [InlineData("/console/app.js")]
    [InlineData("/swagger/index.js")]
    public async Task Endpoints_outside_the_API_are_served_with_and_without_the_prefix(string path)
    {
        (await Caller.GetAsync(Prefix + path)).Expect(200);
        (await Caller.GetAsync(path)).Expect(200);
    }

    [Theory]
    [InlineData("/locks/shard-b/v1/counters/misrouted/increment", 404)]
    [InlineData("/locks/shard-ab/v1/counters/misrouted/increment", 404)]
    [InlineData("/locks/shard-a%5Cv1/counters/misrouted/increment", 404)]
    [InlineData("/locks/shard-b/../shard-a/v1/counters/misrouted/increment", 400)]
    public async Task Request_for_another_prefix_is_rejected(string path, int status) => (await Caller.PostAsync(path)).Expect(status);

    [Fact]
    public async Task Absolute_request_target_with_an_encoded_slash_addresses_the_whole_name()
    {
        string response = await RawRequest.SendAsync(
            Service.Address,
            $"GET http://localhost{Prefix}/v1/locks/app%2Fevents HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
        );

        Assert.Contains("\"name\":\"app/events\"", response, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Requests_from_other_origins_are_rejected() =>
        Assert.Equal(
            "forbidden-origin",
            (await Caller.GetAsync($"{Prefix}/v1/locks", ("Origin", "https://evil.example"))).Expect(403).Text("code")
        );

    [Theory]
    [InlineData("/v1/locks/a/b/acquire", $"must be written %2F: {Prefix}/v1/locks/a%2Fb/acquire.")]
    [InlineData("/v1/lokcs/a/acquire", $"The closest route is {Prefix}/v1/locks/{{name}}/acquire.")]
    [InlineData("/nothing/like/any/known/route/at/all", $"See {Prefix}/openapi.yaml")]
    public async Task Problem_links_and_hints_include_the_prefix(string path, string hint)
    {
        Response problem = (await Caller.PostAsync(Prefix + path)).Expect(404);

        Assert.StartsWith($"There is no route '{Prefix}{path}'.", problem.Text("detail"), StringComparison.Ordinal);
        Assert.Contains(hint, problem.Text("detail"), StringComparison.Ordinal);
        Assert.Equal($"{Prefix}/problems/not-found", problem.Text("type"));
        (await Caller.GetAsync(problem.Text("type"))).Expect(200);
    }

    [Theory]
    [InlineData("")]
    [InlineData("/")]
    public async Task Root_path_names_the_pages_under_the_prefix(string path) =>
        Assert.Contains(
            $"Swagger UI is at {Prefix}/swagger. The web console is at {Prefix}/console.",
            (await Caller.GetAsync(Prefix + path)).Expect(404).Text("detail"),
            StringComparison.Ordinal
        );

    [Fact]
    public async Task Problem_for_a_request_that_Kestrel_rejects_includes_the_prefix() =>
        Assert.Contains(
            $"\"{Prefix}/problems/invalid-request\"",
            await RawRequest.SendAsync(Service.Address, $"GET {Prefix}/v1/locks/%00 HTTP/1.1\r\nHost: localhost\r\n\r\n"),
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("", "/console")]
    [InlineData("/", "/console")]
    [InlineData("/console/", "/console")]
    [InlineData("/swagger", "/swagger/index.html")]
    [InlineData("/swagger/", "/swagger/index.html")]
    public async Task Redirects_stay_under_the_prefix(string path, string target)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, Prefix + path) { Headers = { { "Accept", "text/html" } } };

        using HttpResponseMessage response = await Service.Http.SendAsync(request);

        Assert.Equal((HttpStatusCode.OK, Prefix + target), (response.StatusCode, response.RequestMessage!.RequestUri!.AbsolutePath));
    }

    [Fact]
    public async Task OpenAPI_server_URL_is_the_prefix()
    {
        JsonObject document = (await Caller.GetAsync($"{Prefix}/openapi.json")).Expect(200).Json;

        Assert.Equal(Prefix, (string?)Assert.Single(document["servers"]!.AsArray())!["url"]);
    }

    public sealed class PrefixedService : IAsyncLifetime
    {
        internal InProcessService Service { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Service = await InProcessService.StartAsync($"PathBase={Prefix}/");

        public async ValueTask DisposeAsync() => await Service.DisposeAsync();
    }
}
