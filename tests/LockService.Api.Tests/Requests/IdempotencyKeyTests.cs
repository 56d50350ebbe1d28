using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using LockService.Api.Requests;
using LockService.Contracts.Counters;
using LockService.Store.Requests;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.Extensions.Primitives;
using Xunit;

namespace LockService.Api.Tests.Requests;

/// <summary>The idempotency headers in the HTTP contract. Their semantics are tested with the recipes.</summary>
public sealed class IdempotencyKeyTests(ServiceFixture fixture)
{
    private readonly string _counter = $"/v1/counters/{Guid.NewGuid():n}/increment";
    private readonly string _queue = $"/v1/queues/{Guid.NewGuid():n}";
    private readonly string _grantKey = $"{Guid.NewGuid()}";

    [Fact]
    public async Task Retried_increment_is_replayed_with_the_replayed_header()
    {
        Response first = await PostAsync(_counter, "k", """{"by":5}""");
        Response again = await PostAsync(_counter, "k", """{"by":5}""");
        Response other = await PostAsync(_counter, "l", """{"by":5}""");

        Assert.Equal(first.Expect(200).Body, again.Expect(200).Body);
        Assert.False(first.Headers.ContainsKey("Idempotency-Replayed"));
        Assert.Equal("true", again.Headers["Idempotency-Replayed"]);
        Assert.Equal(10, other.Expect(200).Number("value"));
    }

    [Fact]
    public async Task Same_key_with_a_different_body_is_rejected_and_changes_nothing()
    {
        await PostAsync(_counter, "k", """{"by":5}""");

        (await PostAsync(_counter, "k", """{"by":6}""")).ExpectProblem(422, "idempotency-mismatch");

        Assert.Equal(6, (await fixture.Caller.PostAsync(_counter)).Number("value"));
    }

    /// <summary>Stored records hold the fingerprint, so a retry that reaches an upgraded instance must still produce it.</summary>
    [Theory]
    [InlineData("")]
    [InlineData("\uFEFF")]
    public void Fingerprint_is_the_digest_of_the_body_without_its_byte_order_mark_and_of_the_query_and_preconditions(string mark)
    {
        var context = new DefaultHttpContext
        {
            Request =
            {
                Method = "POST",
                ContentType = "application/json",
                QueryString = new("?a=1"),
                Headers =
                {
                    [IdempotencyKey.Header] = "k",
                    ["If-Match"] = "m",
                    ["If-None-Match"] = "n",
                },
            },
        };
        context.SetEndpoint(new RouteEndpoint(_ => Task.CompletedTask, RoutePatternFactory.Parse("/r"), 0, null, null));

        (_, KeyedRequest? key) = JsonBodyBinder.Bind<IncrementRequest>(context, Encoding.UTF8.GetBytes(mark + "{ }"), new(), new());

        Assert.Equal(SHA256.HashData("{ }\0?a=1\0m\0n"u8)[..16], key!.Fingerprint.ToArray());
    }

    [Fact]
    public async Task Same_key_on_a_different_path_is_a_different_request()
    {
        string other = $"/v1/counters/{Guid.NewGuid():n}/increment";

        await PostAsync(_counter, "k");

        Assert.False((await PostAsync(other, "k")).Expect(200).Headers.ContainsKey("Idempotency-Replayed"));
    }

    [Theory]
    [InlineData("/v1/counters/%61%2fNAME/%69ncrement", "k 1")]
    [InlineData("/V1/Counters/a%2FNAME/increment/", "k 1")]
    [InlineData("/v1/counters/a%2FNAME/increment", "\"k 1\"")]
    public async Task Escaping_of_the_path_and_quoting_of_the_key_do_not_matter(string path, string key)
    {
        string name = Guid.NewGuid().ToString("n");
        Response first = await PostAsync($"/v1/counters/a%2F{name}/increment", "k 1");

        Response again = await PostAsync(path.Replace("NAME", name, StringComparison.Ordinal), key);

        Assert.Equal(first.Expect(200).Body, again.Expect(200).Body);
        Assert.Equal("true", again.Headers["Idempotency-Replayed"]);
    }

    [Fact]
    public async Task Rejected_request_leaves_no_record()
    {
        (await PostAsync(_counter, "k", """{"max":0}""")).ExpectProblem(409, "counter-out-of-range");
        await fixture.Caller.PostAsync(_counter, """{"by":-1}""");

        Assert.Equal(0, (await PostAsync(_counter, "k", """{"max":0}""")).Expect(200).Number("value"));
    }

    [Fact]
    public async Task Enqueue_dequeue_and_ack_are_applied_once()
    {
        Response[] enqueued =
        [
            await PostAsync($"{_queue}/enqueue", "e", """{"body":1}"""),
            await PostAsync($"{_queue}/enqueue", "e", """{"body":1}"""),
        ];
        Response[] dequeued =
        [
            await PostAsync($"{_queue}/dequeue", _grantKey, """{"max":9}"""),
            await PostAsync($"{_queue}/dequeue", _grantKey, """{"max":9}"""),
        ];
        string lease = (string)dequeued[0].Json["messages"]![0]!["leaseId"]!;
        string ack = $$"""{"leaseIds":["{{lease}}"]}""";
        Response[] acked = [await PostAsync($"{_queue}/ack", "a", ack), await PostAsync($"{_queue}/ack", "a", ack)];

        Assert.Equal(enqueued[0].Expect(201).Body, enqueued[1].Expect(201).Body);
        Assert.Single(dequeued[0].Expect(200).Json["messages"]!.AsArray());
        Assert.Equal(dequeued[0].Body, dequeued[1].Expect(200).Body);
        Assert.Equal(1, acked[0].Expect(200).Number("acked"));
        acked[1].ExpectProblem(410, "lease-lost");
    }

    [Fact]
    public async Task Acquire_renew_and_release_are_applied_once()
    {
        string path = $"/v1/locks/{Guid.NewGuid():n}";
        Response[] granted = [await PostAsync($"{path}/acquire", _grantKey), await PostAsync($"{path}/acquire", _grantKey)];
        string lease = $$"""{"leaseId":"{{granted[0].Expect(200).Text("leaseId")}}"}""";
        Response[] renewed = [await PostAsync($"{path}/renew", "r", lease), await PostAsync($"{path}/renew", "r", lease)];
        Response[] released = [await PostAsync($"{path}/release", "x", lease), await PostAsync($"{path}/release", "x", lease)];

        foreach (Response[] responses in (Response[][])[granted, renewed])
        {
            Assert.All((string[])["leaseId", "fencingToken", "ttlMs", "acquiredAt", "owner"], member =>
                Assert.Equal(responses[0].Expect(200).Json[member]!.ToJsonString(), responses[1].Expect(200).Json[member]!.ToJsonString())
            );
        }

        Assert.Equal("true", granted[1].Headers["Idempotency-Replayed"]);
        Assert.False(renewed[1].Headers.ContainsKey("Idempotency-Replayed"));
        released[0].Expect(204);
        released[1].ExpectProblem(410, "lease-lost");
        Response late = await PostAsync($"{path}/acquire", _grantKey);
        late.ExpectProblem(410, "lease-lost");
        Assert.False(late.Headers.ContainsKey("Idempotency-Replayed"));
    }

    [Fact]
    public async Task Retry_with_prefer_wait_0_returns_without_waiting()
    {
        const string Patient = """{"waitMs":600000}""";
        string path = $"/v1/locks/{Guid.NewGuid():n}";
        Response held = await fixture.Caller.PostAsync($"{path}/acquire");

        (await HurryAsync("wait=0")).ExpectProblem(409, "lock-held");
        (await HurryAsync("respond-async, Wait=0")).ExpectProblem(409, "lock-held");
        await fixture.Caller.PostAsync($"{path}/release", $$"""{"leaseId":"{{held.Expect(200).Text("leaseId")}}"}""");
        Response granted = await PostAsync($"{path}/acquire", _grantKey, Patient);

        Assert.Equal(granted.Expect(200).Text("leaseId"), (await HurryAsync("wait=0")).Expect(200).Text("leaseId"));
        Assert.Equal(granted.Text("leaseId"), (await HurryAsync("wait=soon, ;=")).Expect(200).Text("leaseId"));

        Task<Response> HurryAsync(string preference) =>
            fixture.Caller.SendAsync(HttpMethod.Post, $"{path}/acquire", Patient, ("Idempotency-Key", _grantKey), ("Prefer", preference));
    }

    [Fact]
    public async Task Counter_set_and_delete_are_applied_once()
    {
        string path = $"/v1/counters/{Guid.NewGuid():n}";
        Response[] set =
        [
            await SendAsync(HttpMethod.Put, path, "s", """{"value":7}"""),
            await SendAsync(HttpMethod.Put, path, "s", """{"value":7}"""),
        ];
        Response[] removed = [await SendAsync(HttpMethod.Delete, path, "d", null), await SendAsync(HttpMethod.Delete, path, "d", null)];

        Assert.Equal(set[0].Expect(200).Body, set[1].Expect(200).Body);
        Assert.Equal(set[0].Headers["ETag"], set[1].Headers["ETag"]);
        Assert.Equal("true", set[1].Headers["Idempotency-Replayed"]);
        removed[0].Expect(204);
        Assert.Equal("true", removed[1].Expect(204).Headers["Idempotency-Replayed"]);
    }

    [Fact]
    public async Task Key_on_a_read_is_ignored() =>
        (await fixture.Caller.GetAsync("/v1/locks/free", ("Idempotency-Key", "\""))).Expect(200);

    [Fact]
    public async Task Default_key_of_the_OpenAPI_document_is_empty_and_counts_as_none()
    {
        Response document = await fixture.Caller.GetAsync("/openapi.json");
        JsonNode parameter = document.Json["components"]!["parameters"]!
            .AsObject()
            .Single(shared => (string?)shared.Value!["name"] == "Idempotency-Key")
            .Value!;

        Assert.Equal("", (string?)parameter["schema"]!["default"]);
        Assert.Equal(1, (await PostAsync(_counter, "", "{}")).Expect(200).Number("value"));
        Assert.Equal(2, (await PostAsync(_counter, "", "{}")).Expect(200).Number("value"));
    }

    [Theory]
    [InlineData("k", "k")]
    [InlineData("\"k\"", "k")]
    [InlineData("8e03978e-40d5-43e8-bc93-6894a57f9324", "8e03978e-40d5-43e8-bc93-6894a57f9324")]
    [InlineData("a b", "a b")]
    [InlineData("\"a b\"", "a b")]
    [InlineData("\"a\\\"b\\\\\"", "a\"b\\")]
    [InlineData("a\"b", "a\"b")]
    [InlineData("\"\"", null)]
    [InlineData("\"", null)]
    [InlineData("\"k", null)]
    [InlineData("\"a\"b\"", null)]
    [InlineData("\"a\", \"b\"", null)]
    [InlineData("\"a\\b\"", null)]
    [InlineData("\"k\";p=1", null)]
    [InlineData("k\t", null)]
    [InlineData("k\u007f", null)]
    [InlineData("k\u00e9", null)]
    public void Parser_enforces_the_key_syntax(string written, string? key)
    {
        Assert.Equal(key, IdempotencyKey.Parse(written));
    }

    [Theory]
    [InlineData(128, true)]
    [InlineData(129, false)]
    [InlineData(10 * 1024, false)]
    public void Parser_enforces_the_maximum_length(int length, bool valid)
    {
        string key = new('k', length);

        Assert.All([key, $"\"{key}\""], written =>
        {
            Assert.Equal(valid, IdempotencyKey.Parse(written) is not null);
        });
    }

    [Fact]
    public void Repeated_key_header_is_rejected() => Assert.Null(IdempotencyKey.Parse(new StringValues(["k", "k"])));

    private Task<Response> PostAsync(string path, string key, string? json = null) => SendAsync(HttpMethod.Post, path, key, json);

    private Task<Response> SendAsync(HttpMethod method, string path, string key, string? json) =>
        fixture.Caller.SendAsync(method, path, json, ("Idempotency-Key", key));
}
