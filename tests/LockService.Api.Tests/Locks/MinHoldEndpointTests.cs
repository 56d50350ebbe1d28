using System.Text.Json.Nodes;
using Xunit;

namespace LockService.Api.Tests.Locks;

/// <summary>The HTTP contract of the minimum hold time. The recipe tests cover its behavior.</summary>
public sealed class MinHoldEndpointTests(ServiceFixture fixture)
{
    private readonly string _name = $"once-{Guid.NewGuid():n}";

    private string Lock => $"/v1/locks/{_name}";

    [Fact]
    public async Task Released_lock_reports_the_remaining_minimum_hold_and_its_last_owner()
    {
        Answer granted = (await AcquireAsync("""{"owner":"server-a","minHoldMs":2678400000}""")).Expect(200);
        (await ReleaseAsync(granted)).Expect(204);

        Answer refused = await AcquireAsync();
        Answer state = await fixture.Caller.GetAsync(Lock);

        refused.ExpectProblem(409, "lock-held");
        Assert.Empty(refused.Json["holders"]!.AsArray());
        Assert.Contains("server-a", refused.Text("detail"), StringComparison.Ordinal);
        Assert.False((bool)state.Expect(200).Json["held"]!);
        Assert.Empty(state.Json["holders"]!.AsArray());
        Assert.InRange(state.Number("lockDelayRemainingMs"), 2_678_000_000, 2_678_400_000);
        Assert.Equal("server-a", state.Text("lastOwner"));
    }

    [Fact]
    public async Task Locks_in_their_minimum_hold_or_lock_delay_are_listed_without_a_holder()
    {
        (await ReleaseAsync(await AcquireAsync("""{"owner":"server-a","minHoldMs":2678400000}"""))).Expect(204);
        (await fixture.Caller.PostAsync($"{Lock}-delayed/acquire", """{"lockDelayMs":60000}""")).Expect(200);
        (await fixture.Caller.SendAsync(HttpMethod.Delete, $"{Lock}-delayed", null)).Expect(204);

        JsonArray items = (await fixture.Caller.GetAsync($"/v1/locks?prefix={_name}")).Expect(200).Json["items"]!.AsArray();

        Assert.Equal(
            [(_name, "server-a"), ($"{_name}-delayed", null)],
            items.Select(item => ((string)item!["name"]!, (string?)item["lastOwner"]))
        );
        Assert.All(items, item =>
        {
            Assert.False((bool)item!["held"]!);
            Assert.Empty(item["holders"]!.AsArray());
            Assert.True((long)item["lockDelayRemainingMs"]! > 0);
        });
    }

    [Fact]
    public async Task Waiter_gets_the_lock_after_the_minimum_hold_and_a_retried_release_changes_nothing()
    {
        long start = TimeProvider.System.GetTimestamp();
        Answer granted = (await AcquireAsync("""{"minHoldMs":1500}""")).Expect(200);
        (await ReleaseAsync(granted, key: "k")).Expect(204);
        (await ReleaseAsync(granted, reopen: true, key: "k")).ExpectProblem(410, "lease-lost");

        (await AcquireAsync("""{"waitMs":60000}""")).Expect(200);

        Assert.True(TimeProvider.System.GetElapsedTime(start) >= TimeSpan.FromSeconds(1.5));
    }

    [Fact]
    public async Task Release_with_reopen_makes_the_lock_available_immediately()
    {
        Answer granted = (await AcquireAsync("""{"minHoldMs":60000}""")).Expect(200);

        (await ReleaseAsync(granted, reopen: true)).Expect(204);

        (await AcquireAsync()).Expect(200);
    }

    [Theory]
    [InlineData("acquire", "minHoldMs", """{"minHoldMs":-1}""")]
    [InlineData("release", "reopen", """{"leaseId":"x","reopen":1}""")]
    public async Task Invalid_value_is_rejected(string call, string member, string json) =>
        (await fixture.Caller.PostAsync($"{Lock}/{call}", json)).ExpectProblem(400, "invalid-request").ExpectErrors(member);

    private Task<Answer> AcquireAsync(string? json = null) => fixture.Caller.PostAsync($"{Lock}/acquire", json);

    private Task<Answer> ReleaseAsync(Answer granted, bool reopen = false, string? key = null) =>
        fixture.Caller.SendAsync(
            HttpMethod.Post,
            $"{Lock}/release",
            $$"""{"leaseId":"{{granted.Text("leaseId")}}","reopen":{{(reopen ? "true" : "false")}}}""",
            key is null ? [] : [("Idempotency-Key", key)]
        );
}
