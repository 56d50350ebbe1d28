using System.Text.Json.Nodes;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Audit;

/// <summary>The audit log and the host check with authentication on.</summary>
public sealed class AuditedPrincipalTests(KeyedService service) : IClassFixture<KeyedService>
{
    [Fact]
    public async Task Audit_log_has_principals_and_resource_names_but_no_secrets()
    {
        TestKey[] keys = await service.AddAsync(("audited", ["use locks/a*"]));
        Caller caller = keys[0].CallerOf(service);
        string lease = (await caller.PostAsync("/v1/locks/a1/acquire")).Expect(200).Text("leaseId");
        (await caller.PostAsync("/v1/leases/release", $$"""{"leaseIds":["{{lease}}"]}""")).Expect(200);
        (await caller.PostAsync("/v1/leases/renew", $$"""{"leaseIds":["{{lease}}"]}""")).Expect(200);
        (await caller.PostAsync("/v1/locks/b1/acquire")).Expect(403);

        await Eventually.TrueAsync("the grant, the late renewal and the rejection are logged", () => Lines().Count == 3);

        Assert.Equal(
            ["a1 200", "a1 200", "b1 403"],
            Lines().Select(line => $"{string.Join(' ', line["Resources"]!.AsArray().GetValues<string>())} {line["Status"]}")
        );
        Assert.All(Lines(), line => Assert.StartsWith((string)line["KeyId"]!, keys[0].Text, StringComparison.Ordinal));
        string all = string.Join('\n', service.Instance.AuditTail());
        LeaseSecret.AssertAbsent(lease, all);
        Assert.DoesNotContain(keys[0].Text[^43..], all, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("locks", "acquire", """{"owner":"billing-7"}""", "billing-7")]
    [InlineData("elections", "campaign", """{"candidate":"node-3"}""", "node-3")]
    [InlineData("locks", "acquire", "{}", "127.0.0.1")]
    public async Task Audit_log_has_the_owner_and_a_name_with_spaces_and_quotes(string kind, string verb, string body, string owner)
    {
        string team = $"{Guid.NewGuid():n}";
        string name = $"{team} \"night\" shift\\\U0001F600";
        Caller caller = await service.AddAsync("owner", $"admin {kind}/{team} *");

        (await caller.PostAsync($"/v1/{kind}/{Uri.EscapeDataString(name)}/{verb}", body)).Expect(200);
        (await caller.PostAsync($"/v1/{kind}/{team}/{verb}", body)).ExpectProblem(403, "forbidden");

        await Eventually.TrueAsync("the request is in the audit log", () => Find() is not null);
        Assert.Equal(owner, (string?)Find()!["Owner"]);

        JsonObject? Find() => service.Instance.AuditedRequests().SingleOrDefault(line => (string?)line["Resources"]?[0] == name);
    }

    [Fact]
    public async Task Unauthenticated_requests_are_audited_and_any_host_is_allowed()
    {
        // Logged rejections are rate limited per address, and other tests have just caused some from this address.
        await Eventually.TrueAsync("the rejection is in the audit log", async () =>
        {
            Response refused = await service.Nobody.PostAsync("/v1/locks/stranger/acquire", null, ("Host", "locks.example.com"));
            refused.ExpectProblem(401, "unauthenticated");
            return service.Instance.AuditTail().Any(line => line.Contains("\"stranger\"", StringComparison.Ordinal));
        });
    }

    private List<JsonObject> Lines() =>
        [.. service.Instance.AuditedRequests().Where(request => (string?)request["Principal"] == "audited")];
}
