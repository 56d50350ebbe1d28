using System.Text.Json.Nodes;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Requests;

/// <summary>An id that was sent to the wrong place is named for what it is, and is not reported as a lost lease.</summary>
public sealed class LeaseIdValidatorTests(ServiceFixture fixture)
{
    private readonly string _name = $"mix-{Guid.NewGuid():n}";

    [Theory]
    [InlineData(
        "lock",
        "POST locks/other/renew",
        """{"leaseId":"ID"}""",
        "leaseId belongs to the lock 'NAME', but was sent to the lock 'other'"
    )]
    [InlineData("lock", "POST locks/other/acquire", """{"leaseId":"ID"}""", "belongs to the lock 'NAME'")]
    [InlineData("lock", "POST semaphores/NAME/release", """{"leaseId":"ID"}""", "but was sent to the semaphore 'NAME'")]
    [InlineData("lock", "POST elections/NAME/resign", """{"leaseId":"ID"}""", "but was sent to the election 'NAME'")]
    [InlineData("lock", "POST groups/NAME/leave", """{"leaseId":"ID"}""", "but was sent to the group 'NAME'")]
    [InlineData("lock", "PUT once/NAME", """{"leaseId":"ID","value":1}""", "belongs to the lock 'NAME'")]
    [InlineData(
        "lock",
        "POST queues/NAME/ack",
        """{"leaseIds":["ID"]}""",
        "leaseIds[0] belongs to the lock 'NAME', not to a queue message"
    )]
    [InlineData("lock", "GET queues/NAME/messages/ID", null, "messageId is a lease id")]
    [InlineData("token", "POST locks/NAME/renew", """{"leaseId":"ID"}""", "fencing token")]
    [InlineData("message", "POST queues/NAME/ack", """{"leaseIds":["ID"]}""", "leaseIds[0] is a messageId")]
    [InlineData(
        "message",
        "POST queues/NAME/nack",
        $$"""{"leaseIds":["{{UnknownLeases.OfMessage}}","ID"]}""",
        "leaseIds[1] is a messageId"
    )]
    [InlineData("message", "POST queues/NAME/extend", """{"leaseIds":["ID"]}""", "is a messageId")]
    [InlineData(
        "message",
        "POST transactions",
        """{"then":[{"ack":{"queue":"NAME","leaseIds":["ID"]}}]}""",
        "then[0].ack.leaseIds[0] is a messageId"
    )]
    [InlineData("delivery", "POST locks/NAME/release", """{"leaseId":"ID"}""", "is the lease of a queue message")]
    [InlineData("delivery", "POST leases/renew", """{"leaseIds":["ID"]}""", "is the lease of a queue message")]
    [InlineData("delivery", "GET leases/ID", null, "is the lease of a queue message")]
    [InlineData("delivery", "PUT config/NAME?leaseId=ID", "1", "is the lease of a queue message")]
    [InlineData(
        "delivery",
        "POST transactions",
        """{"if":[{"lease":"ID"}],"then":[{"read":{"counter":"NAME"}}]}""",
        "if[0].lease is the lease of a queue message"
    )]
    [InlineData("delivery", "DELETE queues/NAME/messages/ID", null, "messageId is a lease id")]
    [InlineData("truncated", "POST locks/NAME/acquire", """{"leaseId":"ID"}""", "is a text of 23 characters")]
    [InlineData("truncated", "POST locks/NAME/verify", """{"leaseId":"ID"}""", "is a text of 23 characters")]
    [InlineData("truncated", "PUT config/NAME?leaseId=ID", "1", "is a text of 23 characters")]
    [InlineData(
        "truncated",
        "POST transactions",
        """{"if":[{"lease":"ID"}],"then":[{"read":{"counter":"NAME"}}]}""",
        "is a text of 23 characters"
    )]
    [InlineData("truncated", "POST transactions", """{"then":[{"release":{"leaseId":"ID"}}]}""", "is a text of 23 characters")]
    [InlineData(
        "truncated",
        "POST transactions",
        """{"then":[{"ack":{"queue":"NAME","leaseIds":["ID"]}}]}""",
        "is a text of 23 characters"
    )]
    public async Task Misplaced_id_is_rejected_with_what_it_is(string kind, string request, string? body, string expected)
    {
        string id = await CreateAsync(kind);
        string? Fill(string? text) => text?.Replace("NAME", _name, StringComparison.Ordinal).Replace("ID", id, StringComparison.Ordinal);
        string[] line = Fill(request)!.Split(' ');

        Response response = await fixture.Caller.SendAsync(HttpMethod.Parse(line[0]), $"/v1/{line[1]}", Fill(body));

        Assert.Contains(Fill(expected)!, response.ExpectProblem(400, "invalid-request").Text("detail"), StringComparison.Ordinal);
        Assert.DoesNotContain(kind is "token" or "message" ? id : LeaseSecret.Of(id), response.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Lease_from_another_queue_is_lost_and_the_error_mentions_that_possibility()
    {
        Response response = await fixture.Caller.PostAsync(
            "/v1/queues/other/ack",
            $$"""{"leaseIds":["{{await CreateAsync("delivery")}}"]}"""
        );

        Assert.Contains("another queue", response.ExpectProblem(410, "lease-lost").Text("detail"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Verify_calls_the_lease_of_another_lock_invalid()
    {
        Response response = await fixture.Caller.PostAsync("/v1/locks/other/verify", $$"""{"leaseId":"{{await CreateAsync("lock")}}"}""");

        Assert.False((bool)response.Expect(200).Json["valid"]!);
    }

    private async Task<string> CreateAsync(string kind)
    {
        if (kind == "truncated")
        {
            return (await CreateAsync("lock")).Split('.')[0];
        }

        if (kind is "lock" or "token")
        {
            Response grant = (await fixture.Caller.PostAsync($"/v1/locks/{_name}/acquire")).Expect(200);
            return grant.Json[kind == "lock" ? "leaseId" : "fencingToken"]!.ToString();
        }

        (await fixture.Caller.PostAsync($"/v1/queues/{_name}/enqueue", """{"body":1}""")).Expect(201);
        JsonNode message = (await fixture.Caller.PostAsync($"/v1/queues/{_name}/dequeue")).Expect(200).Json["messages"]![0]!;
        return (string)message[kind == "message" ? "messageId" : "leaseId"]!;
    }
}
