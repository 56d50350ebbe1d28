using System.Net;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Access;

/// <summary>The readiness probe that also checks the client's credential.</summary>
public sealed class CredentialProbeMetadataTests(CredentialProbeMetadataTests.StrictService service)
    : IClassFixture<CredentialProbeMetadataTests.StrictService>
{
    private const string Probe = "/readyz?authenticate=true";

    [Fact]
    public async Task Valid_key_needs_no_permission_and_only_an_invalid_key_is_audited_and_limited()
    {
        Caller known = await service.AddAsync("without-permissions");
        Caller stranger = TestKey.New().CallerOf(service);

        Response[] healthy = await Task.WhenAll(Enumerable.Range(0, 30).Select(_ => known.GetAsync(Probe)));
        (await stranger.GetAsync("/readyz")).Expect(200);
        (await known.GetAsync("/readyz?authenticate=yes")).ExpectProblem(400, "invalid-request");
        await ProbeUntilAsync(service.Nobody, HttpStatusCode.Unauthorized);
        await ProbeUntilAsync(stranger, HttpStatusCode.Unauthorized);
        await ProbeUntilAsync(stranger, HttpStatusCode.TooManyRequests);

        Assert.All(healthy, response => response.Expect(200));
        await Eventually.TrueAsync("a rejection is audited", () => AuditedStatuses().Any());
        Assert.Empty(AuditedStatuses().Except([401, 429]));
    }

    private static Task ProbeUntilAsync(Caller caller, HttpStatusCode status) =>
        Eventually.TrueAsync($"a probe gets {status}", async () => (await caller.GetAsync(Probe)).Status == status);

    private IEnumerable<int> AuditedStatuses() =>
        service.Instance.AuditedRequests().Where(line => (string?)line["Route"] == "/readyz").Select(line => (int)line["Status"]!);

    public sealed class StrictService : KeyedService
    {
        private protected override string[] Settings => ["--LockService:AuditAllRequests=true", "--LockService:RequestsPerSecond=5"];
    }
}
