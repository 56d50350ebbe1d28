using System.Text.Json.Nodes;
using LockService.Api.Tests.Access;
using Xunit;

namespace LockService.Api.Tests.Guards;

/// <summary>Whoever may overrule others somewhere can ask who did.</summary>
[Collection(SharedKeyedService.Name)]
public sealed class AuditEndpointTests(KeyedService service)
{
    [Fact]
    public async Task What_was_done_to_a_resource_is_told_newest_first_with_who_and_why()
    {
        Caller alice = await service.AddAsync("alice", "admin locks/audited.*", "use counters/audited.*");
        string lease = (await alice.PostAsync("/v1/locks/audited.a/acquire")).Expect(200).Text("leaseId");
        (await alice.PostAsync("/v1/locks/audited.b/acquire")).Expect(200);
        (await alice.PostAsync("/v1/counters/audited.a/increment")).Expect(200);
        (await alice.PostAsync("/v1/leases/renew", $$"""{"leaseIds":["{{lease}}"]}""")).Expect(200);
        (await alice.SendAsync(HttpMethod.Delete, "/v1/locks/audited.a?reason=stuck", null)).Expect(204);

        JsonObject[] items = await ItemsAsync(alice, "kind=locks&name=audited.a");

        Assert.Equal(
            ["DELETE /v1/locks/{name} 204 stuck", "POST /v1/leases/renew 200 ", "POST /v1/locks/{name}/acquire 200 "],
            items.Select(item => $"{item["method"]} {item["route"]} {item["status"]} {item["reason"]}")
        );
        Assert.All(items, item =>
            Assert.Equal(
                ("alice", "127.0.0.1", "audited.a"),
                ((string)item["principal"]!, (string)item["address"]!, (string)item["resource"]!)
            )
        );
        Assert.Single(await ItemsAsync(alice, "kind=locks&name=audited.a&limit=1"));
        Assert.DoesNotContain(lease[..20], string.Join('\n', items.Select(item => item.ToJsonString())), StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_one_principal_did_within_a_time_is_found()
    {
        string name = $"searched.{Guid.NewGuid():n}";
        Caller alice = await service.AddAsync("alice", "admin *");
        Caller carol = await service.AddAsync("carol", "use *");
        (await alice.PostAsync($"/v1/counters/{name}/increment")).Expect(200);
        (await carol.PostAsync($"/v1/counters/{name}/increment")).Expect(200);
        string query = $"kind=counters&name={name}";

        JsonObject carols = Assert.Single(await ItemsAsync(alice, $"{query}&principal=carol"));
        DateTimeOffset at = carols["at"]!.GetValue<DateTimeOffset>();

        Assert.Equal("carol", (string)carols["principal"]!);
        Assert.Single(
            await ItemsAsync(
                alice,
                $"{query}&principal=carol&since={at:yyyy-MM-ddTHH:mm:ss.fffZ}&until={at.AddMinutes(1):yyyy-MM-ddTHH:mm:ssZ}"
            )
        );
        Assert.Empty(await ItemsAsync(alice, $"{query}&since={at.AddMinutes(1):yyyy-MM-ddTHH:mm:ssZ}"));
        Assert.Empty(await ItemsAsync(alice, $"{query}&until={at.AddMinutes(-1):yyyy-MM-ddTHH:mm:ssZ}"));
    }

    [Fact]
    public async Task Whoever_may_not_overrule_others_there_is_told_what_he_lacks()
    {
        Caller user = await service.AddAsync("user", "use *", "admin locks/mine.*");

        Assert.Empty(await ItemsAsync(user, "kind=locks&name=mine.a"));
        Assert.Equal(
            "admin locks/yours.a",
            (await user.GetAsync("/v1/audit?kind=locks&name=yours.a")).ExpectProblem(403, "forbidden").Text("missing")
        );
        Assert.Equal("admin locks/*", (await user.GetAsync("/v1/audit?kind=locks")).ExpectProblem(403, "forbidden").Text("missing"));
        Assert.Equal("admin service/*", (await user.GetAsync("/v1/audit")).ExpectProblem(403, "forbidden").Text("missing"));
    }

    [Fact]
    public async Task Of_a_request_about_many_names_everybody_is_shown_those_that_he_may_overrule()
    {
        string group = Guid.NewGuid().ToString("n");
        Caller owner = await service.AddAsync("owner", "admin *");
        (await owner.PostAsync("/v1/multilocks/acquire", $$"""{"locks":[{"name":"{{group}}.a"},{"name":"{{group}}.b"}]}""")).Expect(200);
        (
            await owner.PostAsync(
                "/v1/transactions",
                $$$"""{"then":[{"increment":{"counter":"{{{group}}}.a"}},{"increment":{"counter":"{{{group}}}.b"}}]}"""
            )
        ).Expect(200);

        Caller admin = await service.AddAsync("admin", $"admin locks/{group}.a", $"admin counters/{group}.b", "admin service/*");

        Assert.Equal($"{group}.a", (string)Assert.Single(await ItemsAsync(admin, $"kind=locks&name={group}.a"))["resource"]!);
        JsonObject[] all = [.. (await ItemsAsync(admin, "limit=1000")).Where(item => item["resource"] is not null)];
        Assert.Equal([$"counters {group}.b", $"locks {group}.a"], all.Select(item => $"{item["kind"]} {item["resource"]}"));
        Assert.Equal($"{group}.a {group}.b", (string)(await ItemsAsync(owner, $"kind=locks&name={group}.a")).Single()["resource"]!);
    }

    [Theory]
    [InlineData("kind=lock", "kind")]
    [InlineData("name=a", "kind")]
    [InlineData("kind=locks&name=.a", "name")]
    [InlineData("limit=1001", "limit")]
    [InlineData("since=yesterday", "since")]
    public async Task What_cannot_be_asked_is_refused(string query, string wrong)
    {
        Caller operators = await service.AddAsync("operators", "admin *");

        (await operators.GetAsync($"/v1/audit?{query}")).ExpectProblem(400, "invalid-request").ExpectErrors(wrong);
    }

    private static async Task<JsonObject[]> ItemsAsync(Caller caller, string query) =>
        [.. (await caller.GetAsync($"/v1/audit?{query}")).Expect(200).Json["items"]!.AsArray().Select(item => item!.AsObject())];
}
