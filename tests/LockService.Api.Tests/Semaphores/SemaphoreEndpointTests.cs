using System.Text.Json.Nodes;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Semaphores;

/// <summary>The HTTP contract of semaphores. The recipe tests cover their behavior.</summary>
public class SemaphoreEndpointTests(ServiceFixture fixture)
{
    private readonly string _semaphore = $"/v1/semaphores/semaphore-{Guid.NewGuid():n}";

    [Fact]
    public async Task Acquire_returns_the_documented_fields_and_the_holder_is_visible()
    {
        Response granted = (
            await PostAsync("acquire", """{"permits":2,"limit":5,"ttlMs":45000,"owner":"me","metadata":{"job":"42"}}""")
        ).Expect(200);

        Assert.Equal(
            ["name", "permits", "leaseId", "fencingToken", "owner", "ttlMs", "waitedMs", "acquiredAt", "expiresAt"],
            granted.Json.Select(member => member.Key)
        );
        Assert.Equal((2, 45_000), (granted.Number("permits"), granted.Number("ttlMs")));
        Response state = (await fixture.Caller.GetAsync(_semaphore)).Expect(200);
        Assert.Equal(
            ["name", "limit", "available", "holders", "waiters", "queueLength", "holderCount", "inUse"],
            state.Json.Select(member => member.Key)
        );
        Assert.Equal((5, 3), (state.Number("limit"), state.Number("available")));
        JsonObject holder = state.Json["holders"]![0]!.AsObject();
        Assert.Equal(
            ["owner", "permits", "fencingToken", "acquiredAt", "remainingMs", "metadata", "holderId"],
            holder.Select(member => member.Key)
        );
        Response lease = (await fixture.Caller.GetAsync($"/v1/leases/{granted.Text("leaseId")}")).Expect(200);
        Assert.Equal(("semaphore", 2, false), (lease.Text("kind"), lease.Number("permits"), lease.Json.ContainsKey("mode")));
        (await PostAsync("renew", $$"""{"leaseId":"{{granted.Text("leaseId")}}"}""")).Expect(200);
        (await PostAsync("release", $$"""{"leaseId":"{{granted.Text("leaseId")}}"}""")).Expect(204);
        (await PostAsync("release", $$"""{"leaseId":"{{granted.Text("leaseId")}}"}""")).ExpectProblem(410, "lease-lost");
        (await fixture.Caller.GetAsync(_semaphore)).ExpectProblem(404, "not-found");
    }

    [Fact]
    public async Task Acquire_with_the_current_lease_id_returns_it_without_more_permits()
    {
        Response granted = (await PostAsync("acquire", """{"permits":2,"limit":2,"ttlMs":45000}""")).Expect(200);

        Response again = (await PostAsync("acquire", $$"""{"leaseId":"{{granted.Text("leaseId")}}","ttlMs":60000}""")).Expect(200);

        Assert.Equal((granted.Text("leaseId"), 2, 60_000), (again.Text("leaseId"), again.Number("permits"), again.Number("ttlMs")));
        Assert.Single((await fixture.Caller.GetAsync(_semaphore)).Json["holders"]!.AsArray());
        (await PostAsync("release", $$"""{"leaseId":"{{granted.Text("leaseId")}}"}""")).Expect(204);
        (await PostAsync("acquire", $$"""{"leaseId":"{{granted.Text("leaseId")}}"}""")).ExpectProblem(410, "lease-lost");
    }

    [Fact]
    public async Task Failed_acquire_reports_its_cause()
    {
        (await PostAsync("acquire")).ExpectProblem(404, "not-found");
        (await PutAsync("""{"limit":2}""")).Expect(200);
        (await PostAsync("acquire", """{"permits":2}""")).Expect(200);

        Response refused = await PostAsync("acquire", """{"waitMs":100}""");
        refused.ExpectProblem(409, "no-permits");
        Assert.Equal((2, 0, 0), (refused.Number("limit"), refused.Number("available"), refused.Number("queueLength")));
        Assert.Single(refused.Json["holders"]!.AsArray());
        Assert.True(refused.Number("retryAfterMs") > 0);
        Assert.True(refused.Headers.ContainsKey("Retry-After"));
        Response other = await PostAsync("acquire", """{"limit":3}""");
        other.ExpectProblem(409, "limit-mismatch");
        Assert.Equal(2, other.Number("limit"));
        (await PostAsync("acquire", """{"permits":3}""")).ExpectProblem(400, "invalid-request").ExpectErrors("permits");
    }

    [Theory]
    [InlineData("""{"permits":3,"waitMs":600000}""", "was lowered to 2 while the request waited for 3 permits.")]
    [InlineData("""{"permits":3,"waitMs":600000,"limit":3}""", "is now 2, but the request specifies a limit of 3.")]
    public async Task Waiter_that_exceeds_a_lowered_limit_is_rejected_with_the_cause(string body, string cause)
    {
        (await PutAsync("""{"limit":3}""")).Expect(200);
        (await PostAsync("acquire", """{"ttlMs":600000}""")).Expect(200);
        Task<Response> waiting = PostAsync("acquire", body);
        await Eventually.TrueAsync("the request waits", async () => (await fixture.Caller.GetAsync(_semaphore)).Number("queueLength") == 1);

        (await PutAsync("""{"limit":2}""")).Expect(200);

        Response rejected = await Eventually.CompletesAsync("the wait ends", waiting);
        Assert.Equal(2, rejected.ExpectProblem(409, "limit-mismatch").Number("limit"));
        Assert.EndsWith(cause, rejected.Text("detail"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Semaphore_is_updated_conditionally_and_deleted()
    {
        string tag = (await PutAsync("""{"limit":2}""", ("If-None-Match", "*"))).Expect(200).Headers["ETag"];
        (await PutAsync("""{"limit":3}""", ("If-None-Match", "*"))).ExpectProblem(412, "precondition-failed");
        Assert.Equal(tag, (await fixture.Caller.GetAsync(_semaphore)).Headers["ETag"]);
        (await fixture.Caller.SendAsync(HttpMethod.Get, _semaphore, null, ("If-None-Match", tag))).Expect(304);
        string next = (await PutAsync("""{"limit":3}""", ("If-Match", tag))).Expect(200).Headers["ETag"];
        (await PutAsync("""{"limit":4}""", ("If-Match", tag))).ExpectProblem(412, "precondition-failed");
        (await fixture.Caller.SendAsync(HttpMethod.Get, _semaphore, null, ("If-None-Match", tag))).Expect(200);
        string lease = (await PostAsync("acquire", """{"limit":3}""")).Expect(200).Text("leaseId");

        Assert.Equal("1", (await DeleteAsync("")).ExpectProblem(409, "in-use").Headers["Retry-After"]);
        (await DeleteAsync("?force=true", ("If-Match", tag))).ExpectProblem(412, "precondition-failed");
        (await DeleteAsync("?force=true", ("If-Match", next))).Expect(204);

        (await PostAsync("renew", $$"""{"leaseId":"{{lease}}"}""")).ExpectProblem(410, "lease-lost");
        (await fixture.Caller.GetAsync(_semaphore)).ExpectProblem(404, "not-found");
        (await DeleteAsync("")).ExpectProblem(404, "not-found");
    }

    [Fact]
    public async Task Replay_returns_the_original_settings_despite_later_changes()
    {
        (string, string) key = ("Idempotency-Key", _semaphore);
        Response first = (await PutAsync("""{"limit":1}""", key)).Expect(200);
        (await PutAsync("""{"limit":9}""")).Expect(200);
        Response changed = (await PutAsync("""{"limit":1}""", key)).Expect(200);
        (await DeleteAsync("")).Expect(204);

        Response removed = (await PutAsync("""{"limit":1}""", key)).Expect(200);

        Assert.All([changed, removed], again =>
        {
            Assert.Equal(first.Headers["ETag"], again.Headers["ETag"]);
            Assert.Equal(first.Json.ToJsonString(), again.Json.ToJsonString());
        });
    }

    [Fact]
    public async Task List_has_configured_semaphores_and_those_in_use()
    {
        string prefix = $"list-{Guid.NewGuid():n}";
        (await fixture.Caller.SendAsync(HttpMethod.Put, $"/v1/semaphores/{prefix}-b", """{"limit":2}""")).Expect(200);
        (await fixture.Caller.PostAsync($"/v1/semaphores/{prefix}-a/acquire", """{"limit":1}""")).Expect(200);

        Response all = (await fixture.Caller.GetAsync($"/v1/semaphores?prefix={prefix}")).Expect(200);
        Response first = (await fixture.Caller.GetAsync($"/v1/semaphores?prefix={prefix}&limit=1")).Expect(200);

        Assert.Equal(
            [(0, $"{prefix}-a"), (2, $"{prefix}-b")],
            all.Json["items"]!.AsArray().Select(item => ((int)item!["available"]!, (string)item["name"]!))
        );
        Assert.Equal($"{prefix}-a", first.Text("next"));
    }

    [Fact]
    public async Task Semaphore_stream_reports_each_change()
    {
        using EventReader events = await EventReader.OpenAsync(fixture.Service.Http, $"{_semaphore}/events");
        Assert.Equal(0, (int)(await events.NextAsync()).Data["limit"]!);
        string lease = (await PostAsync("acquire", """{"permits":2,"limit":5,"owner":"me"}""")).Expect(200).Text("leaseId");
        ReceivedEvent acquired = await events.NextAsync();
        (await PostAsync("release", $$"""{"leaseId":"{{lease}}"}""")).Expect(204);
        ReceivedEvent released = await events.NextAsync();
        if (released.Event == "renewed")
        {
            // The service renews a grant that took more than a second before it returns the grant.
            released = await events.NextAsync();
        }

        Assert.Equal(["acquired", "released"], [acquired.Event, released.Event]);
        Assert.Equal(["name", "owner", "permits", "fencingToken", "remainingMs"], acquired.Data.Select(member => member.Key));
        Assert.Equal(["name", "owner", "permits", "fencingToken"], released.Data.Select(member => member.Key));
    }

    [Theory]
    [InlineData("""{"permits":0}""", "permits")]
    [InlineData("""{"permits":6,"limit":5}""", "permits")]
    [InlineData("""{"limit":0}""", "limit")]
    [InlineData("""{"limit":1000001}""", "limit")]
    [InlineData("""{"limit":5,"ttlMs":1}""", "ttlMs")]
    [InlineData("""{"limit":5,"waitMs":600001}""", "waitMs")]
    [InlineData("""{"limit":5,"owner":""}""", "owner")]
    [InlineData("""{"limit":5,"mode":"shared"}""", "mode")]
    public async Task Invalid_acquire_is_rejected_and_changes_nothing(string body, string member)
    {
        (await PostAsync("acquire", body)).ExpectProblem(400, "invalid-request").ExpectErrors(member);
        (await fixture.Caller.GetAsync(_semaphore)).ExpectProblem(404, "not-found");
    }

    [Theory]
    [InlineData("{}", "limit")]
    [InlineData("""{"limit":0}""", "limit")]
    public async Task Invalid_settings_are_rejected_and_change_nothing(string body, string member)
    {
        (await PutAsync(body)).ExpectProblem(400, "invalid-request").ExpectErrors(member);
        (await fixture.Caller.GetAsync(_semaphore)).ExpectProblem(404, "not-found");
    }

    [Theory]
    [InlineData("?force=yes")]
    [InlineData("?force=true&force=true")]
    [InlineData("?because=x")]
    public async Task Invalid_delete_is_rejected(string query) => (await DeleteAsync(query)).ExpectProblem(400, "invalid-request");

    private Task<Response> PostAsync(string verb, string? body = null) => fixture.Caller.PostAsync($"{_semaphore}/{verb}", body);

    private Task<Response> PutAsync(string body, params (string, string)[] headers) =>
        fixture.Caller.SendAsync(HttpMethod.Put, _semaphore, body, headers);

    private Task<Response> DeleteAsync(string query, params (string, string)[] headers) =>
        fixture.Caller.SendAsync(HttpMethod.Delete, _semaphore + query, null, headers);
}
