using Xunit;

namespace LockService.Api.Tests.Locks;

/// <summary>Locks that stay closed after their release, as the contract shows them; how that works is tested with the recipe.</summary>
[Collection(SharedService.Name)]
public sealed class MinHoldEndpointTests(ServiceFixture fixture)
{
    private readonly string _name = $"once-{Guid.NewGuid():n}";

    private string Lock => $"/v1/locks/{_name}";

    [Fact]
    public async Task After_a_release_the_lock_has_no_holder_and_says_how_long_it_is_closed_and_after_whom()
    {
        Answer granted = await AcquireAsync("""{"owner":"server-a","minHoldMs":2678400000}""");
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
    public async Task Who_waits_gets_the_lock_when_it_opens_and_a_repeated_release_changes_nothing()
    {
        long start = TimeProvider.System.GetTimestamp();
        Answer granted = await AcquireAsync("""{"minHoldMs":1500}""");
        (await ReleaseAsync(granted, key: "k")).Expect(204);
        (await ReleaseAsync(granted, key: "k")).Expect(204);

        (await AcquireAsync("""{"waitMs":60000}""")).Expect(200);

        Assert.True(TimeProvider.System.GetElapsedTime(start) >= TimeSpan.FromSeconds(1.5));
    }

    [Fact]
    public async Task A_release_that_reopens_the_lock_lets_the_next_one_have_it()
    {
        Answer granted = await AcquireAsync("""{"minHoldMs":60000}""");

        (await ReleaseAsync(granted, reopen: true)).Expect(204);

        (await AcquireAsync()).Expect(200);
    }

    [Theory]
    [InlineData("acquire", "minHoldMs", """{"minHoldMs":-1}""")]
    [InlineData("acquire", "priority", """{"priority":-1}""")]
    [InlineData("release", "reopen", """{"leaseId":"x","reopen":1}""")]
    public async Task What_is_no_value_is_refused(string call, string member, string json) =>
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
