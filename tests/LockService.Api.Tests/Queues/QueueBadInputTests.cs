using System.Globalization;
using Xunit;

namespace LockService.Api.Tests.Queues;

/// <summary>
/// Each queue route rejects invalid input, names the field and changes nothing. See also <see cref="Requests.BadInputTests"/>.
/// </summary>
public sealed class QueueBadInputTests(ServiceFixture fixture)
{
    private readonly string _queue = $"/v1/queues/queue-{Guid.NewGuid():n}";

    [Theory]
    [InlineData("enqueue", "delayMs", """{"body":1,"delayMs":-1}""")]
    [InlineData("enqueue", "ttlMs", """{"body":1,"ttlMs":1209600001}""")]
    [InlineData("enqueue", "ttlMs", """{"body":1,"ttlMs":"1"}""")]
    [InlineData("enqueue", "priority", """{"body":1,"priority":10}""")]
    [InlineData("enqueue", "priority", """{"body":1,"priority":1.5}""")]
    [InlineData("enqueue", "deduplicationKey", """{"body":1,"deduplicationKey":"a\u0000"}""")]
    [InlineData("enqueue", "deduplicationKey", """{"deduplicationKey":"a","messages":[{"body":1}]}""")]
    [InlineData("enqueue", "messages[0].deduplicationKey", """{"messages":[{"body":1,"deduplicationKey":""}]}""")]
    [InlineData("enqueue", "messages[0].delayMs", """{"messages":[{"body":1,"delayMs":604800001}]}""")]
    [InlineData("enqueue", "messages[0].ttlMs", """{"messages":[{"body":1,"ttlMs":0}]}""")]
    [InlineData("enqueue", "Body", """{"Body":1}""")]
    [InlineData("dequeue", "max", """{"max":-1}""")]
    [InlineData("dequeue", "waitMs", """{"waitMs":-1}""")]
    [InlineData("dequeue", "leaseMs", """{"leaseMs":86400001}""")]
    [InlineData("dequeue", "count", """{"count":1}""")]
    [InlineData("ack", "delayMs", """{"leaseIds":["x"],"delayMs":1}""")]
    [InlineData("ack", "leaseIds", """{"leaseIds":null}""")]
    [InlineData("nack", "leaseIds", """{"leaseIds":[]}""")]
    [InlineData("nack", "delayMs", """{"leaseIds":["x"],"delayMs":604800001}""")]
    [InlineData("nack", "outcome", """{"leaseIds":["x"],"outcome":"expired"}""")]
    [InlineData("nack", "reason", """{"leaseIds":["x"],"reason":1}""")]
    [InlineData("nack", "leaseMs", """{"leaseIds":["x"],"leaseMs":1000}""")]
    [InlineData("extend", "leaseIds", "{}")]
    [InlineData("extend", "leaseMs", """{"leaseIds":["x"],"leaseMs":86400001}""")]
    [InlineData("extend", "ttlMs", """{"leaseIds":["x"],"ttlMs":1000}""")]
    [InlineData("redrive", "max", """{"max":100}""")]
    [InlineData("redrive", "limit", """{"limit":1}""")]
    public async Task Invalid_field_is_named(string command, string member, string json) =>
        await RefusedAsync(await fixture.Caller.PostAsync($"{_queue}/{command}", json), member);

    [Theory]
    [InlineData("maxLength", """{"maxLength":0}""")]
    [InlineData("maxLength", """{"maxLength":1000001}""")]
    [InlineData("maxDeliveries", """{"maxDeliveries":-1}""")]
    [InlineData("maxDeliveries", """{"maxDeliveries":1001}""")]
    [InlineData("deduplicationWindowMs", """{"deduplicationWindowMs":999}""")]
    [InlineData("deduplicationWindowMs", """{"deduplicationWindowMs":3600001}""")]
    [InlineData("maxSize", """{"maxSize":1}""")]
    public async Task Invalid_setting_is_named(string member, string json) =>
        await RefusedAsync(await fixture.Caller.SendAsync(HttpMethod.Put, _queue, json), member);

    [Theory]
    [InlineData("enqueue", "messages", 0)]
    [InlineData("enqueue", "messages", 101)]
    [InlineData("ack", "leaseIds", 101)]
    [InlineData("nack", "leaseIds", 101)]
    [InlineData("extend", "leaseIds", 101)]
    public async Task Batch_of_zero_or_more_than_100_is_rejected(string command, string member, int count)
    {
        string item = member == "messages" ? """{"body":1}""" : "\"x\"";

        await RefusedAsync(
            await fixture.Caller.PostAsync(
                $"{_queue}/{command}",
                $$"""{"{{member}}":[{{string.Join(',', Enumerable.Repeat(item, count))}}]}"""
            ),
            member
        );
    }

    [Fact]
    public async Task Batch_of_100_messages_is_dequeued_and_acknowledged()
    {
        string messages = string.Join(
            ',',
            Enumerable.Range(0, 100).Select(i => string.Create(CultureInfo.InvariantCulture, $$"""{"body":{{i}}}"""))
        );
        (await fixture.Caller.PostAsync($"{_queue}/enqueue", $$"""{"messages":[{{messages}}]}""")).Expect(201);
        var leases = new List<string>();
        while (leases.Count < 100)
        {
            Response response = (await fixture.Caller.PostAsync($"{_queue}/dequeue", """{"max":100,"leaseMs":600000}""")).Expect(200);
            leases.AddRange(response.Json["messages"]!.AsArray().Select(message => (string)message!["leaseId"]!));
        }

        string ids = string.Join(',', leases.Select(lease => $"\"{lease}\""));
        Assert.Equal(
            """{"acked":100,"lost":[]}""",
            (await fixture.Caller.PostAsync($"{_queue}/ack", $$"""{"leaseIds":[{{ids}}]}""")).Expect(200).Body
        );
    }

    [Fact]
    public async Task Batch_message_over_256_KiB_is_too_large_and_is_named()
    {
        string text = new('x', 256 * 1024);

        Response response = await fixture.Caller.PostAsync($"{_queue}/enqueue", $$"""{"messages":[{"body":1},{"body":"{{text}}"}]}""");

        await RefusedAsync(response, "messages[1].body", 413, "too-large");
    }

    [Fact]
    public async Task A_deduplication_key_has_128_characters_at_most()
    {
        (await fixture.Caller.PostAsync($"{_queue}/enqueue", $$"""{"body":1,"deduplicationKey":"{{new string('k', 128)}}"}""")).Expect(201);

        Response response = await fixture.Caller.PostAsync(
            $"{_queue}-2/enqueue",
            $$"""{"body":1,"deduplicationKey":"{{new string('k', 129)}}"}"""
        );

        response.ExpectProblem(400, "invalid-request").ExpectErrors("deduplicationKey");
        (await fixture.Caller.GetAsync($"{_queue}-2")).ExpectProblem(404, "not-found");
    }

    [Theory]
    [InlineData("state=", "state")]
    [InlineData("state=Ready", "state")]
    [InlineData("state=ready&state=dead", "state")]
    [InlineData("limit=1001", "limit")]
    [InlineData("limit=x", "limit")]
    [InlineData("after=0123456789abcdef-0", "after")]
    public async Task Invalid_query_is_rejected(string query, string parameter) =>
        await RefusedAsync(await fixture.Caller.GetAsync($"{_queue}/messages?{query}"), parameter);

    [Fact]
    public async Task Settings_with_an_idempotency_key_are_applied_once()
    {
        await SetAsync("""{"maxLength":5}""", "k");
        await SetAsync("""{"maxLength":7}""", "another");

        Response again = await SetAsync("""{"maxLength":5}""", "k");

        Assert.Equal("true", again.Headers["Idempotency-Replayed"]);
        Assert.Equal(7, (long)(await fixture.Caller.GetAsync(_queue)).Expect(200).Json["settings"]!["maxLength"]!);

        async Task<Response> SetAsync(string json, string key) =>
            (await fixture.Caller.SendAsync(HttpMethod.Put, _queue, json, ("Idempotency-Key", key))).Expect(200);
    }

    /// <summary>Asserts the error, and that the queue was not created.</summary>
    private async Task RefusedAsync(Response response, string member, int status = 400, string code = "invalid-request")
    {
        response.ExpectProblem(status, code).ExpectErrors(member);
        (await fixture.Caller.GetAsync(_queue)).ExpectProblem(404, "not-found");
    }
}
