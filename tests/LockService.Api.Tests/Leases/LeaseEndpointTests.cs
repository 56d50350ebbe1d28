using System.Text.Json.Nodes;
using LockService.Api.Requests;
using LockService.Testing;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.Api.Tests.Leases;

/// <summary>The HTTP contract of lock lists, verification and the lease endpoints. The recipe tests cover their behavior.</summary>
public sealed class LeaseEndpointTests(ServiceFixture fixture)
{
    private readonly string _name = $"lease-{Guid.NewGuid():n}";

    private string Lock => $"/v1/locks/{_name}";

    [Fact]
    public async Task Lock_list_has_the_documented_fields()
    {
        Response granted = (await AcquireAsync("""{"owner":"me","metadata":{"job":"42"}}""")).Expect(200);
        await fixture.Caller.PostAsync($"{Lock}.2/acquire");

        Response page = await fixture.Caller.GetAsync($"/v1/locks?prefix={_name}&limit=1");
        Response next = await fixture.Caller.GetAsync($"/v1/locks?prefix={_name}&after={_name}");

        Assert.Equal(["items", "next"], page.Expect(200).Json.Select(member => member.Key));
        Assert.Equal(_name, page.Text("next"));
        var item = Assert.Single(page.Json["items"]!.AsArray())!.AsObject();
        Assert.Equal(["name", "held", "mode", "holders", "queueLength", "holderCount"], item.Select(member => member.Key));
        var holder = Assert.Single(item["holders"]!.AsArray())!.AsObject();
        Assert.Equal(
            ["owner", "mode", "fencingToken", "acquiredAt", "remainingMs", "metadata", "holderId"],
            holder.Select(member => member.Key)
        );
        Assert.Equal(granted.Number("fencingToken"), (long)holder["fencingToken"]!);
        Assert.Equal($"{_name}.2", (string)Assert.Single(next.Json["items"]!.AsArray())!["name"]!);
        Assert.True(next.Json.ContainsKey("next") && next.Json["next"] is null);
        LeaseSecret.AssertAbsent(granted.Text("leaseId"), page.Body);
    }

    [Theory]
    [InlineData("limit=0", "limit")]
    [InlineData("limit=1001", "limit")]
    [InlineData("limit=x", "limit")]
    [InlineData("prefix=a*b", "prefix")]
    [InlineData("after=..", "after")]
    [InlineData("held=true", "held")]
    [InlineData("limit=1&limit=2", "limit")]
    public async Task Invalid_pagination_is_rejected(string query, string member) =>
        (await fixture.Caller.GetAsync($"/v1/locks?{query}")).ExpectProblem(400, "invalid-request").ExpectErrors(member);

    [Fact]
    public async Task Holder_is_verified_by_token_or_lease_id()
    {
        Response granted = (await AcquireAsync()).Expect(200);

        Response byToken = await VerifyAsync($$"""{"fencingToken":{{granted.Number("fencingToken")}}}""");
        Response byLease = await VerifyAsync($$"""{"leaseId":"{{granted.Text("leaseId")}}"}""");
        Response wrong = await VerifyAsync($$"""{"fencingToken":{{granted.Number("fencingToken") - 1}}}""");

        Assert.Equal("""{"valid":true}""", byToken.Expect(200).Body);
        Assert.Equal("""{"valid":true}""", byLease.Expect(200).Body);
        Assert.Equal("""{"valid":false}""", wrong.Expect(200).Body);
        await fixture.Caller.PostAsync($"{Lock}/release", $$"""{"leaseId":"{{granted.Text("leaseId")}}"}""");
        Assert.Equal("""{"valid":false}""", (await VerifyAsync($$"""{"leaseId":"{{granted.Text("leaseId")}}"}""")).Expect(200).Body);
    }

    [Theory]
    [InlineData(null, "fencingToken")]
    [InlineData("{}", "fencingToken")]
    [InlineData("""{"fencingToken":1,"leaseId":"x"}""", "fencingToken")]
    [InlineData("""{"fencingToken":null}""", "fencingToken")]
    [InlineData("""{"fencingToken":"1"}""", "fencingToken")]
    [InlineData("""{"fencingToken":1.5}""", "fencingToken")]
    [InlineData("""{"leaseId":""}""", "leaseId")]
    [InlineData("""{"leaseId":null}""", "fencingToken")]
    [InlineData("""{"leaseId":"a\n"}""", "leaseId")]
    [InlineData("""{"token":1,"leaseId":"x"}""", "token")]
    public async Task Verify_requires_exactly_one_of_token_and_lease_id(string? body, string member) =>
        (await VerifyAsync(body)).ExpectProblem(400, "invalid-request").ExpectErrors(member);

    [Fact]
    public async Task Lease_lookup_returns_the_documented_fields_until_the_lease_ends()
    {
        Response granted = (await AcquireAsync("""{"ttlMs":45000,"mode":"shared","owner":"me","metadata":{"job":"42"}}""")).Expect(200);
        string path = $"/v1/leases/{granted.Text("leaseId")}";

        Response lease = await fixture.Caller.GetAsync(path);

        Assert.Equal(
            ["kind", "name", "owner", "mode", "fencingToken", "remainingMs", "ttlMs", "acquiredAt", "metadata"],
            lease.Expect(200).Json.Select(member => member.Key)
        );
        Assert.Equal(
            ("lock", _name, "me", "shared", 45_000, "42"),
            (
                lease.Text("kind"),
                (string)lease.Json["name"]!,
                lease.Text("owner"),
                lease.Text("mode"),
                lease.Number("ttlMs"),
                (string)lease.Json["metadata"]!["job"]!
            )
        );
        Assert.Equal(granted.Number("fencingToken"), lease.Number("fencingToken"));
        Assert.Equal(granted.Text("acquiredAt"), lease.Text("acquiredAt"));
        Assert.InRange(lease.Number("remainingMs"), 1, 45_000);
        await fixture.Caller.PostAsync($"{Lock}/release", $$"""{"leaseId":"{{granted.Text("leaseId")}}"}""");
        (await fixture.Caller.GetAsync(path)).ExpectProblem(410, "lease-lost");
    }

    [Theory]
    [InlineData("x")]
    [InlineData("a%2Fb")]
    [InlineData("AAAAAAAAAAAAAAAAAAAAAAAAAAAA.report")]
    [InlineData("%20")]
    public async Task Malformed_lease_id_is_a_bad_request(string lease) =>
        (await fixture.Caller.GetAsync($"/v1/leases/{lease}")).ExpectProblem(400, "invalid-request");

    [Theory]
    [InlineData("a%0Ab")]
    [InlineData("long")]
    public async Task Malformed_lease_id_is_rejected(string lease) =>
        (await fixture.Caller.GetAsync($"/v1/leases/{(lease == "long" ? new string('x', 513) : lease)}"))
            .ExpectProblem(400, "invalid-request")
            .ExpectErrors("leaseId");

    [Fact]
    public async Task Lease_ids_are_not_logged()
    {
        Response granted = (await AcquireAsync()).Expect(200);
        await fixture.Caller.GetAsync($"/v1/leases/{granted.Text("leaseId")}");
        await fixture.Caller.GetAsync($"/v1/leases/{granted.Text("leaseId")}/none");

        LeaseSecret.AssertAbsent(granted.Text("leaseId"), fixture.Service.LogTail(int.MaxValue));
    }

    [Fact]
    public void Failed_lease_lookup_is_logged_without_the_id()
    {
        var log = new FakeLogger<ProblemMapper>();
        var context = new DefaultHttpContext();
        context.Request.Path = "/v1/leases/secret";
        context.Request.RouteValues["leaseId"] = "secret";
        context.SetEndpoint(new RouteEndpoint(_ => Task.CompletedTask, RoutePatternFactory.Parse("/v1/leases/{leaseId}"), 0, null, null));

        new ProblemMapper(log).FromException(context, new InvalidOperationException("A defect."));

        string line = Assert.Single(log.Collector.GetSnapshot()).Message;
        Assert.Contains("/v1/leases/{leaseId}", line, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Acquire_with_the_current_lease_id_returns_the_same_lease()
    {
        Response granted = (await AcquireAsync("""{"owner":"me"}""")).Expect(200);
        string lease = granted.Text("leaseId");

        Response again = await AcquireAsync($$"""{"leaseId":"{{lease}}","ttlMs":60000}""");

        Assert.Equal(granted.Json.Select(member => member.Key), again.Expect(200).Json.Select(member => member.Key));
        Assert.Equal(
            (lease, granted.Number("fencingToken"), "me", 60_000),
            (again.Text("leaseId"), again.Number("fencingToken"), again.Text("owner"), again.Number("ttlMs"))
        );
        (await AcquireAsync($$"""{"leaseId":"{{lease}}","mode":"shared"}""")).ExpectProblem(400, "invalid-request").ExpectErrors("mode");
        (await AcquireAsync($$"""{"leaseId":"{{UnknownLeases.For(Lock)}}"}""")).ExpectProblem(410, "lease-lost");
        (await fixture.Caller.PostAsync($"{Lock}/release", $$"""{"leaseId":"{{lease}}"}""")).Expect(204);
        (await AcquireAsync($$"""{"leaseId":"{{lease}}"}""")).ExpectProblem(410, "lease-lost");
    }

    [Fact]
    public async Task Ttl_is_capped_by_the_maximum_hold_time()
    {
        long start = TimeProvider.System.GetTimestamp();
        Response granted = (await AcquireAsync("""{"ttlMs":90000,"maxHoldMs":50000}""")).Expect(200);
        long tookMs = (long)Math.Ceiling(TimeProvider.System.GetElapsedTime(start).TotalMilliseconds);

        Response renewed = await fixture.Caller.PostAsync($"{Lock}/renew", $$"""{"leaseId":"{{granted.Text("leaseId")}}","ttlMs":60000}""");

        // A slow grant is renewed before it is returned, and then has only the rest of its hold time.
        Assert.InRange(granted.Number("ttlMs"), 50_000 - tookMs, 50_000);
        Assert.InRange(renewed.Expect(200).Number("ttlMs"), 1, 50_000);
    }

    [Fact]
    public async Task Lock_held_error_lists_all_holders_and_the_queue_length()
    {
        Response[] held =
        [
            await AcquireAsync("""{"mode":"shared","owner":"a","ttlMs":60000}"""),
            await AcquireAsync("""{"mode":"shared","owner":"b","ttlMs":40000}"""),
        ];
        Task<Response> waiting = AcquireAsync("""{"waitMs":60000}""");
        await Eventually.TrueAsync("one client is waiting", async () => (await fixture.Caller.GetAsync(Lock)).Number("queueLength") == 1);

        Response refused = await AcquireAsync();

        refused.ExpectProblem(409, "lock-held");
        var holders = refused.Json["holders"]!.AsArray();
        Assert.Equal(["a", "b"], holders.Select(holder => (string)holder!["owner"]!));
        Assert.Equal(held.Select(grant => grant.Text("acquiredAt")), holders.Select(holder => (string)holder!["acquiredAt"]!));
        Assert.Equal(held.Select(grant => grant.Number("fencingToken")), holders.Select(holder => (long)holder!["fencingToken"]!));
        Assert.All(holders, holder => Assert.Equal("shared", (string)holder!["mode"]!));
        Assert.Equal(1, refused.Number("queueLength"));
        Assert.InRange(refused.Number("retryAfterMs"), 1, 40_000);
        foreach (Response one in held)
        {
            await fixture.Caller.PostAsync($"{Lock}/release", $$"""{"leaseId":"{{one.Text("leaseId")}}"}""");
        }

        (await waiting).Expect(200);
    }

    [Fact]
    public async Task Batch_renew_and_release_return_the_documented_fields()
    {
        string[] leases = [(await AcquireAsync()).Text("leaseId"), (await fixture.Caller.PostAsync($"{Lock}.2/acquire")).Text("leaseId")];
        string ids = $"""["{leases[0]}","{UnknownLeases.OfLock}","{leases[1]}"]""";

        Response renewed = await fixture.Caller.PostAsync("/v1/leases/renew", $$"""{"leaseIds":{{ids}},"ttlMs":45000}""");
        Response released = await fixture.Caller.PostAsync("/v1/leases/release", $$"""{"leaseIds":{{ids}}}""", ("Idempotency-Key", _name));
        Response again = await fixture.Caller.PostAsync("/v1/leases/release", $$"""{"leaseIds":{{ids}}}""", ("Idempotency-Key", _name));

        Assert.Equal(["renewed", "lost"], renewed.Expect(200).Json.Select(member => member.Key));
        JsonObject[] items = [.. renewed.Json["renewed"]!.AsArray().Select(item => item!.AsObject())];
        Assert.All(items, item => Assert.Equal(["leaseId", "ttlMs", "expiresAt"], item.Select(member => member.Key)));
        Assert.Equal([(leases[0], 45_000), (leases[1], 45_000)], items.Select(item => ((string)item["leaseId"]!, (long)item["ttlMs"]!)));
        Assert.Equal($"""["{UnknownLeases.OfLock}"]""", renewed.Json["lost"]!.ToJsonString());
        Assert.Equal($$"""{"released":2,"lost":["{{UnknownLeases.OfLock}}"]}""", released.Expect(200).Body);
        Assert.Equal($$"""{"released":0,"lost":{{ids}}}""", again.Expect(200).Body);
    }

    [Theory]
    [InlineData(null, "leaseIds")]
    [InlineData("""{"leaseIds":[]}""", "leaseIds")]
    [InlineData("""{"leaseIds":["x",""]}""", "leaseIds[1]")]
    [InlineData("""{"leaseIds":[null]}""", "leaseIds[0]")]
    [InlineData("""{"leaseIds":"x"}""", "leaseIds")]
    [InlineData("""{"leaseId":"x"}""", "leaseId")]
    [InlineData("too many", "leaseIds")]
    public async Task Invalid_batch_request_is_rejected(string? body, params string[] members)
    {
        string? json = body == "too many" ? $$"""{"leaseIds":[{{string.Join(',', Enumerable.Repeat("\"x\"", 1_001))}}]}""" : body;
        foreach (string verb in (string[])["renew", "release"])
        {
            (await fixture.Caller.PostAsync($"/v1/leases/{verb}", json)).ExpectProblem(400, "invalid-request").ExpectErrors(members);
        }
    }

    private Task<Response> AcquireAsync(string? json = null) => fixture.Caller.PostAsync($"{Lock}/acquire", json);

    private Task<Response> VerifyAsync(string? json) => fixture.Caller.PostAsync($"{Lock}/verify", json);
}
