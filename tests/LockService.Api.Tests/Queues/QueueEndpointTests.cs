using System.Text.Json.Nodes;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Queues;

/// <summary>The HTTP contract of queues. The recipe tests cover their behavior.</summary>
public class QueueEndpointTests(ServiceFixture fixture)
{
    private readonly string _queue = $"/v1/queues/queue-{Guid.NewGuid():n}";

    [Fact]
    public async Task One_message_gets_one_id()
    {
        Response response = await EnqueueAsync("""{"body":{"a":1}}""");

        Assert.Equal(["messageId", "duplicate"], response.Expect(201).Json.Select(member => member.Key));
        Assert.NotEmpty(response.Text("messageId"));
    }

    [Fact]
    public async Task Batch_gets_ids_in_order_and_is_delivered_in_that_order()
    {
        Response response = await EnqueueAsync("""{"messages":[{"body":1},{"body":2},{"body":3}]}""");

        Assert.Equal(["messageIds", "duplicates"], response.Expect(201).Json.Select(member => member.Key));
        IReadOnlyList<JsonNode> messages = await DequeueAsync("""{"max":10}""");
        Assert.Equal(
            response.Json["messageIds"]!.AsArray().Select(id => (string)id!),
            messages.Select(message => (string)message["messageId"]!)
        );
        Assert.Equal([1, 2, 3], messages.Select(message => (int)message["body"]!));
    }

    [Fact]
    public async Task Null_body_next_to_messages_counts_as_omitted()
    {
        (await EnqueueAsync("""{"body":null,"priority":0,"ttlMs":null,"messages":[{"body":1}]}""")).Expect(201);

        Assert.Equal(1, (int)Assert.Single(await DequeueAsync())["body"]!);
    }

    [Theory]
    [InlineData("null")]
    [InlineData("\"\\u00e9\"")]
    [InlineData("1.000000000000000000000000000001")]
    [InlineData("""{ "b" : [ 1 , {} ], "a" : false }""")]
    public async Task Message_body_is_preserved_exactly(string body)
    {
        (await EnqueueAsync($$"""{"body":{{body}}}""")).Expect(201);

        Response response = await fixture.Caller.PostAsync($"{_queue}/dequeue");

        Assert.Contains($"\"body\":{body},", response.Expect(200).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_body_may_have_256_KiB()
    {
        string text = new('x', (256 * 1024) - 2);

        (await EnqueueAsync($$"""{"body":"{{text}}"}""")).Expect(201);

        Assert.Equal(text, (string)Assert.Single(await DequeueAsync())["body"]!);
    }

    [Fact]
    public async Task Dequeued_message_has_the_documented_fields()
    {
        await EnqueueAsync("""{"body":1}""");

        JsonNode message = Assert.Single(await DequeueAsync("""{"leaseMs":45000}"""));

        Assert.Equal(
            ["messageId", "leaseId", "body", "priority", "deliveryCount", "enqueuedAt", "leaseMs"],
            message.AsObject().Select(member => member.Key)
        );
        Assert.Equal(0, (int)message["priority"]!);
        Assert.Equal(1, (int)message["deliveryCount"]!);
        Assert.Equal(45_000, (int)message["leaseMs"]!);
        Assert.Matches(@"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$", (string)message["enqueuedAt"]!);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("""{"waitMs":200}""")]
    public async Task A_queue_without_messages_gives_an_empty_list(string? json) => Assert.Empty(await DequeueAsync(json));

    [Fact]
    public async Task A_consumer_that_waits_gets_the_next_message()
    {
        Task<IReadOnlyList<JsonNode>> waiting = DequeueAsync("""{"waitMs":60000}""");

        await EnqueueAsync("""{"body":"late"}""");

        Assert.Equal("late", (string)Assert.Single(await Eventually.CompletesAsync("the message is delivered", waiting))["body"]!);
    }

    [Fact]
    public async Task Acknowledged_message_is_not_redelivered()
    {
        await EnqueueAsync("""{"body":1}""");
        string lease = "";

        await Eventually.TrueAsync("the message is acknowledged before its lease expires", async () =>
        {
            lease = (string)Assert.Single(await DequeueAsync("""{"leaseMs":500,"waitMs":30000}"""))["leaseId"]!;
            return (await AckAsync(lease)).Body == """{"acked":1,"lost":[]}""";
        });

        Assert.Empty(await DequeueAsync("""{"waitMs":1500}"""));
        Assert.Equal(lease, (string?)(await AckAsync(lease)).ExpectProblem(410, "lease-lost").Json["lost"]?[0]);
    }

    [Fact]
    public async Task Message_is_redelivered_when_its_lease_expires()
    {
        await EnqueueAsync("""{"body":1}""");
        string first = (string)Assert.Single(await DequeueAsync("""{"leaseMs":500}"""))["leaseId"]!;

        JsonNode again = Assert.Single(await DequeueAsync("""{"waitMs":30000}"""));

        Assert.Equal(2, (int)again["deliveryCount"]!);
        (await AckAsync(first)).ExpectProblem(410, "lease-lost");
        (await AckAsync((string)again["leaseId"]!)).Expect(200);
    }

    [Fact]
    public async Task Lost_leases_among_several_are_listed()
    {
        await EnqueueAsync("""{"body":1}""");
        string lease = (string)Assert.Single(await DequeueAsync())["leaseId"]!;

        Response acked = await AckAsync(UnknownLeases.OfMessage, lease, lease);

        Assert.Equal($$"""{"acked":1,"lost":["{{UnknownLeases.OfMessage}}"]}""", acked.Expect(200).Body);
    }

    [Theory]
    [InlineData("x")]
    [InlineData("../../locks/a")]
    [InlineData("\u00e9")]
    public async Task Malformed_lease_id_is_a_bad_request(string lease) => (await AckAsync(lease)).ExpectProblem(400, "invalid-request");

    private Task<Response> EnqueueAsync(string json) => fixture.Caller.PostAsync($"{_queue}/enqueue", json);

    private Task<Response> AckAsync(params string[] leases) =>
        fixture.Caller.PostAsync($"{_queue}/ack", $$"""{"leaseIds":[{{string.Join(',', leases.Select(lease => $"\"{lease}\""))}}]}""");

    private async Task<IReadOnlyList<JsonNode>> DequeueAsync(string? json = null)
    {
        Response response = await fixture.Caller.PostAsync($"{_queue}/dequeue", json);
        return [.. response.Expect(200).Json["messages"]!.AsArray().Select(message => message!)];
    }
}
