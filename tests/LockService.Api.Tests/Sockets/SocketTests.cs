using System.Net.WebSockets;
using System.Text.Json.Nodes;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Sockets;

/// <summary>What is special about requests that come through a socket. That they are served like all others is tested with the endpoints.</summary>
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
    public async Task Requests_are_answered_when_they_are_ready_and_in_any_order()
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
    public async Task An_array_has_many_requests_and_each_its_own_answer()
    {
        await _client.SendAsync(
            $"[{string.Join(',', Enumerable.Range(0, 1_000).Select(i => $$$"""{"id":"n{{{i}}}","post":"/v1/counters/{{{_name}}}/increment"}"""))}]"
        );

        await Eventually.TrueAsync("all are answered", () => _client.Others.Count == 1_000);
        Assert.Equal(Enumerable.Range(1, 1_000), _client.Others.Select(one => (int)one["body"]!["value"]!).Order());
        Assert.Equal(1_000, _client.Others.Select(one => (string)one["id"]!).Distinct().Count());
    }

    [Fact]
    public async Task An_id_may_be_used_again_as_soon_as_its_answer_is_there()
    {
        for (int i = 1; i <= 300; i++)
        {
            await _client.SendAsync($$$"""{"id":"again","post":"/v1/counters/{{{_name}}}/increment"}""");
            await Eventually.TrueAsync("it is answered", () => _client.Others.Count == i);
        }

        Assert.All(_client.Others, answer => Assert.Equal(200, (int)answer["status"]!));
    }

    [Fact]
    public async Task A_key_keeps_a_request_from_being_carried_out_twice()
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
    public async Task One_request_is_hung_up_and_the_others_go_on()
    {
        await _client.AskAsync($$$"""{"post":"/v1/locks/{{{_name}}}/acquire"}""");
        await _client.SendAsync(
            $$$"""[{"id":"a","post":"/v1/locks/{{{_name}}}/acquire","body":{"waitMs":600000}},{"id":"b","get":"/v1/locks/{{{_name}}}/events"}]"""
        );
        await QueueIsAsync(1);

        await _client.SendAsync("""{"cancel":"a"}""");

        await QueueIsAsync(0);
        await Eventually.TrueAsync("its end is told", () =>
            _client.Others.Any(one => (string?)one["id"] == "a" && (int?)one["status"] == 499)
        );
        await Eventually.TrueAsync("the stream begins", () => _client.Others.Any(one => one["event"] is not null));
        JsonObject resync = _client.Others.First(one => one["event"] is not null);
        Assert.Equal(["id", "event", "eventId", "body"], resync.Select(member => member.Key));
        Assert.Equal("b resync", $"{resync["id"]} {resync["event"]}");
        await _client.AskAsync($$$"""{"delete":"/v1/locks/{{{_name}}}"}""");
        await Eventually.TrueAsync("the break is told", () => _client.Others.Any(one => (string?)one["event"] == "broken"));
    }

    [Fact]
    public async Task Whoever_leaves_hangs_up_all_that_he_asked()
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

    [Fact]
    public async Task What_is_no_JSON_and_an_unknown_type_of_body_come_as_they_are()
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
    public async Task What_only_looks_like_JSON_does_not_end_the_readers_connection()
    {
        // A text with a byte that no UTF-8 has. A message with it would be refused by every client.
        await _client.AskAsync($$$"""{"put":"/v1/config/{{{_name}}}","base64":"Iv8i","headers":{"Content-Type":"application/json"}}""");

        Assert.Equal("Iv8i", (string)(await _client.AskAsync($$$"""{"get":"/v1/config/{{{_name}}}"}"""))["base64"]!);
    }

    [Fact]
    public async Task Whoever_closes_the_connection_while_he_waits_is_answered_that_it_is_closed()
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
    public async Task What_is_no_request_is_refused_and_the_connection_goes_on(string message, string member)
    {
        await _client.SendAsync(message);

        await Eventually.TrueAsync("it is refused", () => !_client.Others.IsEmpty);
        JsonObject refusal = Assert.Single(_client.Others);
        Assert.Equal(message.Contains('7') ? "7" : "null", refusal["id"]?.ToJsonString() ?? "null");
        Assert.Equal("400 invalid-request", $"{refusal["status"]} {refusal["body"]!["code"]}");
        Assert.Equal([member], refusal["body"]!["errors"]!.AsObject().Select(error => error.Key));
        Assert.Equal(200, (int)(await _client.AskAsync("""{"get":"/readyz"}"""))["status"]!);
    }

    [Fact]
    public async Task A_message_that_is_too_long_ends_the_connection()
    {
        await _client.SendAsync($$$"""{"id":1,"post":"/v1/queues/{{{_name}}}/enqueue","body":"{{{new string('x', 5 * 1024 * 1024)}}}"}""");

        await Eventually.CompletesAsync("the connection ends", _client.Ended);
        Assert.True(_client.CloseStatus is null or WebSocketCloseStatus.MessageTooBig);
    }

    [Fact]
    public async Task A_request_without_an_upgrade_is_told_what_to_do() =>
        (await fixture.Caller.GetAsync("/v1/socket")).ExpectProblem(400, "invalid-request");

    private Task QueueIsAsync(int length) =>
        Eventually.TrueAsync($"{length} wait", async () =>
            (await fixture.Caller.GetAsync($"/v1/locks/{_name}")).Expect(200).Number("queueLength") == length
        );
}
