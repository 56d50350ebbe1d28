using Xunit;

namespace LockService.Api.Tests.Counters;

/// <summary>The HTTP contract of counters. The recipe tests cover their behavior.</summary>
public class CounterEndpointTests(ServiceFixture fixture)
{
    private readonly string _counter = $"/v1/counters/counter-{Guid.NewGuid():n}";

    [Fact]
    public async Task The_first_increment_creates_the_counter()
    {
        Response response = await IncrementAsync();

        Assert.Equal(["name", "value", "previous"], response.Expect(200).Json.Select(member => member.Key));
        Assert.Equal(1, response.Number("value"));
        Assert.Equal(0, response.Number("previous"));
    }

    [Fact]
    public async Task Increment_reserves_a_block_starting_after_the_initial_value()
    {
        Response response = await IncrementAsync("""{"by":10,"initial":100}""");

        Assert.Equal(110, response.Expect(200).Number("value"));
        Assert.Equal(100, response.Number("previous"));
    }

    [Fact]
    public async Task Every_response_shows_the_remaining_time_of_a_counter_with_a_TTL()
    {
        const long maxTtlMs = 34_560_000_000;
        Assert.Equal(maxTtlMs, (await IncrementAsync("""{"ttlMs":34560000000}""")).Expect(200).Number("expiresInMs"));
        Response[] later =
        [
            (await fixture.Caller.GetAsync(_counter)).Expect(200),
            (await fixture.Caller.GetAsync($"{_counter}?atLeast=2")).Expect(409),
            (await IncrementAsync("""{"max":1}""")).Expect(409),
        ];

        // The shared clock stands still during a stall, and a TTL that starts then is longer by that time.
        Assert.All(later, response => Assert.InRange(response.Number("expiresInMs"), maxTtlMs / 2, maxTtlMs + 60_000));
        Assert.Equal(60_000, (await PutAsync("""{"value":1,"ttlMs":60000}""")).Expect(200).Number("expiresInMs"));
        Assert.DoesNotContain("expiresInMs", (await PutAsync("""{"value":1}""")).Expect(200).Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"value":2}""", """{"max":2,"ttlMs":600000}""", true)]
    [InlineData("""{"value":0}""", """{"by":-1,"min":0,"initial":5,"ttlMs":600000}""", true)]
    [InlineData("""{"value":2}""", """{"max":2}""", false)]
    [InlineData("""{"value":2,"ttlMs":600000}""", """{"max":2,"ttlMs":600000}""", false)]
    [InlineData(null, """{"by":3,"max":2,"ttlMs":600000}""", false)]
    public async Task Rejected_increment_with_a_TTL_says_if_the_counter_never_expires(string? counter, string increment, bool expected)
    {
        if (counter is not null)
        {
            (await PutAsync(counter)).Expect(200);
        }

        Response response = (await IncrementAsync(increment)).ExpectProblem(409, "counter-out-of-range");

        Assert.Equal(expected, response.Body.Contains("never expires", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(0L)]
    [InlineData(34_560_000_001L)]
    public async Task TTL_outside_its_range_is_rejected(long ttlMs)
    {
        (await IncrementAsync($$"""{"ttlMs":{{ttlMs}}}""")).ExpectProblem(400, "invalid-request").ExpectErrors("ttlMs");
        (await PutAsync($$"""{"value":1,"ttlMs":{{ttlMs}}}""")).ExpectProblem(400, "invalid-request").ExpectErrors("ttlMs");
    }

    [Theory]
    [InlineData("stale", 200)]
    [InlineData("linearizable", 200)]
    [InlineData("eventual", 400)]
    public async Task Get_accepts_only_the_documented_consistency_levels(string consistency, int status)
    {
        await IncrementAsync();

        (await fixture.Caller.GetAsync($"{_counter}?consistency={consistency}")).Expect(status);
    }

    [Fact]
    public async Task Get_returns_the_value_and_an_ETag_that_changes_with_it()
    {
        await IncrementAsync("""{"by":7}""");

        Response first = await fixture.Caller.GetAsync(_counter);
        await IncrementAsync();
        Response second = await fixture.Caller.GetAsync(_counter);

        Assert.Equal(["name", "value", "version", "modifiedAt"], first.Expect(200).Json.Select(member => member.Key));
        Assert.Equal(7, first.Number("value"));
        Assert.Equal($"\"{first.Number("version")}\"", first.Headers["ETag"]);
        Assert.Matches(@"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$", first.Text("modifiedAt"));
        Assert.NotEqual(first.Headers["ETag"], second.Headers["ETag"]);
    }

    [Fact]
    public async Task Missing_counter_returns_404()
    {
        Response response = await fixture.Caller.GetAsync(_counter);

        response.ExpectProblem(404, "not-found");
        Assert.False(response.Headers.ContainsKey("ETag"));
    }

    [Fact]
    public async Task Get_waits_for_a_range_and_reports_the_value_on_timeout()
    {
        Task<Response> waiting = fixture.Caller.GetAsync($"{_counter}?atLeast=2&waitMs=600000");
        await IncrementAsync();
        await IncrementAsync();

        Assert.Equal(2, (await waiting).Expect(200).Number("value"));
        Response refused = await fixture.Caller.GetAsync($"{_counter}?atMost=1&waitMs=10");
        refused.ExpectProblem(409, "counter-out-of-range");
        Assert.Equal(2, refused.Number("value"));
        (await fixture.Caller.GetAsync($"{_counter}?atLeast=3&atMost=2")).ExpectProblem(400, "invalid-request");
        (await fixture.Caller.GetAsync($"{_counter}-none?atLeast=3&waitMs=10")).ExpectProblem(404, "not-found");
    }

    [Fact]
    public async Task If_None_Match_returns_304_or_waits_for_the_next_change()
    {
        string tag = (await PutAsync("""{"value":5}""")).Expect(200).Headers["ETag"];

        Response same = await fixture.Caller.SendAsync(HttpMethod.Get, $"{_counter}?waitMs=10", null, ("If-None-Match", tag));
        Task<Response> waiting = fixture.Caller.SendAsync(
            HttpMethod.Get,
            $"{_counter}?atLeast=5&waitMs=600000",
            null,
            ("If-None-Match", tag)
        );
        await IncrementAsync("""{"by":-1}""");
        await IncrementAsync("""{"by":2}""");
        Response next = await waiting;
        Task<Response> following = fixture.Caller.SendAsync(
            HttpMethod.Get,
            $"{_counter}?waitMs=600000",
            null,
            ("If-None-Match", next.Expect(200).Headers["ETag"])
        );
        await DeleteAsync();

        Assert.Empty(same.Expect(304).Body);
        Assert.Equal(tag, same.Headers["ETag"]);
        Assert.Equal(6, next.Number("value"));
        (await following).ExpectProblem(404, "not-found");
    }

    [Theory]
    [InlineData("""{"by":3,"max":6}""")]
    [InlineData("""{"by":-5,"min":0}""")]
    [InlineData("""{"by":9223372036854775807}""")]
    public async Task Out_of_range_increment_changes_nothing_and_reports_the_value(string json)
    {
        await IncrementAsync("""{"by":4}""");

        Response refused = await IncrementAsync(json);

        Assert.Equal(4, refused.ExpectProblem(409, "counter-out-of-range").Number("value"));
        Assert.Equal(4, (await fixture.Caller.GetAsync(_counter)).Number("value"));
    }

    [Theory]
    [InlineData(8, -1, 7)]
    [InlineData(8, 0, 8)]
    [InlineData(8, 1, null)]
    [InlineData(8, -9, null)]
    [InlineData(-3, 1, -2)]
    [InlineData(-3, 0, -3)]
    [InlineData(-3, -1, null)]
    [InlineData(-3, 9, null)]
    public async Task Max_limits_only_increases_and_min_only_decreases(int start, int by, int? result)
    {
        (await PutAsync($$"""{"value":{{start}}}""")).Expect(200);

        Response response = await IncrementAsync($$"""{"by":{{by}},"min":0,"max":5}""");

        Assert.Equal(result ?? start, response.Expect(result is null ? 409 : 200).Number("value"));
    }

    [Fact]
    public async Task Counter_reaches_both_64_bit_limits_without_overflowing()
    {
        Assert.Equal(long.MaxValue, (await IncrementAsync("""{"by":0,"initial":9223372036854775807}""")).Expect(200).Number("value"));

        Assert.Equal(long.MaxValue, (await IncrementAsync()).ExpectProblem(409, "counter-out-of-range").Number("value"));
        Assert.Equal(-1, (await IncrementAsync("""{"by":-9223372036854775808}""")).Expect(200).Number("value"));
        Assert.Equal(long.MinValue, (await IncrementAsync("""{"by":-9223372036854775807}""")).Expect(200).Number("value"));
    }

    [Fact]
    public async Task A_counter_is_set_with_and_without_conditions()
    {
        Response created = await PutAsync("""{"value":5}""", ("If-None-Match", "*"));
        Response refused = await PutAsync("""{"value":6}""", ("If-None-Match", "*"));
        Response changed = await PutAsync("""{"value":-7}""", ("If-Match", $"\"0\", {created.Headers["ETag"]}"));
        Response stale = await PutAsync("""{"value":8}""", ("If-Match", created.Headers["ETag"]));
        Response existing = await PutAsync("""{"value":9}""", ("If-Match", "*"));
        Response forced = await PutAsync("""{"value":10}""");

        Assert.Equal(["name", "value", "version", "modifiedAt"], created.Expect(200).Json.Select(member => member.Key));
        Assert.Equal($"\"{created.Number("version")}\"", created.Headers["ETag"]);
        refused.ExpectProblem(412, "precondition-failed");
        Assert.Equal(-7, changed.Expect(200).Number("value"));
        stale.ExpectProblem(412, "precondition-failed");
        Assert.False(stale.Headers.ContainsKey("ETag"));
        Assert.Equal(9, existing.Expect(200).Number("value"));
        Assert.Equal(forced.Expect(200).Body, (await fixture.Caller.GetAsync(_counter)).Body);
    }

    [Fact]
    public async Task If_Match_fails_for_a_missing_counter()
    {
        (await PutAsync("""{"value":5}""", ("If-Match", "*"))).ExpectProblem(412, "precondition-failed");
        (await PutAsync("""{"value":5}""", ("If-Match", "\"1\""))).ExpectProblem(412, "precondition-failed");
        (await fixture.Caller.GetAsync(_counter)).Expect(404);
    }

    [Theory]
    [InlineData("W/{0}")]
    [InlineData("\"any\"")]
    [InlineData("\"\"")]
    [InlineData("\"-1\"")]
    public async Task Only_the_exact_strong_ETag_matches(string tag)
    {
        Response created = await PutAsync("""{"value":5}""");

        (await PutAsync("""{"value":6}""", ("If-Match", string.Format(null, tag, created.Headers["ETag"])))).ExpectProblem(
            412,
            "precondition-failed"
        );
    }

    [Theory]
    [InlineData("If-Match", "")]
    [InlineData("If-Match", "5")]
    [InlineData("If-Match", "\"5")]
    [InlineData("If-Match", "\"5\" \"6\"")]
    [InlineData("If-Match", "*, \"5\"")]
    [InlineData("If-None-Match", "\"5\"")]
    [InlineData("If-None-Match", "**")]
    public async Task Malformed_precondition_is_rejected(string header, string value)
    {
        await PutAsync("""{"value":5}""");

        (await PutAsync("""{"value":6}""", (header, value))).ExpectProblem(400, "invalid-request").ExpectErrors(header);
        (await DeleteAsync((header, value))).ExpectProblem(400, "invalid-request").ExpectErrors(header);
        Assert.Equal(5, (await fixture.Caller.GetAsync(_counter)).Number("value"));
    }

    [Fact]
    public async Task Contradictory_preconditions_are_rejected() =>
        (await PutAsync("""{"value":6}""", ("If-Match", "\"1\""), ("If-None-Match", "*")))
            .ExpectProblem(400, "invalid-request")
            .ExpectErrors("If-None-Match");

    [Theory]
    [InlineData(null)]
    [InlineData("{}")]
    [InlineData("""{"value":null}""")]
    [InlineData("""{"value":1.5}""")]
    [InlineData("""{"value":9223372036854775808}""")]
    public async Task Set_requires_a_64_bit_value(string? json) =>
        (await PutAsync(json)).ExpectProblem(400, "invalid-request").ExpectErrors("value");

    [Fact]
    public async Task Deleted_counter_is_recreated_with_a_higher_version()
    {
        Response created = await PutAsync("""{"value":5}""");
        (await DeleteAsync(("If-Match", "\"1\""))).ExpectProblem(412, "precondition-failed");

        Assert.Empty((await DeleteAsync(("If-Match", created.Headers["ETag"]))).Expect(204).Body);

        (await fixture.Caller.GetAsync(_counter)).ExpectProblem(404, "not-found");
        (await DeleteAsync()).ExpectProblem(404, "not-found");
        (await DeleteAsync(("If-Match", created.Headers["ETag"]))).ExpectProblem(404, "not-found");
        Assert.Equal(31, (await IncrementAsync("""{"initial":30}""")).Expect(200).Number("value"));
        Assert.True((await fixture.Caller.GetAsync(_counter)).Number("version") > created.Number("version"));
    }

    [Fact]
    public async Task List_is_sorted_and_paginated()
    {
        string prefix = $"list-{Guid.NewGuid():n}";
        foreach (string end in new[] { "c", "a", "b" })
        {
            await fixture.Caller.SendAsync(HttpMethod.Put, $"/v1/counters/{prefix}.{end}", """{"value":1}""");
        }

        Response first = await fixture.Caller.GetAsync($"/v1/counters?prefix={prefix}&limit=2");
        Response second = await fixture.Caller.GetAsync($"/v1/counters?prefix={prefix}&limit=2&after={first.Expect(200).Text("next")}");

        Assert.Equal(["items", "next"], first.Json.Select(member => member.Key));
        Assert.Equal([$"{prefix}.a", $"{prefix}.b"], NamesIn(first));
        Assert.Equal($"{prefix}.b", first.Text("next"));
        Assert.Equal([$"{prefix}.c"], NamesIn(second));
        Assert.Contains("\"next\":null", second.Body, StringComparison.Ordinal);
        Assert.Equal((await fixture.Caller.GetAsync($"/v1/counters/{prefix}.c")).Body, second.Json["items"]![0]!.ToJsonString());
    }

    [Theory]
    [InlineData("limit=0", "limit")]
    [InlineData("limit=1001", "limit")]
    [InlineData("limit=", "limit")]
    [InlineData("limit=-1", "limit")]
    [InlineData("limit=1&limit=2", "limit")]
    [InlineData("prefix=a*b", "prefix")]
    [InlineData("after=.a", "after")]
    [InlineData("Prefix=a", "Prefix")]
    [InlineData("perfix=a", "perfix")]
    public async Task Invalid_query_is_rejected(string query, string parameter) =>
        (await fixture.Caller.GetAsync($"/v1/counters?{query}")).ExpectProblem(400, "invalid-request").ExpectErrors(parameter);

    [Fact]
    public async Task List_parameters_are_rejected_on_other_routes() =>
        (await fixture.Caller.GetAsync($"{_counter}?limit=1")).ExpectProblem(400, "invalid-request").ExpectErrors("limit");

    [Fact]
    public async Task HEAD_matches_GET_without_a_body()
    {
        await PutAsync("""{"value":5}""");
        Response got = await fixture.Caller.GetAsync(_counter);

        Response head = await fixture.Caller.SendAsync(HttpMethod.Head, _counter, null);

        Assert.Empty(head.Expect(200).Body);
        Assert.Equal(got.Headers["ETag"], head.Headers["ETag"]);
        (await fixture.Caller.SendAsync(HttpMethod.Head, "/v1/counters", null)).Expect(200);
        (await fixture.Caller.SendAsync(HttpMethod.Head, $"{_counter}x", null)).Expect(404);
    }

    [Fact]
    public async Task Wrong_method_returns_405_with_the_allowed_methods()
    {
        Response response = await fixture.Caller.PostAsync(_counter);

        response.ExpectProblem(405, "method-not-allowed");
        Assert.Equal(["DELETE", "GET", "HEAD", "PUT"], response.Headers["Allow"].Split(", ").Order(StringComparer.Ordinal));
    }

    private static IEnumerable<string> NamesIn(Response list) => list.Json["items"]!.AsArray().Select(item => (string)item!["name"]!);

    private Task<Response> PutAsync(string? json, params (string Name, string Value)[] headers) =>
        fixture.Caller.SendAsync(HttpMethod.Put, _counter, json, headers);

    private Task<Response> DeleteAsync(params (string Name, string Value)[] headers) =>
        fixture.Caller.SendAsync(HttpMethod.Delete, _counter, null, headers);

    private Task<Response> IncrementAsync(string? json = null) => fixture.Caller.PostAsync($"{_counter}/increment", json);
}
