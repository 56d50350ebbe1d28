using System.Net.WebSockets;
using System.Text.Json.Nodes;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Sockets;

/// <summary>Behavior specific to the WebSocket transport. The endpoint tests also run over it.</summary>
[Collection(SharedService.Name)]
public sealed class SocketTests(ServiceFixture fixture) : IAsyncLifetime
{
    private readonly string _name = $"socket-{Guid.NewGuid():n}";
    private SocketClient _client = null!;

    public async Task InitializeAsync() => _client = await SocketClient.ConnectAsync(fixture.Service.Address);

    public Task DisposeAsync()
    {
        _client.Dispose();
        return Task.CompletedTask;
    }

    [Fact]
    public async Task Responses_are_sent_as_they_complete_in_any_order()
    {
        string lease = (string)(await _client.AskAsync($$$"""{"post":"/v1/locks/{{{_name}}}/acquire"}"""))["body"]!["leaseId"]!;
        Task<JsonObject> waiting = _client.AskAsync($$$"""{"post":"/v1/locks/{{{_name}}}/acquire","body":{"waitMs":600000}}""");

        JsonObject counted = await _client.AskAsync($$$"""{"post":"/v1/counters/{{{_name}}}/increment","body":{"by":5}}""");

        Assert.Equal(["id", "status", "body"], counted.Select(member => member.Key));
        Assert.Equal(5, (int)counted["body"]!["value"]!);
        Assert.False(waiting.IsCompleted);
        JsonObject released = await _client.AskAsync($$$"""{"post":"/v1/locks/{{{_name}}}/release","body":{"leaseId":"{{{lease}}}"}}""");
        Assert.Equal("204", released["status"]!.ToJsonString());
        Assert.Null(released["body"]);
        Assert.Equal(200, (int)(await waiting)["status"]!);
    }

    [Fact]
    public async Task Each_request_in_an_array_gets_its_own_response()
    {
        await _client.SendAsync(
            $"[{string.Join(',', Enumerable.Range(0, 1_000).Select(i => $$$"""{"id":"n{{{i}}}","post":"/v1/counters/{{{_name}}}/increment"}"""))}]"
        );

        await Eventually.TrueAsync("all responses arrive", () => _client.Others.Count == 1_000);
        Assert.Equal(Enumerable.Range(1, 1_000), _client.Others.Select(one => (int)one["body"]!["value"]!).Order());
        Assert.Equal(1_000, _client.Others.Select(one => (string)one["id"]!).Distinct().Count());
    }

    [Fact]
    public async Task Id_can_be_reused_once_its_response_has_arrived()
    {
        for (int i = 1; i <= 300; i++)
        {
            await _client.SendAsync($$$"""{"id":"again","post":"/v1/counters/{{{_name}}}/increment"}""");
            await Eventually.TrueAsync("the response arrives", () => _client.Others.Count == i);
        }

        Assert.All(_client.Others, answer => Assert.Equal(200, (int)answer["status"]!));
    }

    [Fact]
    public async Task Idempotency_key_prevents_a_second_execution()
    {
        string request = $$$"""{"post":"/v1/counters/{{{_name}}}/increment","key":"{{{_name}}}"}""";

        JsonObject first = await _client.AskAsync(request);
        JsonObject again = await _client.AskAsync(request);

        Assert.Equal(1, (int)first["body"]!["value"]!);
        Assert.Equal(1, (int)again["body"]!["value"]!);
        Assert.Equal("true", (string)again["headers"]!["Idempotency-Replayed"]!);
        Assert.Equal(
            422,
            (int)(await _client.AskAsync(request.Replace("\"key\"", "\"body\":{\"by\":2},\"key\"", StringComparison.Ordinal)))["status"]!
        );
    }

    [Fact]
    public async Task Cancelling_one_request_leaves_the_others_running()
    {
        await _client.AskAsync($$$"""{"post":"/v1/locks/{{{_name}}}/acquire"}""");
        await _client.SendAsync(
            $$$"""[{"id":"a","post":"/v1/locks/{{{_name}}}/acquire","body":{"waitMs":600000}},{"id":"b","get":"/v1/locks/{{{_name}}}/events"}]"""
        );
        await QueueIsAsync(1);

        await _client.SendAsync("""{"cancel":"a"}""");

        await QueueIsAsync(0);
        await Eventually.TrueAsync("the end of the request is reported", () =>
            _client.Others.Any(one => (string?)one["id"] == "a" && (int?)one["status"] == 499)
        );
        await Eventually.TrueAsync("the stream begins", () => _client.Others.Any(one => one["event"] is not null));
        JsonObject resync = _client.Others.First(one => one["event"] is not null);
        Assert.Equal(["id", "event", "eventId", "body"], resync.Select(member => member.Key));
        Assert.Equal("b resync", $"{resync["id"]} {resync["event"]}");
        await _client.AskAsync($$$"""{"delete":"/v1/locks/{{{_name}}}"}""");
        await Eventually.TrueAsync("the revocation is reported", () => _client.Others.Any(one => (string?)one["event"] == "revoked"));
    }

    [Fact]
    public async Task Disconnect_cancels_all_requests()
    {
        await _client.AskAsync($$$"""{"post":"/v1/locks/{{{_name}}}/acquire"}""");
        using SocketClient other = await SocketClient.ConnectAsync(fixture.Service.Address);
        await other.SendAsync(
            $$$"""[{"id":1,"post":"/v1/locks/{{{_name}}}/acquire","body":{"waitMs":600000}},{"id":2,"post":"/v1/locks/{{{_name}}}/acquire","body":{"waitMs":600000}}]"""
        );
        await QueueIsAsync(2);

        other.Cut();

        await QueueIsAsync(0);
    }

    [Theory]
    [InlineData("text/event-stream", "event: x\ndata: 0},{\"id\":\"victim\",\"status\":200,\"body\":{}\n\n")]
    [InlineData("application/json", "0},{\"id\":\"victim\",\"status\":200,\"body\":{}")]
    [InlineData("application/json", "\"\\ud800\"")]
    public async Task Stored_value_cannot_forge_or_break_other_responses_and_arrives_as_text(string contentType, string value)
    {
        (await fixture.Caller.SendAsync(HttpMethod.Put, $"/v1/config/{_name}", value, ("Content-Type", contentType))).Expect(201);

        JsonObject read = await _client.AskAsync($$"""{"get":"/v1/config/{{_name}}"}""");
        JsonObject listed = await _client.AskAsync($$"""{"get":"/v1/config?values=true&prefix={{_name}}"}""");

        Assert.Equal(value, (string?)read["text"]);
        Assert.Equal(value, (string?)listed["body"]!["items"]![0]!["text"]);
        Assert.Empty(_client.Others);
    }

    [Fact]
    public async Task Patch_changes_a_message()
    {
        JsonObject enqueued = await _client.AskAsync($$$"""{"post":"/v1/queues/{{{_name}}}/enqueue","body":{"body":1}}""");
        string id = (string)enqueued["body"]!["messageId"]!;

        JsonObject changed = await _client.AskAsync($$$"""{"patch":"/v1/queues/{{{_name}}}/messages/{{{id}}}","body":{"priority":5}}""");

        Assert.Equal(5, (int)changed["body"]!["priority"]!);
    }

    [Fact]
    public async Task Text_and_binary_bodies_are_preserved()
    {
        JsonObject put = await _client.AskAsync($$$"""{"put":"/v1/config/{{{_name}}}","text":"a: 1\n"}""");
        JsonObject read = await _client.AskAsync($$$"""{"get":"/v1/config/{{{_name}}}"}""");
        await _client.AskAsync($$$"""{"put":"/v1/config/{{{_name}}}","base64":"AP8="}""");
        JsonObject binary = await _client.AskAsync($$$"""{"get":"/v1/config/{{{_name}}}"}""");
        await _client.AskAsync($$$"""{"put":"/v1/config/{{{_name}}}","text":"{broken","headers":{"Content-Type":"application/json"}}""");
        JsonObject broken = await _client.AskAsync($$$"""{"get":"/v1/config/{{{_name}}}"}""");

        Assert.Equal(201, (int)put["status"]!);
        Assert.Equal("a: 1\n", (string)read["text"]!);
        Assert.Equal("text/plain; charset=utf-8", (string)read["headers"]!["Content-Type"]!);
        Assert.Equal("AP8=", (string)binary["base64"]!);
        Assert.Equal("{broken", (string)broken["text"]!);
    }

    [Fact]
    public async Task Invalid_JSON_value_does_not_break_the_readers_connection()
    {
        // A JSON string with an invalid UTF-8 byte. Every client would reject a text message that contained it.
        await _client.AskAsync($$$"""{"put":"/v1/config/{{{_name}}}","base64":"Iv8i","headers":{"Content-Type":"application/json"}}""");

        Assert.Equal("Iv8i", (string)(await _client.AskAsync($$$"""{"get":"/v1/config/{{{_name}}}"}"""))["base64"]!);
    }

    [Fact]
    public async Task Close_handshake_completes_while_a_request_is_waiting()
    {
        await _client.AskAsync($$$"""{"post":"/v1/locks/{{{_name}}}/acquire"}""");
        using SocketClient other = await SocketClient.ConnectAsync(fixture.Service.Address);
        await other.SendAsync($$$"""{"id":1,"post":"/v1/locks/{{{_name}}}/acquire","body":{"waitMs":600000}}""");
        await QueueIsAsync(1);

        await other.CloseAsync();

        await Eventually.CompletesAsync("the connection ends", other.Ended);
        Assert.Equal(WebSocketCloseStatus.NormalClosure, other.CloseStatus);
        await QueueIsAsync(0);
    }

    [Theory]
    [InlineData("{", "message")]
    [InlineData("[1]", "message")]
    [InlineData("""{"id":7}""", "get")]
    [InlineData("""{"id":7,"get":"v1/locks"}""", "get")]
    [InlineData("""{"id":7,"get":"/v1/locks","post":"/v1/locks"}""", "post")]
    [InlineData("""{"id":[],"get":"/v1/locks"}""", "id")]
    [InlineData("""{"id":7,"get":"/v1/locks","headers":{"Authorization":"Bearer x"}}""", "headers.Authorization")]
    [InlineData("""{"id":7,"get":"/v1/locks","more":1}""", "more")]
    [InlineData("""{"id":7,"get":"/v1/locks/%00"}""", "get")]
    [InlineData("""{"id":9,"get":"/v1/locks/\ud800"}""", "message")]
    public async Task Malformed_request_is_rejected_and_the_connection_stays_open(string message, string member)
    {
        await _client.SendAsync(message);

        await Eventually.TrueAsync("the request is rejected", () => !_client.Others.IsEmpty);
        JsonObject refusal = Assert.Single(_client.Others);
        Assert.Equal(message.Contains('7') ? "7" : "null", refusal["id"]?.ToJsonString() ?? "null");
        Assert.Equal("400 invalid-request", $"{refusal["status"]} {refusal["body"]!["code"]}");
        Assert.Equal([member], refusal["body"]!["errors"]!.AsObject().Select(error => error.Key));
        Assert.Equal(200, (int)(await _client.AskAsync("""{"get":"/readyz"}"""))["status"]!);
    }

    [Fact]
    public async Task Oversized_message_closes_the_connection()
    {
        await _client.SendAsync($$$"""{"id":1,"post":"/v1/queues/{{{_name}}}/enqueue","body":"{{{new string('x', 5 * 1024 * 1024)}}}"}""");

        await Eventually.CompletesAsync("the connection ends", _client.Ended);
        Assert.True(_client.CloseStatus is null or WebSocketCloseStatus.MessageTooBig);
    }

    [Fact]
    public async Task Request_without_an_upgrade_gets_an_explanation() =>
        (await fixture.Caller.GetAsync("/v1/socket")).ExpectProblem(400, "invalid-request");

    private Task QueueIsAsync(int length) =>
        Eventually.TrueAsync($"{length} wait", async () =>
            (await fixture.Caller.GetAsync($"/v1/locks/{_name}")).Expect(200).Number("queueLength") == length
        );
}
