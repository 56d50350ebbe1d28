using System.Text.Json.Nodes;
using LockService.Api.Tests.Mcp;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Requests;

/// <summary>Names with slashes and letters of any script, on everything that has a name.</summary>
[Collection(SharedService.Name)]
public class NameTests(ServiceFixture fixture)
{
    /// <summary>Unique, with a letter beyond the first 65,536, marks that stay by themselves, and what ZooKeeper and paths have a meaning for.</summary>
    private readonly string _name = $"équipe/{Guid.NewGuid():n}/ключ:ọ́/𞤀/zookeeper/.a";

    private string Escaped => Uri.EscapeDataString(_name);

    [Theory]
    [InlineData("locks", "/acquire", "{}")]
    [InlineData("semaphores", "/acquire", """{"limit":2}""")]
    [InlineData("elections", "/campaign", """{"candidate":"a/b"}""")]
    [InlineData("groups", "/join", """{"member":"étage/1"}""")]
    [InlineData("counters", "/increment", "{}")]
    [InlineData("queues", "/enqueue", """{"body":1}""")]
    [InlineData("rate-limits", "/take", """{"limit":2,"windowMs":600000}""")]
    [InlineData("fences", "/pass", """{"fencingToken":3}""")]
    public async Task It_is_used_read_and_listed_under_its_name(string kind, string verb, string body)
    {
        Answer used = await fixture.Caller.PostAsync($"/v1/{kind}/{Escaped}{verb}", body);
        Assert.InRange((int)used.Status, 200, 204);

        Answer read = (await fixture.Caller.GetAsync($"/v1/{kind}/{Escaped.Replace("%2F", "%2f", StringComparison.Ordinal)}")).Expect(200);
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
    public async Task A_lease_is_kept_read_and_ended_by_its_id_however_that_is_written_in_a_path()
    {
        Answer lease = (await fixture.Caller.PostAsync($"/v1/locks/{Escaped}/acquire")).Expect(200);
        string id = lease.Text("leaseId");

        foreach (
            string path in new[]
            {
                Uri.EscapeDataString(id),
                string.Concat(
                        id.Select(one => char.IsAscii(one) || char.IsSurrogate(one) ? one.ToString() : Uri.EscapeDataString(one.ToString()))
                    )
                    .Replace("𞤀", "%F0%9E%A4%80", StringComparison.Ordinal),
            }
        )
        {
            Assert.Equal(_name, (await fixture.Caller.GetAsync($"/v1/leases/{path}")).Expect(200).Json["names"]![0]!.ToString());
        }

        string ids = new JsonObject { ["leaseIds"] = new JsonArray(id) }.ToJsonString();
        Assert.Single((await fixture.Caller.PostAsync("/v1/leases/renew", ids)).Expect(200).Json["renewed"]!.AsArray());
        (await fixture.Caller.PostAsync($"/v1/locks/{Escaped}/release", new JsonObject { ["leaseId"] = id }.ToJsonString())).Expect(204);
        Assert.False((bool)(await fixture.Caller.GetAsync($"/v1/locks/{Escaped}")).Expect(200).Json["held"]!);
    }

    [Fact]
    public async Task A_percent_sign_behind_the_path_changes_nothing()
    {
        (await fixture.Caller.SendAsync(HttpMethod.Put, $"/v1/config/{Escaped}?comment=50%25", "1")).Expect(201);
        (await fixture.Caller.GetAsync($"/v1/config/{Escaped.Replace("%2F", "%252F", StringComparison.Ordinal)}")).ExpectProblem(
            400,
            "invalid-request"
        );
    }

    [Fact]
    public async Task Who_waits_under_such_a_name_gets_the_lock_from_the_one_before()
    {
        string first = (await fixture.Caller.PostAsync($"/v1/locks/{Escaped}/acquire")).Expect(200).Text("leaseId");
        Task<Answer> second = fixture.Caller.PostAsync($"/v1/locks/{Escaped}/acquire", """{"waitMs":600000}""");
        await Eventually.TrueAsync("it waits", async () =>
            (await fixture.Caller.GetAsync($"/v1/locks/{Escaped}")).Number("queueLength") == 1
        );

        (await fixture.Caller.PostAsync($"/v1/locks/{Escaped}/release", new JsonObject { ["leaseId"] = first }.ToJsonString())).Expect(204);

        Assert.Equal(_name, (await second).Expect(200).Text("name"));
    }

    [Fact]
    public async Task Several_locks_and_a_transaction_name_them_in_their_bodies()
    {
        JsonArray locks = [new JsonObject { ["name"] = _name }, new JsonObject { ["name"] = $"{_name}2" }];
        Answer lease = (
            await fixture.Caller.PostAsync("/v1/multilocks/acquire", new JsonObject { ["locks"] = locks }.ToJsonString())
        ).Expect(200);
        (await fixture.Caller.PostAsync($"/v1/locks/{Escaped}2/acquire")).ExpectProblem(409, "lock-held");
        (
            await fixture.Caller.PostAsync("/v1/multilocks/release", new JsonObject { ["leaseId"] = lease.Text("leaseId") }.ToJsonString())
        ).Expect(204);
        (await fixture.Caller.PostAsync($"/v1/locks/{Escaped}2/acquire")).Expect(200);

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
    public async Task Values_computed_once_barriers_and_messages_have_them_too()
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

        Answer[] arrived = await Task.WhenAll(
            "a/1 ä"
                .Split(' ')
                .Select(one =>
                    fixture.Caller.PostAsync(
                        $"/v1/barriers/{Escaped}/arrive",
                        new JsonObject { ["participant"] = one, ["parties"] = 2 }.ToJsonString()
                    )
                )
        );
        Assert.All(arrived, answer => Assert.Contains("a/1", answer.Expect(200).Body, StringComparison.Ordinal));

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
    public async Task Events_tell_them_as_they_are()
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
    public async Task A_list_can_show_one_level_like_a_folder(string kind)
    {
        string top = Guid.NewGuid().ToString("n");
        string[] names = ["a", "a.b", "a/1", "a/2/x", "a/2/y", "a/3", "b", "b/1", "ü/1", "ü/2"];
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
                Answer page = (
                    await fixture.Caller.GetAsync(
                        $"/v1/{kind}?delimiter=/&limit={limit}&prefix={Uri.EscapeDataString(prefix)}&after={Uri.EscapeDataString(after)}"
                    )
                ).Expect(200);
                items.AddRange(page.Json["items"]!.AsArray().Select(item => (string)item!["name"]!));
                prefixes.AddRange(page.Json["prefixes"]!.AsArray().Select(one => (string)one!));
                after = (string?)page.Json["next"];
            }

            return [string.Join(' ', items.Select(Short)), string.Join(' ', prefixes.Select(Short))];
        }

        string Short(string name) => name[(top.Length + 1)..];
    }

    [Fact]
    public async Task An_agent_uses_them_as_they_are()
    {
        await using Agent agent = await Agent.ConnectAsync(fixture.Service);
        JsonObject lease = await agent.CallAsync(
            "acquire_lock",
            new JsonObject
            {
                ["name"] = _name,
                ["owner"] = "ann",
                ["purpose"] = "names",
            }.ToJsonString()
        );

        Assert.Equal(_name, (string)lease["name"]!);
        Assert.True((bool)(await fixture.Caller.GetAsync($"/v1/locks/{Escaped}")).Expect(200).Json["held"]!);
    }

    private async Task<JsonObject[]> ListAsync(string kind, string prefix) =>
        [
            .. (await fixture.Caller.GetAsync($"/v1/{kind}?prefix={Uri.EscapeDataString(prefix)}")).Expect(200).Json["items"]!
                .AsArray()
                .Select(item => item!.AsObject()),
        ];

    /// <summary>What an object says itself: some call the name otherwise.</summary>
    private static IEnumerable<string> Texts(JsonObject json) =>
        json.Select(member => member.Value).OfType<JsonValue>().Select(value => value.ToString());
}
