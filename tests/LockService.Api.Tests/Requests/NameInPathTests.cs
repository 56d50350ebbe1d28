using System.Text.Json.Nodes;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Requests;

/// <summary>Names with every kind of troublesome character, on every primitive.</summary>
public class NameInPathTests(ServiceFixture fixture)
{
    /// <summary>Unique. Has characters that are special in URLs, JSON, headers and znode names, and those that ZooKeeper forbids.</summary>
    private readonly string _name =
        $"équipe/{Guid.NewGuid():n}/ключ:e\u0301/zookeeper/.a/ann+shop@example.com 5% %41?#&=,;\"'\\<\U0001F600\uE000\uFFFD ";

    private string Escaped => Uri.EscapeDataString(_name);

    [Theory]
    [InlineData("locks", "/acquire", "{}")]
    [InlineData("semaphores", "/acquire", """{"limit":2}""")]
    [InlineData("elections", "/campaign", """{"candidate":"a/b %\"?"}""")]
    [InlineData("groups", "/join", """{"member":"étage/1"}""")]
    [InlineData("counters", "/increment", "{}")]
    [InlineData("queues", "/enqueue", """{"body":1}""")]
    [InlineData("rate-limits", "/take", """{"limit":2,"windowMs":600000}""")]
    public async Task Resource_is_used_read_and_listed_under_its_name(string kind, string verb, string body)
    {
        Response used = await fixture.Caller.PostAsync($"/v1/{kind}/{Escaped}{verb}", body);
        Assert.InRange((int)used.Status, 200, 204);

        Response read = (
            await fixture.Caller.GetAsync(
                $"/v1/{kind}/{Escaped.Replace("%2F", "%2f", StringComparison.Ordinal).Replace("%2B", "+", StringComparison.Ordinal)}"
            )
        ).Expect(200);
        JsonObject item = Assert.Single(await ListAsync(kind, _name[..45]));
        Assert.Contains(_name, Texts(read.Json));
        Assert.Contains(_name, Texts(item));
        Assert.Empty(await ListAsync(kind, _name + "x"));
        if (body.Contains("member", StringComparison.Ordinal))
        {
            Assert.Contains("étage/1", read.Body, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Lease_is_renewed_read_and_released_by_its_id_however_it_is_escaped()
    {
        Response lease = (await fixture.Caller.PostAsync($"/v1/locks/{Escaped}/acquire")).Expect(200);
        string id = lease.Text("leaseId");

        Assert.Matches("^[A-Za-z0-9_~-]+$", id);
        foreach (string path in new[] { id, Uri.EscapeDataString(id) })
        {
            Assert.Equal(_name, (await fixture.Caller.GetAsync($"/v1/leases/{path}")).Expect(200).Json["name"]!.ToString());
        }

        string ids = new JsonObject { ["leaseIds"] = new JsonArray(id) }.ToJsonString();
        Assert.Single((await fixture.Caller.PostAsync("/v1/leases/renew", ids)).Expect(200).Json["renewed"]!.AsArray());
        (await fixture.Caller.PostAsync($"/v1/locks/{Escaped}/release", new JsonObject { ["leaseId"] = id }.ToJsonString())).Expect(204);
        Assert.False((bool)(await fixture.Caller.GetAsync($"/v1/locks/{Escaped}")).Expect(200).Json["held"]!);
    }

    [Fact]
    public async Task Names_that_differ_only_in_encoding_case_or_normalization_are_different_and_sorted_by_bytes()
    {
        string top = $"{Guid.NewGuid():n}";
        string[] names =
        [
            " b",
            "%20b",
            "%252Fb",
            "%2Bb",
            "%2bb",
            "+b",
            "/b",
            "B",
            "b",
            "e\u0301",
            "\u00E9",
            "\uE000",
            "\uFFFD",
            "\U0001F600",
        ];
        foreach (string name in names)
        {
            Response response = await fixture.Caller.PostAsync($"/v1/counters/{Uri.EscapeDataString(top + name)}/increment");
            Assert.Equal((top + name, 1), (response.Expect(200).Text("name"), response.Number("value")));
        }

        var listed = new List<string>();
        for (string? after = ""; after is not null; )
        {
            JsonObject page = (await fixture.Caller.GetAsync($"/v1/counters?limit=1&prefix={top}&after={Uri.EscapeDataString(after)}"))
                .Expect(200)
                .Json;
            listed.AddRange(page["items"]!.AsArray().Select(item => ((string)item!["name"]!)[top.Length..]));
            after = (string?)page["next"];
        }

        Assert.Equal(names, listed, StringComparer.Ordinal);
    }

    [Theory]
    [InlineData("a*b", "name must not contain '*', which is reserved for permissions, but has one at position 2.")]
    [InlineData("ab%09", "name must be printable, but has U+0009 at position 3.")]
    [InlineData("50%", "name must be percent-encoded UTF-8, in which '%' is written %25, but is '50%'.")]
    public async Task Error_for_a_rejected_name_says_which_character(string name, string detail) =>
        Assert.Equal(
            detail,
            (await fixture.Caller.PostAsync($"/v1/locks/{name}/acquire")).ExpectProblem(400, "invalid-request").Text("detail")
        );

    [Theory]
    [InlineData("POST", "/v1/locks/a%252Fb/acquire", "{}")]
    [InlineData("POST", "/v1/counters/a%252fb/increment", "{}")]
    [InlineData("GET", "/v1/queues/a%252Fb", null)]
    [InlineData("PUT", "/v1/config/a%252Fb", "1")]
    [InlineData("DELETE", "/v1/groups/a?member=a%252Fb", null)]
    [InlineData("POST", "/v1/transactions", """{"then":[{"increment":{"counter":"a%2Fb"}}]}""")]
    public async Task Slash_that_was_encoded_twice_is_rejected(string method, string path, string? body)
    {
        Response response = await fixture.Caller.SendAsync(new HttpMethod(method), path, body);

        Assert.Contains("encoded a '/' twice", response.ExpectProblem(400, "invalid-request").Text("detail"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("POST", "/v1/locks/a/b/acquire", "/v1/locks/a%2Fb/acquire")]
    [InlineData("GET", "/v1/locks/a/b%20c/d/events", "/v1/locks/a%2Fb%20c%2Fd/events")]
    [InlineData("PUT", "/v1/config/app/db/url", "/v1/config/app%2Fdb%2Furl")]
    public async Task Unencoded_slash_in_a_name_gets_a_404_that_shows_the_encoded_path(string method, string path, string encoded) =>
        Assert.Contains(
            $"must be written %2F: {encoded}.",
            (await fixture.Caller.SendAsync(new HttpMethod(method), path, null)).ExpectProblem(404, "not-found").Text("detail"),
            StringComparison.Ordinal
        );

    [Fact]
    public async Task Rate_limit_headers_stay_well_formed_with_any_name()
    {
        string name = Uri.EscapeDataString($"{Guid.NewGuid():n}\", \"forged\";r=0\\");

        Response taken = await fixture.Caller.PostAsync($"/v1/rate-limits/{name}/take", """{"limit":2,"windowMs":60000}""");

        Assert.StartsWith($"\"{name}\";r=1;", taken.Expect(200).Headers["RateLimit"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Bound_key_ends_with_its_lease()
    {
        string lease = (await fixture.Caller.PostAsync($"/v1/locks/{Escaped}/acquire")).Expect(200).Text("leaseId");
        (await fixture.Caller.SendAsync(HttpMethod.Put, $"/v1/config/{Escaped}?leaseId={lease}&comment=50%25", "1")).Expect(201);

        (await fixture.Caller.PostAsync($"/v1/locks/{Escaped}/release", $$"""{"leaseId":"{{lease}}"}""")).Expect(204);

        (await fixture.Caller.GetAsync($"/v1/config/{Escaped}")).ExpectProblem(404, "not-found");
    }

    /// <summary>Kestrel parses an absolute target as a URL, which must not turn a key such as "app/history" into the history of "app".</summary>
    [Theory]
    [InlineData("POST http://localhost/v1/counters/50%25/increment", "\"name\":\"50%\"")]
    [InlineData("GET http://localhost/v1/config/app%2Fhistory", "app/history")]
    [InlineData("POST http://localhost/v1/counters/a%2Fb%2541/increment", "\"name\":\"a/b%41\"")]
    [InlineData("POST http://localhost/v1/counters/a%252Fb/increment", "HTTP/1.1 400 ")]
    [InlineData("POST http://localhost/v1/counters/a/../b/increment", "HTTP/1.1 400 ")]
    [InlineData("GET http://localhost/v1/config/app\\history", "HTTP/1.1 400 ")]
    [InlineData("GET http://localhost/v1/locks/a#b", "HTTP/1.1 400 ")]
    [InlineData("GET http://localhost/v1/locks/a\t", "HTTP/1.1 400 ")]
    [InlineData("GET http://localhost/v1/locks/a%5Cb%23", "a\\\\b#")]
    [InlineData("GET /v1/locks/a\\b", "a\\\\b")]
    public async Task Absolute_request_target_never_addresses_another_resource(string request, string expected) =>
        Assert.Contains(
            expected,
            await RawRequest.SendAsync(fixture.Service.Address, $"{request} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"),
            StringComparison.Ordinal
        );

    [Fact]
    public async Task Waiter_gets_a_lock_with_a_special_name_when_it_is_released()
    {
        string first = (await fixture.Caller.PostAsync($"/v1/locks/{Escaped}/acquire")).Expect(200).Text("leaseId");
        Task<Response> second = fixture.Caller.PostAsync($"/v1/locks/{Escaped}/acquire", """{"waitMs":600000}""");
        await Eventually.TrueAsync("the request is waiting", async () =>
            (await fixture.Caller.GetAsync($"/v1/locks/{Escaped}")).Number("queueLength") == 1
        );

        (await fixture.Caller.PostAsync($"/v1/locks/{Escaped}/release", new JsonObject { ["leaseId"] = first }.ToJsonString())).Expect(204);

        Assert.Equal(_name, (await second).Expect(200).Text("name"));
    }

    [Fact]
    public async Task Transactions_accept_special_names_in_their_bodies()
    {
        JsonArray then =
        [
            new JsonObject
            {
                ["increment"] = new JsonObject { ["counter"] = _name, ["by"] = 5 },
            },
        ];
        (await fixture.Caller.PostAsync("/v1/transactions", new JsonObject { ["then"] = then }.ToJsonString())).Expect(200);
        Assert.Equal(5, (await fixture.Caller.GetAsync($"/v1/counters/{Escaped}")).Expect(200).Number("value"));
    }

    [Fact]
    public async Task Once_and_messages_accept_special_names()
    {
        string lease = (await fixture.Caller.PostAsync($"/v1/once/{Escaped}")).Expect(200).Text("leaseId");
        (
            await fixture.Caller.SendAsync(
                HttpMethod.Put,
                $"/v1/once/{Escaped}",
                new JsonObject { ["leaseId"] = lease, ["value"] = 7 }.ToJsonString()
            )
        ).Expect(204);
        Assert.Equal(7, (await fixture.Caller.PostAsync($"/v1/once/{Escaped}")).Expect(200).Number("value"));

        (await fixture.Caller.PostAsync($"/v1/queues/{Escaped}/enqueue", """{"body":"x"}""")).Expect(201);
        JsonNode message = (await fixture.Caller.PostAsync($"/v1/queues/{Escaped}/dequeue")).Expect(200).Json["messages"]![0]!;
        (
            await fixture.Caller.PostAsync(
                $"/v1/queues/{Escaped}/ack",
                new JsonObject { ["leaseIds"] = new JsonArray((string)message["leaseId"]!) }.ToJsonString()
            )
        ).Expect(200);
    }

    [Fact]
    public async Task Events_carry_special_names_unchanged()
    {
        using EventReader keys = await EventReader.OpenAsync(fixture.Service.Http, $"/v1/config?prefix={Escaped}");
        using EventReader members = await EventReader.OpenAsync(fixture.Service.Http, $"/v1/groups/{Escaped}/events");
        await keys.NextAsync();
        await members.NextAsync();

        (await fixture.Caller.SendAsync(HttpMethod.Put, $"/v1/config/{Escaped}", "7")).Expect(201);
        (await fixture.Caller.PostAsync($"/v1/groups/{Escaped}/join", """{"member":"étage/1"}""")).Expect(200);

        Assert.Equal(_name, (string)(await keys.NextAsync()).Data["key"]!);
        JsonObject joined = (await members.NextAsync()).Data;
        Assert.Equal((_name, "étage/1"), ((string)joined["name"]!, (string)joined["member"]!));
    }

    [Theory]
    [InlineData("counters")]
    [InlineData("locks")]
    public async Task Delimiter_lists_one_level_of_names(string kind)
    {
        string top = Guid.NewGuid().ToString("n");
        string[] names = ["a", "a.b", "a/1", "a/2/x", "a/2/y", "a/3", "b", "b/1", "b/\U0001F600", "ü/1", "ü/2"];
        foreach (string name in names)
        {
            (
                await fixture.Caller.PostAsync(
                    $"/v1/{kind}/{Uri.EscapeDataString($"{top}/{name}")}/{(kind == "locks" ? "acquire" : "increment")}"
                )
            ).Expect(200);
        }

        Assert.Equal(["a a.b b", "a/ b/ ü/"], await LevelAsync($"{top}/", 100));
        Assert.Equal(["a/1 a/3", "a/2/"], await LevelAsync($"{top}/a/", 100));
        Assert.Equal(["", ""], await LevelAsync($"{top}/c", 100));
        Assert.Equal(["a a.b b", "a/ b/ ü/"], await LevelAsync($"{top}/", 1));
        Assert.Equal(["a a.b b", "a/ b/ ü/"], await LevelAsync($"{top}/", 2));
        Assert.Equal(
            names.Order(StringComparer.Ordinal),
            (await ListAsync(kind, $"{top}/")).Select(item => ((string)item["name"]!)[(top.Length + 1)..])
        );
        Assert.False((await fixture.Caller.GetAsync($"/v1/{kind}?prefix={top}")).Expect(200).Json.ContainsKey("prefixes"));
        (await fixture.Caller.GetAsync($"/v1/{kind}?delimiter=.")).ExpectProblem(400, "invalid-request").ExpectErrors("delimiter");

        async Task<string[]> LevelAsync(string prefix, int limit)
        {
            List<string> items = [];
            List<string> prefixes = [];
            for (string? after = ""; after is not null; )
            {
                Response page = (
                    await fixture.Caller.GetAsync(
                        $"/v1/{kind}?delimiter=/&limit={limit}&prefix={Uri.EscapeDataString(prefix)}&after={Uri.EscapeDataString(after)}"
                    )
                ).Expect(200);
                items.AddRange(page.Json["items"]!.AsArray().Select(item => (string)item!["name"]!));
                prefixes.AddRange(page.Json["prefixes"]!.AsArray().Select(prefix => (string)prefix!));
                after = (string?)page.Json["next"];
            }

            return [string.Join(' ', items.Select(Short)), string.Join(' ', prefixes.Select(Short))];
        }

        string Short(string name) => name[(top.Length + 1)..];
    }

    private async Task<JsonObject[]> ListAsync(string kind, string prefix) =>
        [
            .. (await fixture.Caller.GetAsync($"/v1/{kind}?prefix={Uri.EscapeDataString(prefix)}")).Expect(200).Json["items"]!
                .AsArray()
                .Select(item => item!.AsObject()),
        ];

    /// <summary>Returns an object's string values, because the field that holds the name differs between resources.</summary>
    private static IEnumerable<string> Texts(JsonObject json) =>
        json.Select(member => member.Value).OfType<JsonValue>().Select(value => value.ToString());
}
