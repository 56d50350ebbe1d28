using System.Net;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.RateLimits;

/// <summary>Rate limits as the contract shows them; how they work is tested with the recipe.</summary>
[Collection(SharedService.Name)]
public sealed class RateLimitEndpointTests(ServiceFixture fixture)
{
    private readonly string _name = $"limit-{Guid.NewGuid():n}";

    [Fact]
    public async Task What_is_taken_is_told_in_the_body_and_in_the_draft_standards_headers()
    {
        Answer taken = (await TakeAsync("""{"cost":3,"limit":10,"windowMs":86400000}""")).Expect(200);

        Assert.Equal(["name", "allowed", "remaining", "retryAfterMs", "resetMs"], taken.Json.Select(member => member.Key));
        Assert.Equal((_name, 7, 0), (taken.Text("name"), taken.Number("remaining"), taken.Number("retryAfterMs")));
        Assert.True((bool)taken.Json["allowed"]!);
        Assert.Matches($"^\"{_name}\";r=7;t=86400$", taken.Headers["RateLimit"]);
        Assert.Equal($"\"{_name}\";q=10;w=86400", taken.Headers["RateLimit-Policy"]);
    }

    [Fact]
    public async Task Too_much_is_refused_with_what_is_left_and_when_there_is_enough()
    {
        (await TakeAsync("""{"cost":8,"limit":10,"windowMs":86400000}""")).Expect(200);

        Answer refused = await TakeAsync("""{"cost":3,"limit":10,"windowMs":86400000}""");

        refused.ExpectProblem(429, "rate-limited");
        Assert.Equal((_name, 2), (refused.Text("name"), refused.Number("remaining")));
        Assert.False((bool)refused.Json["allowed"]!);
        Assert.InRange(refused.Number("retryAfterMs"), 86_000_000, 86_400_000);
        Assert.True(refused.Json.ContainsKey("resetMs"));
        Assert.True(refused.Headers.ContainsKey("Retry-After"));
        Assert.True(refused.Headers.ContainsKey("RateLimit"));
        Assert.Equal(2, (await TakeAsync("""{"cost":0,"limit":10,"windowMs":86400000}""")).Expect(200).Number("remaining"));
    }

    [Fact]
    public async Task Several_are_taken_from_together_or_not_at_all()
    {
        string other = $"{_name}.other";
        (await fixture.Caller.PostAsync("/v1/rate-limits/take", Both(5))).Expect(200);

        (await fixture.Caller.PostAsync("/v1/rate-limits/take", Both(6))).ExpectProblem(429, "rate-limited");

        Answer first = (await fixture.Caller.GetAsync($"/v1/rate-limits/{_name}")).Expect(200);
        Assert.Equal(["name", "limit", "windowMs", "burst", "remaining", "resetMs"], first.Json.Select(member => member.Key));
        Assert.Equal(99, first.Number("remaining"));
        Answer list = (await fixture.Caller.GetAsync($"/v1/rate-limits?prefix={_name}")).Expect(200);
        Assert.Equal([_name, other], list.Json["items"]!.AsArray().Select(item => (string)item!["name"]!));

        string Both(int cost) =>
            $$"""{"limits":[{"name":"{{_name}}","limit":100,"windowMs":86400000},{"name":"{{other}}","cost":{{cost}},"limit":10,"windowMs":86400000}]}""";
    }

    [Fact]
    public async Task A_forgotten_limit_is_full()
    {
        (await TakeAsync("""{"cost":10,"limit":10,"windowMs":86400000}""")).Expect(200);

        (await fixture.Caller.SendAsync(HttpMethod.Delete, $"/v1/rate-limits/{_name}", null)).Expect(204);

        (await fixture.Caller.GetAsync($"/v1/rate-limits/{_name}")).ExpectProblem(404, "not-found");
        Assert.Equal(0, (await TakeAsync("""{"cost":10,"limit":10,"windowMs":86400000}""")).Expect(200).Number("remaining"));
    }

    [Fact]
    public async Task With_a_burst_a_limit_refills_steadily()
    {
        (await TakeAsync("""{"cost":20,"limit":10,"windowMs":86400000,"burst":20}""")).Expect(200);

        Answer refused = await TakeAsync("""{"limit":10,"windowMs":86400000,"burst":20}""");

        refused.ExpectProblem(429, "rate-limited");
        Assert.InRange(refused.Number("retryAfterMs"), 8_000_000, 8_640_000);
    }

    /// <summary>Requests one after the other for some windows. Of those that passed, the limit and one lie a window apart, counted from before the first to behind the last.</summary>
    [Fact]
    public async Task No_window_has_more_than_the_limit_wherever_it_begins()
    {
        const int Limit = 5;
        const int WindowMs = 400;
        var passed = new List<(TimeSpan Sent, TimeSpan Answered)>();
        long start = TimeProvider.System.GetTimestamp();
        while (TimeProvider.System.GetElapsedTime(start) < TimeSpan.FromMilliseconds(5 * WindowMs))
        {
            TimeSpan sent = TimeProvider.System.GetElapsedTime(start);
            if ((await TakeAsync($$"""{"limit":{{Limit}},"windowMs":{{WindowMs}}}""")).Status == HttpStatusCode.OK)
            {
                passed.Add((sent, TimeProvider.System.GetElapsedTime(start)));
            }
        }

        Assert.All(passed.Zip(passed.Skip(Limit)), pair =>
            Assert.True(pair.Second.Answered - pair.First.Sent >= TimeSpan.FromMilliseconds(WindowMs), $"{pair}")
        );
        Assert.True(passed.Count > Limit, "The limit was never there again.");
    }

    [Fact]
    public async Task A_raised_limit_helps_at_once_who_had_used_up_the_old_one()
    {
        (await TakeAsync("""{"cost":10,"limit":10,"windowMs":86400000}""")).Expect(200);
        (await TakeAsync("""{"limit":10,"windowMs":86400000}""")).ExpectProblem(429, "rate-limited");

        Assert.Equal(4, (await TakeAsync("""{"limit":15,"windowMs":86400000}""")).Expect(200).Number("remaining"));
    }

    [Fact]
    public async Task What_is_given_back_goes_to_who_waits_and_under_one_key_only_once()
    {
        (await TakeAsync("""{"cost":10,"limit":10,"windowMs":300000}""")).Expect(200);
        Task<Answer> waiting = TakeAsync("""{"cost":2,"limit":10,"windowMs":300000,"waitMs":600000}""");
        await Eventually.TrueAsync("it waits", async () =>
            (await TakeAsync("""{"cost":10,"limit":10,"windowMs":300000}""")).Number("retryAfterMs") > 300_000
        );

        for (int i = 0; i < 2; i++)
        {
            (
                await fixture.Caller.SendAsync(
                    HttpMethod.Post,
                    $"/v1/rate-limits/{_name}/give-back",
                    """{"cost":3}""",
                    ("Idempotency-Key", _name)
                )
            ).Expect(204);
        }

        (await waiting).Expect(200);
        Assert.Equal(1, (await fixture.Caller.GetAsync($"/v1/rate-limits/{_name}")).Expect(200).Number("remaining"));
    }

    [Fact]
    public async Task Nothing_is_given_back_to_a_limit_that_is_full()
    {
        (await fixture.Caller.PostAsync($"/v1/rate-limits/{_name}/give-back", "{}")).Expect(204);

        (await fixture.Caller.GetAsync($"/v1/rate-limits/{_name}")).Expect(404);
        (await fixture.Caller.PostAsync($"/v1/rate-limits/{_name}/give-back", """{"cost":0}""")).ExpectProblem(400, "invalid-request");
    }

    [Fact]
    public async Task Who_waits_has_it_at_once_when_an_operator_resets_the_limit()
    {
        (await TakeAsync("""{"cost":10,"limit":10,"windowMs":300000}""")).Expect(200);
        Task<Answer> waiting = TakeAsync("""{"cost":10,"limit":10,"windowMs":300000,"waitMs":600000}""");
        await Eventually.TrueAsync("it waits", async () =>
            (await TakeAsync("""{"limit":10,"windowMs":300000}""")).Number("retryAfterMs") > 300_000
        );

        (await fixture.Caller.SendAsync(HttpMethod.Delete, $"/v1/rate-limits/{_name}?reason=known", null)).Expect(204);

        (await waiting).Expect(200);
        (await TakeAsync("""{"limit":10,"windowMs":300000}""")).ExpectProblem(429, "rate-limited");
    }

    [Theory]
    [InlineData("day", 1)]
    [InlineData("month", 31)]
    public async Task A_quota_lasts_until_the_next_day_or_month_begins_in_its_time_zone(string period, int mostDays)
    {
        string body = $$"""{"limit":2,"period":"{{period}}","timeZone":"Asia/Kolkata","cost":2}""";
        Answer taken = (await TakeAsync(body)).Expect(200);
        Assert.Equal($"\"{_name}\";q=2", taken.Headers["RateLimit-Policy"]);

        (await TakeAsync(body)).ExpectProblem(429, "rate-limited");

        Answer state = (await fixture.Caller.GetAsync($"/v1/rate-limits/{_name}")).Expect(200);
        Assert.Equal(["name", "limit", "burst", "remaining", "resetMs", "period", "timeZone"], state.Json.Select(member => member.Key));
        Assert.Equal((period, "Asia/Kolkata"), (state.Text("period"), state.Text("timeZone")));
        DateTimeOffset end = TimeProvider.System.GetUtcNow().AddMilliseconds(state.Number("resetMs")).ToOffset(TimeSpan.FromHours(5.5));
        Assert.InRange((end - new DateTimeOffset(end.AddHours(1).Date, end.Offset)).Duration(), TimeSpan.Zero, TimeSpan.FromSeconds(5));
        Assert.InRange(state.Number("resetMs"), 0, mostDays * 86_400_000L);
    }

    [Theory]
    [InlineData("""{}""", "limit")]
    [InlineData("""{"limit":10}""", "windowMs")]
    [InlineData("""{"limit":0,"windowMs":1000}""", "limit")]
    [InlineData("""{"limit":10,"windowMs":99}""", "windowMs")]
    [InlineData("""{"limit":10,"windowMs":1000,"cost":11}""", "cost")]
    [InlineData("""{"limit":10,"windowMs":1000,"burst":2,"cost":3}""", "cost")]
    [InlineData("""{"limit":10,"windowMs":1000,"cost":-1}""", "cost")]
    [InlineData("""{"limit":10,"windowMs":1000,"waitMs":600001}""", "waitMs")]
    [InlineData("""{"limit":10,"windowMs":1000,"name":"x"}""", "name")]
    [InlineData("""{"limit":10,"windowMs":1000,"period":"day"}""", "windowMs")]
    [InlineData("""{"limit":10,"burst":20,"period":"day"}""", "burst")]
    [InlineData("""{"limit":10,"period":"year"}""", "period")]
    [InlineData("""{"limit":10,"period":"day","timeZone":"Europe/Atlantis"}""", "timeZone")]
    [InlineData("""{"limit":10,"period":"day","timeZone":"Europe//Berlin"}""", "timeZone")]
    [InlineData("""{"limit":10,"windowMs":1000,"timeZone":"Europe/Berlin"}""", "timeZone")]
    public async Task Bad_input_is_refused_and_takes_nothing(string body, string member)
    {
        Answer refused = await TakeAsync(body);

        refused.ExpectProblem(400, "invalid-request");
        Assert.Contains(member, refused.Json["errors"]!.AsObject().Select(error => error.Key));
        (await fixture.Caller.GetAsync($"/v1/rate-limits/{_name}")).Expect(404);
    }

    [Theory]
    [InlineData("""{"limits":[]}""", "limits")]
    [InlineData("""{"limits":[{"name":"a","limit":1,"windowMs":1000},{"name":"a","limit":1,"windowMs":1000}]}""", "limits[1].name")]
    [InlineData("""{"limits":[{"name":"a","limit":1,"windowMs":1000},{"name":"b","windowMs":1000}]}""", "limits[1].limit")]
    public async Task Bad_input_for_several_names_the_one_that_is_wrong(string body, string member)
    {
        Answer refused = await fixture.Caller.PostAsync("/v1/rate-limits/take", body);

        refused.ExpectProblem(400, "invalid-request");
        Assert.Contains(member, refused.Json["errors"]!.AsObject().Select(error => error.Key));
    }

    private Task<Answer> TakeAsync(string body) => fixture.Caller.PostAsync($"/v1/rate-limits/{_name}/take", body);
}
