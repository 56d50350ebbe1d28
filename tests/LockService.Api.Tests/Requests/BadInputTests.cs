using Xunit;

namespace LockService.Api.Tests.Requests;

/// <summary>Every invalid request gets a problem response that explains the error, and creates nothing in ZooKeeper.</summary>
public sealed class BadInputTests(ServiceFixture fixture) : IClassFixture<ServiceFixture>
{
    private const string Acquire = "/v1/locks/bad-input/acquire";
    private const string Increment = "/v1/counters/bad-input/increment";
    private const string Enqueue = "/v1/queues/bad-input/enqueue";
    private const string Dequeue = "/v1/queues/bad-input/dequeue";
    private const string Ack = "/v1/queues/bad-input/ack";

    /// <summary>A lone surrogate is not Unicode, and no attribute can carry it: it is written as a JSON escape.</summary>
    private const string LoneSurrogate = """{"owner":"\ud800"}""";

    [Theory]
    [InlineData("..")]
    [InlineData(".")]
    [InlineData(".hidden")]
    [InlineData("%2e%2e")]
    [InlineData("%2E")]
    [InlineData(".%2e")]
    [InlineData("..%2fcounters")]
    [InlineData("a%2F")]
    [InlineData("%2Fa")]
    [InlineData("a%2F..")]
    [InlineData("a/../../counters/b")]
    [InlineData("")]
    [InlineData("a%0D%0Ab")]
    [InlineData("a%7F")]
    [InlineData("a%01")]
    [InlineData("%FF")]
    [InlineData("%")]
    [InlineData("%zz")]
    [InlineData("%u0041")]
    [InlineData("%C0%AF")]
    [InlineData("%ED%A0%80")]
    [InlineData("a%2A")]
    [InlineData("a%C2%85")]
    [InlineData("a%E2%80%A8")]
    [InlineData("a%E2%80%AE")]
    [InlineData("a%EF%BF%BF")]
    [InlineData("a*")]
    [InlineData("%00")]
    [InlineData("a%00b")]
    public async Task Invalid_name_is_rejected_on_every_route(string name)
    {
        await RefusedAsync(() => fixture.Caller.PostAsync($"/v1/locks/{name}/acquire"));
        await RefusedAsync(() => fixture.Caller.PostAsync($"/v1/counters/{name}/increment"));
        await RefusedAsync(() => fixture.Caller.PostAsync($"/v1/queues/{name}/enqueue", """{"body":1}"""));
    }

    [Theory]
    [InlineData(201)]
    [InlineData(10 * 1024)]
    public async Task Overlong_name_is_rejected(int length)
    {
        Response response = await RefusedAsync(() => fixture.Caller.PostAsync($"/v1/locks/{new string('n', length)}/acquire"));

        response.ExpectErrors("name");
    }

    [Fact]
    public async Task Overlong_path_is_rejected_with_a_problem_body()
    {
        Response response = await fixture.Caller.GetAsync($"/v1/locks/{new string('n', 20_000)}");

        response.ExpectProblem(414, "invalid-request");
    }

    [Theory]
    [InlineData(Acquire, "ttlMs", "499")]
    [InlineData(Acquire, "ttlMs", "0")]
    [InlineData(Acquire, "ttlMs", "-1")]
    [InlineData(Acquire, "ttlMs", "1")]
    [InlineData(Acquire, "ttlMs", "86400001")]
    [InlineData(Acquire, "ttlMs", "31536000000")]
    [InlineData(Acquire, "ttlMs", "9223372036854775808")]
    [InlineData(Acquire, "ttlMs", "1000.5")]
    [InlineData(Acquire, "ttlMs", "1e400")]
    [InlineData(Acquire, "ttlMs", "\"30000\"")]
    [InlineData(Acquire, "ttlMs", "true")]
    [InlineData(Acquire, "ttlMs", "[]")]
    [InlineData(Acquire, "ttlMs", "{}")]
    [InlineData(Acquire, "waitMs", "-1")]
    [InlineData(Acquire, "waitMs", "600001")]
    [InlineData(Acquire, "mode", "\"Exclusive\"")]
    [InlineData(Acquire, "mode", "\"\"")]
    [InlineData(Acquire, "mode", "0")]
    [InlineData(Acquire, "owner", "\"\"")]
    [InlineData(Acquire, "owner", "7")]
    [InlineData(Acquire, "owner", "\"a\\u0000b\"")]
    [InlineData(Acquire, "owner", "\"a\\nb\"")]
    [InlineData(Acquire, "metadata", "[]")]
    [InlineData(Acquire, "metadata.a", "1", """{"metadata":{"a":1}}""")]
    [InlineData(Acquire, "metadata.a", "null", """{"metadata":{"a":null}}""")]
    [InlineData(Acquire, "metadata.a", "twice", """{"metadata":{"a":"1","a":"2"}}""")]
    [InlineData(Acquire, "owner", "lone surrogate", LoneSurrogate)]
    [InlineData(Acquire, "tll", "30000")]
    [InlineData(Acquire, "TTLMS", "30000")]
    [InlineData(Acquire, "maxHoldMs", "499")]
    [InlineData(Acquire, "maxHoldMs", "86400001")]
    [InlineData(Acquire, "lockDelayMs", "-1")]
    [InlineData(Acquire, "lockDelayMs", "600001")]
    [InlineData(Acquire, "leaseId", "\"\"")]
    [InlineData(Acquire, "leaseId", "\"a\\u0007\"")]
    [InlineData(Acquire, "ttlMs", "twice", """{"ttlMs":1000,"ttlMs":2000}""")]
    [InlineData("/v1/locks/bad-input/renew", "leaseId", "\"\"")]
    [InlineData("/v1/locks/bad-input/renew", "leaseId", "missing", "{}")]
    [InlineData("/v1/locks/bad-input/renew", "leaseId", "null")]
    [InlineData("/v1/locks/bad-input/renew", "leaseId", "7")]
    [InlineData("/v1/locks/bad-input/renew", "leaseId", "\"a\\u0007\"")]
    [InlineData("/v1/locks/bad-input/renew", "ttlMs", "1", """{"leaseId":"x","ttlMs":1}""")]
    [InlineData("/v1/locks/bad-input/release", "leaseId", "missing", null)]
    [InlineData(Increment, "by", "9223372036854775808")]
    [InlineData(Increment, "by", "-9223372036854775809")]
    [InlineData(Increment, "by", "1e400")]
    [InlineData(Increment, "by", "0.5")]
    [InlineData(Increment, "by", "\"1\"")]
    [InlineData(Increment, "by", "\"NaN\"")]
    [InlineData(Increment, "min", "5 over 4", """{"min":5,"max":4}""")]
    [InlineData(Enqueue, "body", "missing", null)]
    [InlineData(Enqueue, "body", "missing", "{}")]
    [InlineData(Enqueue, "body", "both", """{"body":1,"messages":[{"body":1}]}""")]
    [InlineData(Enqueue, "body", "duplicates", """{"body":{"a":1,"a":2}}""")]
    [InlineData(Enqueue, "body", "first half", """{"body":"\ud800"}""")]
    [InlineData(Enqueue, "body", "second half", """{"body":["a\ude00"]}""")]
    [InlineData(Enqueue, "body", "halves apart", """{"body":"\ud83d \ude00"}""")]
    [InlineData(Enqueue, "body", "half in a name", """{"body":{"a":1,"\ud800":1}}""")]
    [InlineData(Enqueue, "messages[1].body", "half", """{"messages":[{"body":1},{"body":"\ud83d\ude00\ud83d"}]}""")]
    [InlineData("/v1/elections/bad-input/campaign", "value", "half", """{"candidate":"a","value":{"a":"\udfff"}}""")]
    [InlineData(Enqueue, "messages", "[]")]
    [InlineData(Enqueue, "body", "missing", """{"messages":null}""")]
    [InlineData(Enqueue, "messages[0].body", "missing", """{"messages":[{}]}""")]
    [InlineData(Enqueue, "messages[0]", "null item", """{"messages":[null]}""")]
    [InlineData(Enqueue, "messages[1].prio", "unknown", """{"messages":[{"body":1},{"body":1,"prio":2}]}""")]
    [InlineData(Enqueue, "prio", "unknown", """{"body":1,"prio":2}""")]
    [InlineData(Enqueue, "messages[1].priority", "too high", """{"messages":[{"body":1},{"body":1,"priority":10}]}""")]
    [InlineData(Enqueue, "priority", "too low", """{"body":1,"priority":-1}""")]
    [InlineData(Enqueue, "priority", "outside", """{"priority":1,"messages":[{"body":1}]}""")]
    [InlineData(Enqueue, "delayMs", "too long", """{"body":1,"delayMs":604800001}""")]
    [InlineData(Enqueue, "ttlMs", "none", """{"body":1,"ttlMs":0}""")]
    [InlineData(Enqueue, "deduplicationKey", "empty", """{"body":1,"deduplicationKey":""}""")]
    [InlineData("/v1/queues/bad-input/nack", "leaseIds", "none", "{}")]
    [InlineData("/v1/queues/bad-input/nack", "delayMs", "negative", """{"leaseIds":["x"],"delayMs":-1}""")]
    [InlineData("/v1/queues/bad-input/extend", "leaseMs", "too short", """{"leaseIds":["x"],"leaseMs":499}""")]
    [InlineData(Dequeue, "max", "0")]
    [InlineData(Dequeue, "max", "101")]
    [InlineData(Dequeue, "waitMs", "600001")]
    [InlineData(Dequeue, "leaseMs", "499")]
    [InlineData(Ack, "leaseIds", "[]")]
    [InlineData(Ack, "leaseIds", "missing", "{}")]
    [InlineData(Ack, "leaseIds", "\"x\"")]
    [InlineData(Ack, "leaseIds[1]", "empty", """{"leaseIds":["x",""]}""")]
    [InlineData(Ack, "leaseIds[0]", "null", """{"leaseIds":[null]}""")]
    public async Task Invalid_field_is_named(string path, string member, string value, string? json = "")
    {
        string? body = json is { Length: 0 } ? $$"""{"{{member}}":{{value}}}""" : json;

        Response response = await RefusedAsync(() => fixture.Caller.PostAsync(path, body));

        response.ExpectErrors(member);
    }

    [Theory]
    [InlineData("""{"a":"\ud83d\ude00","b":"\\ud800","c":"\n\u00e9\"\udbff\udfff"}""")]
    [InlineData("\"\u00e9\ud83d\ude00\"")]
    public async Task Surrogate_pairs_are_accepted_and_preserved(string body)
    {
        string queue = $"/v1/queues/surrogates-{Guid.NewGuid():n}";
        (await fixture.Caller.PostAsync($"{queue}/enqueue", $$"""{"body":{{body}}}""")).Expect(201);

        Assert.Contains(
            $"\"body\":{body}",
            (await fixture.Caller.PostAsync($"{queue}/dequeue", """{"leaseMs":3600000}""")).Body,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task All_errors_of_a_request_are_reported_together()
    {
        Response response = await RefusedAsync(() =>
            fixture.Caller.PostAsync(
                "/v1/locks/a*b/acquire",
                """{"ttlMs":3,"waitMs":1e400,"tll":3,"mode":"x","metadata":{"a":null},"owner":""}"""
            )
        );

        response.ExpectErrors("name", "ttlMs", "waitMs", "tll", "mode", "metadata.a", "owner");
    }

    [Theory]
    [InlineData("{")]
    [InlineData("nonsense")]
    [InlineData("{} {}")]
    [InlineData("{\"ttlMs\":1000,}")]
    [InlineData("{/**/}")]
    [InlineData("[]")]
    [InlineData("null")]
    [InlineData("7")]
    [InlineData(" ")]
    [InlineData("{\"ttlMs\":NaN}")]
    [InlineData("{\"\\ud800\":1}")]
    public async Task Body_that_is_not_a_JSON_object_is_rejected(string body) =>
        await RefusedAsync(() => fixture.Caller.PostAsync(Acquire, body));

    [Theory]
    [InlineData(65)]
    [InlineData(10_000)]
    public async Task Body_nested_too_deeply_is_rejected(int depth) =>
        await RefusedAsync(() => fixture.Caller.PostAsync(Enqueue, $$"""{"body":{{new string('[', depth)}}{{new string(']', depth)}}}"""));

    [Theory]
    [InlineData("a", 4097)]
    [InlineData("\u00e9", 2048)]
    public async Task Oversized_metadata_is_rejected(string letter, int count)
    {
        string value = string.Concat(Enumerable.Repeat(letter, count));

        Response response = await RefusedAsync(() => fixture.Caller.PostAsync(Acquire, $$$"""{"metadata":{"a":"{{{value}}}"}}"""));

        response.ExpectErrors("metadata");
    }

    [Fact]
    public async Task Lease_id_over_512_characters_is_rejected()
    {
        Response response = await RefusedAsync(() =>
            fixture.Caller.PostAsync("/v1/locks/bad-input/release", $$"""{"leaseId":"{{new string('x', 513)}}"}""")
        );

        response.ExpectErrors("leaseId");
    }

    [Theory]
    [InlineData("application/x-www-form-urlencoded")]
    [InlineData("text/plain")]
    [InlineData("application/xml")]
    [InlineData("application/json; charset=utf-16")]
    [InlineData("nonsense")]
    public async Task Body_with_another_content_type_is_rejected(string contentType)
    {
        Response response = await RefusedAsync(
            () => fixture.Caller.PostAsync(Acquire, "{}", ("Content-Type", contentType)),
            415,
            "unsupported-media-type"
        );

        Assert.Contains("--json", response.Text("detail"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_message_beyond_256_KiB_is_too_large()
    {
        string text = new('x', 256 * 1024);

        Response response = await RefusedAsync(() => fixture.Caller.PostAsync(Enqueue, $$"""{"body":"{{text}}"}"""), 413, "too-large");

        response.ExpectErrors("body");
    }

    [Fact]
    public async Task Messages_beyond_900_KiB_together_are_too_large()
    {
        string message = $$"""{"body":"{{new string('x', 240 * 1024)}}"}""";

        await RefusedAsync(
            () => fixture.Caller.PostAsync(Enqueue, $$"""{"messages":[{{message}},{{message}},{{message}},{{message}}]}"""),
            413,
            "too-large"
        );
    }

    [Fact]
    public async Task More_than_100_messages_are_rejected()
    {
        string messages = string.Join(',', Enumerable.Repeat("""{"body":1}""", 101));

        Response response = await RefusedAsync(() => fixture.Caller.PostAsync(Enqueue, $$"""{"messages":[{{messages}}]}"""));

        response.ExpectErrors("messages");
    }

    [Theory]
    [InlineData("/v1/locks/bad-input/acquire?ttlMs=5000", "ttlMs")]
    [InlineData("/v1/locks/bad-input/acquire?verbose", "verbose")]
    public async Task Unknown_query_parameter_is_rejected(string path, string parameter)
    {
        Response response = await RefusedAsync(() => fixture.Caller.PostAsync(path));

        response.ExpectErrors(parameter);
    }

    [Theory]
    [InlineData("\"k")]
    [InlineData("long")]
    public async Task Malformed_idempotency_key_is_rejected(string key)
    {
        string given = key == "long" ? new string('k', 10 * 1024) : key;

        Response response = await RefusedAsync(() => fixture.Caller.PostAsync(Increment, null, ("Idempotency-Key", given)));

        response.ExpectErrors("Idempotency-Key");
    }

    [Theory]
    [InlineData("Idempotency-Key: k\r\nIdempotency-Key: k\r\n")]
    [InlineData("Idempotency-Key: \u00e9\r\n")]
    public async Task Repeated_or_non_ASCII_idempotency_key_is_rejected(string headers)
    {
        string response = await RawRequest.SendAsync(
            fixture.Service.Address,
            $"POST {Increment} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n{headers}\r\n"
        );

        Assert.StartsWith("HTTP/1.1 400 ", response, StringComparison.Ordinal);
        Assert.Contains("Idempotency-Key", response, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Content_type_that_could_not_be_sent_back_in_a_header_is_rejected()
    {
        string response = await RawRequest.SendAsync(
            fixture.Service.Address,
            "PUT /v1/config/bad-input HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
                + "Content-Type: text/plain; name=\u00e9\r\nContent-Length: 1\r\n\r\nx"
        );

        Assert.StartsWith("HTTP/1.1 400 ", response, StringComparison.Ordinal);
        Assert.Contains("Content-Type must be ASCII", response, StringComparison.Ordinal);
        (await fixture.Caller.GetAsync("/v1/config/bad-input")).ExpectProblem(404, "not-found");
    }

    [Theory]
    [InlineData("POST /v1/locks/bad-input/acquire", "application/json", "{} {}", 400)]
    [InlineData("POST /v1/locks/bad-input/acquire", "application/json", "[]", 400)]
    [InlineData("POST /v1/locks/bad-input/acquire", "application/json", "{\"ttlMs\":3}", 400)]
    [InlineData("POST /v1/locks/bad-input/acquire", "text/plain", "{}", 415)]
    [InlineData("POST /v1/locks/bad-input/acquire?ttlMs=3", "application/json", "{}", 400)]
    [InlineData("POST /v1/locks/a*b/acquire", "application/json", "{}", 400)]
    [InlineData("POST /v1/locks/bad-input/acquire\r\nIdempotency-Key: \"k", "application/json", "{}", 400)]
    [InlineData("POST /v1/nothing", "application/json", "{}", 404)]
    [InlineData("PATCH /v1/locks/bad-input/acquire", "application/json", "{}", 405)]
    [InlineData("POST /v1/locks/bad-input/acquire", "application/json", "long", 413)]
    public async Task Connection_stays_usable_after_a_rejected_request(string request, string contentType, string body, int status)
    {
        string sent = body == "long" ? new string(' ', 2_000_000) : body;
        string[] lines = request.Split("\r\n", 2);
        string headers = lines.Length > 1 ? $"{lines[1]}\r\n" : "";
        string refused =
            $"{lines[0]} HTTP/1.1\r\nHost: localhost\r\n{headers}Content-Type: {contentType}\r\nContent-Length: {sent.Length}\r\n\r\n{sent}";

        string responses = await RawRequest.SendAsync(
            fixture.Service.Address,
            $"{refused}GET /livez HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
        );

        Assert.StartsWith($"HTTP/1.1 {status} ", responses, StringComparison.Ordinal);
        Assert.Contains("HTTP/1.1 200 ", responses, StringComparison.Ordinal);
    }

    private async Task<Response> RefusedAsync(Func<Task<Response>> call, int status = 400, string code = "invalid-request")
    {
        IReadOnlyList<string> before = await fixture.Tree.ResourcesAsync();

        Response response = await call();

        response.ExpectProblem(status, code);
        Assert.Empty((await fixture.Tree.ResourcesAsync()).Except(before));
        return response;
    }
}
