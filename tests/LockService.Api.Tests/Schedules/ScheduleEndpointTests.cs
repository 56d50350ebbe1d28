using System.Text.Json.Nodes;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Schedules;

/// <summary>Schedules as the contract shows them.</summary>
[Collection(SharedService.Name)]
public sealed class ScheduleEndpointTests(ServiceFixture fixture)
{
    private readonly string _name = $"schedule-{Guid.NewGuid():n}";

    private string Path => $"/v1/schedules/{_name}";

    [Fact]
    public async Task An_interval_enqueues_one_message_after_the_other()
    {
        string schedule = $$"""{"queue":"{{_name}}","message":{"body":{"job":1},"priority":3},"everyMs":500}""";

        Answer set = (await PutAsync(schedule)).Expect(200);
        Answer messages = (await fixture.Caller.PostAsync($"/v1/queues/{_name}/dequeue", """{"waitMs":20000}""")).Expect(200);

        Assert.Equal(
            ["name", "queue", "message", "everyMs", "missed", "nextAt", "lastAt", "lastMessageId"],
            set.Json.Select(member => member.Key)
        );
        Assert.Equal(
            (_name, "once", 500, null, null),
            (set.Text("name"), set.Text("missed"), set.Number("everyMs"), set.Json["lastAt"], set.Json["lastMessageId"])
        );
        Assert.Equal("""{"job":1}""", set.Json["message"]!["body"]!.ToJsonString());
        JsonNode message = Assert.Single(messages.Json["messages"]!.AsArray())!;
        Assert.Equal(("""{"job":1}""", 3), (message["body"]!.ToJsonString(), (int)message["priority"]!));
        await Eventually.TrueAsync("the schedule tells of a later message", async () =>
            (await fixture.Caller.GetAsync(Path)).Expect(200) is var state
            && state.Json["lastMessageId"] is { } last
            && (string)last! != (string)message["messageId"]!
        );
        (await DeleteAsync()).Expect(204);
    }

    [Fact]
    public async Task A_cron_expression_tells_its_next_time_in_its_time_zone()
    {
        Answer set = (
            await PutAsync(
                $$"""{"queue":"{{_name}}","message":{"body":null},"cron":"30 2 * * *","timeZone":"Asia/Tokyo","missed":"skip"}"""
            )
        ).Expect(200);

        Assert.Equal(
            (17, 30, 0),
            set.Json["nextAt"]!.GetValue<DateTimeOffset>() is var next ? (next.Hour, next.Minute, next.Second) : default
        );
        Assert.Equal(("30 2 * * *", "Asia/Tokyo", "skip"), (set.Text("cron"), set.Text("timeZone"), set.Text("missed")));
        Answer list = (await fixture.Caller.GetAsync($"/v1/schedules?prefix={_name}")).Expect(200);
        Assert.Equal(set.Json.ToJsonString(), Assert.Single(list.Json["items"]!.AsArray())!.ToJsonString());
        (await DeleteAsync()).Expect(204);
        (await DeleteAsync()).ExpectProblem(404, "not-found");
        (await fixture.Caller.GetAsync(Path)).ExpectProblem(404, "not-found");
    }

    [Fact]
    public async Task A_repeated_request_is_answered_as_the_first_one()
    {
        string schedule = $$"""{"queue":"{{_name}}","message":{"body":1},"everyMs":3600000}""";
        (string, string) key = ("Idempotency-Key", _name);

        Answer first = (await fixture.Caller.SendAsync(HttpMethod.Put, Path, schedule, key)).Expect(200);
        (await DeleteAsync()).Expect(204);
        Answer again = (await fixture.Caller.SendAsync(HttpMethod.Put, Path, schedule, key)).Expect(200);

        Assert.Equal(first.Body, again.Body);
        (await fixture.Caller.GetAsync(Path)).Expect(404);
    }

    [Theory]
    [InlineData("""{"message":{"body":1},"everyMs":500}""", "queue")]
    [InlineData("""{"queue":"q","everyMs":500}""", "message")]
    [InlineData("""{"queue":"q","message":{},"everyMs":500}""", "message.body")]
    [InlineData("""{"queue":"q","message":{"body":1}}""", "cron")]
    [InlineData("""{"queue":"q","message":{"body":1},"everyMs":500,"cron":"* * * * *"}""", "cron")]
    [InlineData("""{"queue":"q","message":{"body":1},"everyMs":499}""", "everyMs")]
    [InlineData("""{"queue":"q","message":{"body":1},"cron":"61 * * * *"}""", "cron")]
    [InlineData("""{"queue":"q","message":{"body":1},"cron":"0 0 30 2 *"}""", "cron")]
    [InlineData("""{"queue":"q","message":{"body":1},"cron":"* * * * *","timeZone":"Mars/Olympus"}""", "timeZone")]
    [InlineData("""{"queue":"q","message":{"body":1},"cron":"* * * * *","timeZone":"../../../dev/zero"}""", "timeZone")]
    [InlineData("""{"queue":"q","message":{"body":1},"everyMs":500,"timeZone":"UTC"}""", "timeZone")]
    [InlineData("""{"queue":"q","message":{"body":1},"everyMs":500,"missed":"twice"}""", "missed")]
    public async Task Bad_input_is_refused_and_makes_no_schedule(string body, string member)
    {
        Answer refused = await PutAsync(body);

        refused.ExpectProblem(400, "invalid-request").ExpectErrors(member);
        (await fixture.Caller.GetAsync(Path)).Expect(404);
    }

    [Fact]
    public async Task A_message_that_is_too_large_is_refused() =>
        (await PutAsync($$"""{"queue":"q","message":{"body":"{{new string('x', 16 * 1024)}}"},"everyMs":500}"""))
            .ExpectProblem(413, "too-large")
            .ExpectErrors("message.body");

    private Task<Answer> PutAsync(string body) => fixture.Caller.SendAsync(HttpMethod.Put, Path, body);

    private Task<Answer> DeleteAsync() => fixture.Caller.SendAsync(HttpMethod.Delete, Path, null);
}
