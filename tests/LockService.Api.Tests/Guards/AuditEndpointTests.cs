using System.Text.Json.Nodes;
using LockService.Api.Tests.Access;
using Xunit;

namespace LockService.Api.Tests.Guards;

/// <summary>Administrators of a resource can query its audit records.</summary>
[Collection(SharedKeyedService.Name)]
public sealed class AuditEndpointTests(KeyedService service)
{
    [Theory]
    [InlineData("locks", "acquire", """{"owner":"billing-7"}""", "billing-7")]
    [InlineData("elections", "campaign", """{"candidate":"node-3"}""", "node-3")]
    [InlineData("locks", "acquire", "{}", null)]
    public async Task Item_shows_the_owner_that_the_request_named(string kind, string verb, string body, string? owner)
    {
        string name = $"owned.{Guid.NewGuid():n}";
        Caller alice = await service.AddAsync("alice", "admin *");
        (await alice.PostAsync($"/v1/{kind}/{name}/{verb}", body)).Expect(200);

        JsonObject item = Assert.Single(await ItemsAsync(alice, $"kind={kind}&name={name}"));

        Assert.Equal(owner, (string?)item["owner"]);
    }

    [Fact]
    public async Task Records_of_a_resource_are_returned_newest_first_with_principal_and_reason()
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
            Assert.Equal(("alice", "127.0.0.1", "audited.a"), ((string)item["principal"]!, (string)item["address"]!, NamesIn(item)))
        );
        Assert.Single(await ItemsAsync(alice, "kind=locks&name=audited.a&limit=1"));
        Assert.DoesNotContain(lease[..20], string.Join('\n', items.Select(item => item.ToJsonString())), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Records_are_filtered_by_principal_and_time()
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
    public async Task Query_without_the_admin_permission_is_forbidden()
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
    public async Task Record_with_many_names_shows_only_those_that_the_client_may_administer()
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

        Assert.Equal($"{group}.a", NamesIn(Assert.Single(await ItemsAsync(admin, $"kind=locks&name={group}.a"))));
        JsonObject[] all = [.. (await ItemsAsync(admin, "limit=1000")).Where(item => item["resources"] is not null)];
        Assert.Equal([$"counters {group}.b", $"locks {group}.a"], all.Select(item => $"{item["kind"]} {NamesIn(item)}"));
        Assert.Equal($"{group}.a {group}.b", NamesIn((await ItemsAsync(owner, $"kind=locks&name={group}.a")).Single()));
    }

    [Theory]
    [InlineData("kind=lock", "kind")]
    [InlineData("name=a", "kind")]
    [InlineData("kind=locks&name=.a", "name")]
    [InlineData("limit=1001", "limit")]
    [InlineData("since=yesterday", "since")]
    public async Task Invalid_query_is_rejected(string query, string wrong)
    {
        Caller operators = await service.AddAsync("operators", "admin *");

        (await operators.GetAsync($"/v1/audit?{query}")).ExpectProblem(400, "invalid-request").ExpectErrors(wrong);
    }

    [Fact]
    public async Task Name_with_spaces_and_quotes_is_one_name_in_permissions_and_in_the_audit()
    {
        string team = $"{Guid.NewGuid():n}";
        string name = $"{team} \"night\" shift\\\U0001F600";
        Caller owner = await service.AddAsync("owner", $"admin locks/{team} *");
        Caller neighbor = await service.AddAsync("neighbor", $"admin locks/{team}", "admin service/*");

        (await owner.PostAsync($"/v1/locks/{Uri.EscapeDataString(name)}/acquire")).Expect(200);

        Assert.Equal(name, NamesIn(Assert.Single(await ItemsAsync(owner, $"kind=locks&name={Uri.EscapeDataString(name)}"))));
        Assert.Empty(await ItemsAsync(neighbor, $"kind=locks&name={team}"));
        (await owner.PostAsync($"/v1/locks/{team}/acquire")).ExpectProblem(403, "forbidden");
    }

    private static string NamesIn(JsonObject item) => string.Join(' ', item["resources"]!.AsArray().GetValues<string>());

    private static async Task<JsonObject[]> ItemsAsync(Caller caller, string query) =>
        [.. (await caller.GetAsync($"/v1/audit?{query}")).Expect(200).Json["items"]!.AsArray().Select(item => item!.AsObject())];
}
