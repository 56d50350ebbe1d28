using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Access;

/// <summary>A proxy on the same machine must not expose a service that relies on loopback (<c>AnonymousProxyGuard</c>).</summary>
public sealed class ProxiedRequestTests(ServiceFixture fixture)
{
    private static readonly (string, string) s_proxied = ("X-Forwarded-For", "192.0.2.1");

    private readonly string _counter = $"/v1/counters/proxied-{Guid.NewGuid():n}";

    [Theory]
    [InlineData("X-Forwarded-For", "192.0.2.1")]
    [InlineData("x-forwarded-for", "127.0.0.1")]
    [InlineData("Forwarded", "for=192.0.2.1")]
    [InlineData("X-Real-IP", "192.0.2.1")]
    [InlineData("X-Forwarded-Proto", "https")]
    [InlineData("X-Forwarded-Host", "locks.example")]
    [InlineData("Via", "1.1 gateway")]
    public async Task Proxied_request_is_rejected_with_both_cures_and_changes_nothing(string header, string value)
    {
        Response response = await fixture.Caller.PostAsync($"{_counter}/increment", null, ("Host", "localhost"), (header, value));

        Assert.Matches("LockService:KeyFile.*LockService:Anonymous=true", response.ExpectProblem(403, "forbidden-host").Text("detail"));
        (await fixture.Caller.GetAsync(_counter)).ExpectProblem(404, "not-found");
    }

    [Theory]
    [InlineData("/livez", 200)]
    [InlineData("/readyz", 200)]
    [InlineData("/healthz", 200)]
    [InlineData("/v1/status", 403)]
    [InlineData("/metrics", 403)]
    [InlineData("/console", 403)]
    [InlineData("/swagger/index.html", 403)]
    public async Task Only_the_probes_are_served_through_a_proxy(string path, int status) =>
        (await fixture.Caller.GetAsync(path, s_proxied)).Expect(status);

    [Fact]
    public async Task Trusting_the_proxy_does_not_admit_its_clients_and_the_rejection_is_audited()
    {
        await using InProcessService service = await InProcessService.StartAsync("TrustedProxies=127.0.0.1");

        (await service.Caller.GetAsync("/v1/locks", s_proxied)).ExpectProblem(403, "forbidden-host");
        (await service.Caller.GetAsync("/v1/locks")).Expect(200);
        await Eventually.TrueAsync("the rejection is audited", () =>
            service.AuditTail().Any(line => line.Contains("forbidden-host", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task Anonymous_service_is_served_through_a_proxy()
    {
        await using InProcessService service = await InProcessService.StartAsync("Anonymous=true");

        (await service.Caller.GetAsync("/v1/locks", s_proxied, ("Via", "1.1 gateway"))).Expect(200);
    }
}
