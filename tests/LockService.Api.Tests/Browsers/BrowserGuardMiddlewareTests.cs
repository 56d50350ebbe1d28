using System.Net;
using Xunit;

namespace LockService.Api.Tests.Browsers;

/// <summary>A web page on another site cannot use the service through a visitor's browser.</summary>
public sealed class BrowserGuardMiddlewareTests(ServiceFixture fixture)
{
    private readonly string _counter = $"/v1/counters/browser-{Guid.NewGuid():n}";

    private string Own => fixture.Service.Address.GetLeftPart(UriPartial.Authority);

    [Theory]
    [InlineData("evil.example")]
    [InlineData("evil.example:8080")]
    [InlineData("127.0.0.1.evil.example")]
    [InlineData("localhost.evil.example.")]
    [InlineData("evil.local")]
    [InlineData("wpad")]
    [InlineData("x.internal")]
    [InlineData("x.test:8080")]
    [InlineData("x.svc")]
    [InlineData("notlocalhost")]
    [InlineData("10.1.2.3:80")]
    [InlineData("[fe80::1]")]
    public async Task Request_with_an_unlisted_host_name_is_rejected_and_changes_nothing(string host)
    {
        Response refused = await IncrementAsync(("Host", host));

        refused.ExpectProblem(403, "forbidden-host");
        (await fixture.Caller.GetAsync("/v1/counters", ("Host", host))).ExpectProblem(403, "forbidden-host");
        (await fixture.Caller.GetAsync(_counter)).ExpectProblem(404, "not-found");
    }

    [Theory]
    [InlineData("localhost")]
    [InlineData("LOCALHOST:8080")]
    [InlineData("locks.localhost:8080")]
    [InlineData("127.0.0.1")]
    [InlineData("127.8.9.10:8080")]
    [InlineData("[::1]:8080")]
    public async Task Loopback_host_names_are_accepted(string host) => (await IncrementAsync(("Host", host))).Expect(200);

    [Theory]
    [InlineData("Origin=https://evil.example")]
    [InlineData("Origin=null")]
    [InlineData("Origin=http://127.0.0.1:1")]
    [InlineData("Sec-Fetch-Site=cross-site")]
    [InlineData("Sec-Fetch-Site=same-site")]
    [InlineData("Origin=https://evil.example", "Sec-Fetch-Site=cross-site")]
    public async Task Cross_origin_request_is_rejected_before_it_reads_or_changes_anything(params string[] headers)
    {
        (string, string)[] sent = [.. headers.Select(header => header.Split('=')).Select(pair => (pair[0], pair[1]))];

        Response refused = await IncrementAsync(sent);

        refused.ExpectProblem(403, "forbidden-origin");
        (await fixture.Caller.GetAsync("/v1/locks", sent)).ExpectProblem(403, "forbidden-origin");
        (await fixture.Caller.GetAsync(_counter)).ExpectProblem(404, "not-found");
    }

    [Fact]
    public async Task Same_origin_requests_and_direct_navigation_are_accepted()
    {
        (await IncrementAsync(("Origin", Own))).Expect(200);
        (await IncrementAsync(("Origin", "https://behind.a.proxy"), ("Sec-Fetch-Site", "same-origin"))).Expect(200);
        (await fixture.Caller.GetAsync(_counter, ("Sec-Fetch-Site", "none"))).Expect(200);
    }

    [Theory]
    [InlineData("/v1/locks", 200)]
    [InlineData("/v1/locks/-/-", 404)]
    [InlineData("/console", 200)]
    public async Task Responses_cannot_be_embedded_by_other_origins(string path, int status) =>
        Assert.Equal("same-origin", (await fixture.Caller.GetAsync(path)).Expect(status).Headers["Cross-Origin-Resource-Policy"]);

    [Fact]
    public async Task Pages_cannot_be_framed()
    {
        Response page = await fixture.Caller.GetAsync("/swagger/index.html", ("Sec-Fetch-Site", "cross-site"));

        Assert.Equal("frame-ancestors 'none'", page.Expect(200).Headers["Content-Security-Policy"]);
        Assert.Equal("DENY", page.Headers["X-Frame-Options"]);
    }

    private Task<Response> IncrementAsync(params (string, string)[] headers) =>
        fixture.Caller.PostAsync($"{_counter}/increment", null, headers);
}

/// <summary>The AllowedHosts and AllowedOrigins settings.</summary>
public sealed class AllowedCallerTests(AllowedCallerTests.Fixture fixture) : IClassFixture<AllowedCallerTests.Fixture>
{
    private const string Site = "https://tools.example.com";

    private Caller Caller => fixture.Caller;

    [Theory]
    [InlineData("locks.example.com", 200)]
    [InlineData("a.b.corp.example:8080", 200)]
    [InlineData("corp.example", 403)]
    [InlineData("locks.example.com.evil.example", 403)]
    [InlineData("lockservice", 403)]
    [InlineData("localhost", 200)]
    [InlineData("10.1.2.3:80", 200)]
    [InlineData("[fe80::1]", 200)]
    public async Task Reachable_service_accepts_IP_addresses_and_listed_host_names(string host, int status) =>
        (await Caller.GetAsync("/v1/status", ("Host", host))).Expect(status);

    [Fact]
    public async Task Listed_origin_can_send_requests_and_read_responses()
    {
        Response preflight = await Caller.SendAsync(
            HttpMethod.Options,
            "/v1/locks/a/acquire?b=c",
            null,
            ("Origin", Site),
            ("Sec-Fetch-Site", "cross-site"),
            ("Access-Control-Request-Method", "POST"),
            ("Access-Control-Request-Headers", "authorization,idempotency-key")
        );
        Response asked = await Caller.GetAsync("/v1/status", ("Origin", Site), ("Sec-Fetch-Site", "cross-site"));
        Response refused = await Caller.GetAsync("/v1/locks/-/-", ("Origin", Site));

        Assert.Equal(Site, preflight.Expect(204).Headers["Access-Control-Allow-Origin"]);
        Assert.Equal("authorization,idempotency-key", preflight.Headers["Access-Control-Allow-Headers"]);
        Assert.DoesNotContain("Access-Control-Allow-Credentials", preflight.Headers.Keys);
        Assert.Equal(Site, asked.Expect(200).Headers["Access-Control-Allow-Origin"]);
        Assert.Contains("Retry-After", asked.Headers["Access-Control-Expose-Headers"], StringComparison.Ordinal);
        Assert.Equal(Site, refused.Expect(404).Headers["Access-Control-Allow-Origin"]);
    }

    [Fact]
    public async Task Unlisted_origin_is_rejected()
    {
        (string, string) origin = ("Origin", "https://tools.example.com.evil.example");

        Response preflight = await Caller.SendAsync(
            HttpMethod.Options,
            "/v1/status",
            null,
            origin,
            ("Access-Control-Request-Method", "GET")
        );

        Assert.DoesNotContain("Access-Control-Allow-Origin", preflight.Headers.Keys);
        (await Caller.GetAsync("/v1/status", origin)).ExpectProblem(403, "forbidden-origin");
        Assert.Equal(HttpStatusCode.Forbidden, (await Caller.GetAsync("/v1/status", ("Sec-Fetch-Site", "cross-site"))).Status);
    }

    public sealed class Fixture : ServiceFixture
    {
        private protected override string[] Settings =>
            [
                "--LockService:Anonymous=true",
                "--LockService:AllowedHosts=locks.example.com,*.corp.example",
                $"--LockService:AllowedOrigins={Site}",
            ];
    }
}
