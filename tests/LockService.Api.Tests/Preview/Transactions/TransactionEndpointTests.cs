using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Preview.Transactions;

/// <summary>The HTTP contract of transactions. The recipe tests cover their behavior.</summary>
public sealed class TransactionEndpointTests(ServiceFixture fixture)
{
    private readonly string _name = $"transaction-{Guid.NewGuid():n}";

    [Fact]
    public async Task Each_result_has_the_format_of_the_corresponding_endpoint()
    {
        string lease = (await fixture.Caller.PostAsync($"/v1/locks/{_name}/acquire", """{"ttlMs":60000}""")).Expect(200).Text("leaseId");

        Response done = await RunAsync(
            $$"""
            { "if": [{ "lease": "{{lease}}" }, { "counter": "{{_name}}", "equals": 1 }, { "config": "{{_name}}", "etag": null }],
              "then": [],
              "else": [
                { "setCounter": { "counter": "{{_name}}", "value": 1 } }, { "increment": { "counter": "{{_name}}", "by": 2 } },
                { "enqueue": { "queue": "{{_name}}", "body": { "a": 1 } } }, { "putConfig": { "key": "{{_name}}", "value": [1] } },
                { "read": { "config": "{{_name}}" } }, { "read": { "counter": "{{_name}}-none" } },
                { "deleteConfig": { "key": "{{_name}}" } }, { "release": { "leaseId": "{{lease}}" } } ] }
            """
        );

        Assert.False((bool)done.Expect(200).Json["succeeded"]!);
        var results = done.Json["results"]!.AsArray();
        Assert.Equal(["name", "value", "version", "modifiedAt"], results[0]!.AsObject().Select(member => member.Key));
        Assert.Equal((3, 1), ((int)results[1]!["value"]!, (int)results[1]!["previous"]!));
        Assert.Equal(["messageId", "duplicate"], results[2]!.AsObject().Select(member => member.Key));
        Assert.Equal(1, (int)results[3]!["version"]!);
        Assert.Equal("[1]", results[4]!["value"]!.ToJsonString());
        Assert.Null(results[5]);
        Assert.Null(results[6]);
        Assert.Null(results[7]);
        (await fixture.Caller.GetAsync($"/v1/leases/{lease}")).ExpectProblem(410, "lease-lost");
        (await fixture.Caller.GetAsync($"/v1/config/{_name}")).ExpectProblem(404, "not-found");
    }

    [Theory]
    [InlineData("""{ "increment": { "counter": "NAME", "max": 0 } }""", 409, "counter-out-of-range")]
    [InlineData($$"""{ "release": { "leaseId": "{{UnknownLeases.OfLock}}" } }""", 410, "lease-lost")]
    [InlineData($$"""{ "ack": { "queue": "NAME", "leaseIds": ["{{UnknownLeases.OfMessage}}"] } }""", 410, "lease-lost")]
    [InlineData("""{ "deleteConfig": { "key": "NAME" } }""", 404, "not-found")]
    public async Task Failed_operation_returns_its_error_and_index_and_nothing_is_applied(string refused, int status, string code)
    {
        Response response = await RunAsync(
            $$"""{ "then": [{ "increment": { "counter": "{{_name}}.first" } }, {{refused.Replace("NAME", _name, StringComparison.Ordinal)}}] }"""
        );

        response.ExpectProblem(status, code);
        Assert.Equal(1, response.Number("index"));
        (await fixture.Caller.GetAsync($"/v1/counters/{_name}.first")).Expect(404);
    }

    [Fact]
    public async Task Decrease_of_a_counter_above_max_succeeds_and_sets_its_missing_TTL()
    {
        Response response = await RunAsync(
            $$"""
            { "then": [{ "setCounter": { "counter": "{{_name}}", "value": 8 } },
                { "increment": { "counter": "{{_name}}", "by": -1, "min": 0, "max": 5, "ttlMs": 600000 } }] }
            """
        );

        response.Expect(200);
        Response counter = (await fixture.Caller.GetAsync($"/v1/counters/{_name}")).Expect(200);
        Assert.Equal(7, counter.Number("value"));
        Assert.True(counter.Number("expiresInMs") > 0);
    }

    [Fact]
    public async Task Retry_with_the_same_key_replays_the_response()
    {
        (await fixture.Caller.SendAsync(HttpMethod.Put, $"/v1/config/{_name}", "\"as it was\"")).Expect(201);
        string body = $$"""
            { "then": [{ "increment": { "counter": "{{_name}}" } }, { "enqueue": { "queue": "{{_name}}", "messages": [{ "body": 1 }, { "body": 2 }] } },
                { "read": { "config": "{{_name}}" } }, { "putConfig": { "key": "{{_name}}", "value": 2, "comment": "why" } }] }
            """;

        Response first = (await fixture.Caller.PostAsync("/v1/transactions", body, ("Idempotency-Key", _name))).Expect(200);
        Response second = (await fixture.Caller.PostAsync("/v1/transactions", body, ("Idempotency-Key", _name))).Expect(200);

        Assert.Equal(
            (2, "as it was"),
            (first.Json["results"]![1]!["messageIds"]!.AsArray().Count, (string)first.Json["results"]![2]!["value"]!)
        );
        Assert.Equal(first.Body, second.Body);
        Assert.Equal("true", second.Headers["Idempotency-Replayed"]);
        Assert.Equal(1, (await fixture.Caller.GetAsync($"/v1/counters/{_name}")).Expect(200).Number("value"));
    }

    [Fact]
    public async Task Locks_and_other_resources_are_read_in_one_snapshot()
    {
        (await fixture.Caller.PostAsync($"/v1/locks/{_name}/acquire", """{"owner":"me"}""")).Expect(200);

        Response seen = (
            await RunAsync($$"""{ "then": [{ "read": { "lock": "{{_name}}" } }, { "read": { "counter": "{{_name}}" } }] }""")
        ).Expect(200);

        Assert.Equal("me", (string)seen.Json["results"]![0]!["holders"]![0]!["owner"]!);
        Assert.Null(seen.Json["results"]![1]);
    }

    [Theory]
    [InlineData("""{}""", "then")]
    [InlineData("""{ "then": [{}] }""", "then[0]")]
    [InlineData("""{ "then": [{ "increment": { "counter": "a" }, "setCounter": { "counter": "a", "value": 1 } }] }""", "then[0]")]
    [InlineData("""{ "then": [{ "increment": { "counter": ".a" } }] }""", "then[0].increment.counter")]
    [InlineData("""{ "then": [{ "setCounter": { "counter": "a" } }] }""", "then[0].setCounter.value")]
    [InlineData("""{ "then": [{ "read": { "lock": "a" } }, { "increment": { "counter": "a" } }] }""", "then[0].read.lock")]
    [InlineData("""{ "if": [{ "counter": "a" }], "then": [{ "read": { "counter": "a" } }] }""", "if[0]")]
    [InlineData("""{ "if": [{ "config": "a" }], "then": [{ "read": { "counter": "a" } }] }""", "if[0].etag")]
    [InlineData("""{ "if": [{ "config": "a", "etag": 7 }], "then": [{ "read": { "counter": "a" } }] }""", "if[0].etag")]
    public async Task Invalid_request_names_the_operation(string body, string member)
    {
        Response refused = await RunAsync(body);

        refused.ExpectProblem(400, "invalid-request");
        Assert.Contains(member, refused.Json["errors"]!.AsObject().Select(error => error.Key));
    }

    [Theory]
    [InlineData("""{ "putConfig": { "key": "a", "value": "LARGE" } }""")]
    [InlineData("""{ "enqueue": { "queue": "a", "body": "LARGE" } }""")]
    public async Task Oversized_operation_is_rejected_as_on_its_own_endpoint(string operation)
    {
        string large = operation.Replace("LARGE", new string('x', 600_000), StringComparison.Ordinal);

        Response refused = await RunAsync($$"""{ "then": [{ "read": { "counter": "a" } }, {{large}}] }""");

        refused.ExpectProblem(413, "too-large");
        Assert.Equal(1, refused.Number("index"));
    }

    [Fact]
    public async Task Transaction_whose_bodies_fit_but_whose_znodes_exceed_1_MiB_is_too_large()
    {
        string groupId = string.Concat(Enumerable.Repeat("🔒", 128));
        string body = new('x', 9_200);
        IEnumerable<string> operations = Enumerable
            .Range(0, 100)
            .Select(i => $$$"""{"enqueue":{"queue":"{{{_name}}}-{{{i}}}","body":"{{{body}}}","groupId":"{{{groupId}}}","delayMs":1}}""");

        Response rejected = await RunAsync($$"""{ "then": [{{string.Join(',', operations)}}] }""");

        rejected.ExpectProblem(413, "too-large");
        (await fixture.Caller.GetAsync($"/v1/queues/{_name}-0")).ExpectProblem(404, "not-found");
    }

    [Fact]
    public async Task With_an_idempotency_key_reads_count_against_the_size_limit_of_later_writes()
    {
        string large = $"\"{new string('x', 400_000)}\"";
        (await fixture.Caller.SendAsync(HttpMethod.Put, $"/v1/config/{_name}", large)).Expect(201);

        Response refused = await fixture.Caller.PostAsync(
            "/v1/transactions",
            $$"""{ "then": [{ "read": { "config": "{{_name}}" } }, { "putConfig": { "key": "{{_name}}", "value": {{large}} } }] }""",
            ("Idempotency-Key", _name)
        );

        refused.ExpectProblem(413, "too-large");
        Assert.Equal(1, refused.Number("index"));
    }

    [Fact]
    public async Task Read_too_large_to_replay_is_rejected_with_an_idempotency_key()
    {
        (await fixture.Caller.SendAsync(HttpMethod.Put, $"/v1/config/{_name}", $"\"{new string('x', 400_000)}\"")).Expect(201);
        string body =
            $$"""{ "then": [{ "increment": { "counter": "{{_name}}" } }, { "read": { "config": "{{_name}}" } }, { "read": { "config": "{{_name}}" } }] }""";

        Response refused = await fixture.Caller.PostAsync("/v1/transactions", body, ("Idempotency-Key", _name));

        refused.ExpectProblem(413, "too-large");
        Assert.Equal(2, refused.Number("index"));
        (await RunAsync(body)).Expect(200);
    }

    [Fact]
    public async Task Transaction_of_101_operations_is_rejected()
    {
        string operation = $$"""{ "increment": { "counter": "{{_name}}" } }""";

        (await RunAsync($$"""{ "then": [{{string.Join(',', Enumerable.Repeat(operation, 101))}}] }""")).ExpectProblem(
            400,
            "invalid-request"
        );
        Response full = (await RunAsync($$"""{ "then": [{{string.Join(',', Enumerable.Repeat(operation, 100))}}] }""")).Expect(200);
        Assert.Equal(100, (int)full.Json["results"]![99]!["value"]!);
    }

    [Fact]
    public async Task Lease_can_be_released_in_both_branches()
    {
        Response lease = await fixture.Caller.PostAsync($"/v1/locks/{_name}/acquire");
        string release = $$"""{ "release": { "leaseId": "{{lease.Expect(200).Text("leaseId")}}" } }""";

        (await RunAsync($$"""{ "then": [{{release}}], "else": [{{release}}] }""")).Expect(200);

        Assert.False((bool)(await fixture.Caller.GetAsync($"/v1/locks/{_name}")).Expect(200).Json["held"]!);
    }

    private Task<Response> RunAsync(string body) => fixture.Caller.PostAsync("/v1/transactions", body);
}
