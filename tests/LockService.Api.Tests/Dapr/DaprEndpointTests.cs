using LockService.Api.Tests.Access;
using Xunit;

namespace LockService.Api.Tests.Dapr;

/// <summary>Locks as a program of Dapr takes them, with the answers that Dapr gives.</summary>
[Collection(SharedService.Name)]
public sealed class DaprEndpointTests(ServiceFixture fixture)
{
    private readonly string _resource = $"{Guid.NewGuid():n}";

    private string Lock => $"/v1/locks/store:{_resource}";

    [Fact]
    public async Task A_resource_is_locked_once_be_it_for_the_same_owner()
    {
        Assert.Equal("""{"success":true}""", (await LockAsync("vader")).Expect(200).Body);

        Assert.Equal("""{"success":false}""", (await LockAsync("luke")).Expect(200).Body);
        Assert.Equal("""{"success":false}""", (await LockAsync("vader")).Expect(200).Body);
        Assert.Equal("vader", (string)(await fixture.Caller.GetAsync(Lock)).Json["holders"]![0]!["owner"]!);
        (await fixture.Caller.PostAsync($"{Lock}/acquire")).ExpectProblem(409, "lock-held");
    }

    [Fact]
    public async Task An_unlock_tells_what_became_of_it_in_the_numbers_of_Dapr()
    {
        Assert.Equal("""{"status":1}""", (await UnlockAsync("vader")).Expect(200).Body);
        await LockAsync("vader");

        Assert.Equal("""{"status":2}""", (await UnlockAsync("luke")).Expect(200).Body);
        Assert.Equal("""{"status":0}""", (await UnlockAsync("vader")).Expect(200).Body);
        Assert.Equal("""{"success":true}""", (await LockAsync("luke")).Expect(200).Body);
    }

    [Fact]
    public async Task The_name_of_an_owner_ends_no_lease_that_was_not_taken_with_Dapr()
    {
        (await fixture.Caller.PostAsync($"{Lock}/acquire", """{"owner":"vader"}""")).Expect(200);

        Assert.Equal("""{"status":2}""", (await UnlockAsync("vader")).Expect(200).Body);
    }

    [Fact]
    public async Task A_repeated_request_is_answered_again_under_a_key()
    {
        await LockAsync("vader", ("Idempotency-Key", "a"));

        Assert.Equal("""{"success":true}""", (await LockAsync("vader", ("Idempotency-Key", "a"))).Expect(200).Body);
        await UnlockAsync("vader", ("Idempotency-Key", "b"));
        Assert.Equal("""{"status":0}""", (await UnlockAsync("vader", ("Idempotency-Key", "b"))).Expect(200).Body);
    }

    [Theory]
    [InlineData("""{"resourceId":"a b","lockOwner":"x","expiryInSeconds":1}""", "resourceId")]
    [InlineData("""{"lockOwner":"x","expiryInSeconds":1}""", "resourceId")]
    [InlineData("""{"resourceId":"a","expiryInSeconds":1}""", "lockOwner")]
    [InlineData("""{"resourceId":"a","lockOwner":"x"}""", "expiryInSeconds")]
    [InlineData("""{"resourceId":"a","lockOwner":"x","expiryInSeconds":86401}""", "expiryInSeconds")]
    public async Task What_cannot_be_locked_is_refused(string body, string member) =>
        (await fixture.Caller.PostAsync("/v1.0-alpha1/lock/store", body)).ExpectProblem(400, "invalid-request").ExpectErrors(member);

    private Task<Answer> LockAsync(string owner, params (string, string)[] headers) =>
        fixture.Caller.PostAsync(
            "/v1.0-alpha1/lock/store",
            $$"""{"resourceId":"{{_resource}}","lockOwner":"{{owner}}","expiryInSeconds":600}""",
            headers
        );

    private Task<Answer> UnlockAsync(string owner, params (string, string)[] headers) =>
        fixture.Caller.PostAsync("/v1.0-alpha1/unlock/store", $$"""{"resourceId":"{{_resource}}","lockOwner":"{{owner}}"}""", headers);
}

/// <summary>The same where callers need a key.</summary>
[Collection(SharedKeyedService.Name)]
public sealed class DaprAccessTests(KeyedService service)
{
    [Fact]
    public async Task The_token_of_Dapr_is_a_key_and_counts_for_the_locks_that_it_may_use()
    {
        TestKey key = (await service.AddAsync(("dapr", ["use locks/store:mine.*"])))[0];
        var caller = new Caller(service.Process.Http, ("dapr-api-token", key.Text));

        (await caller.PostAsync("/v1.0-alpha1/lock/store", """{"resourceId":"mine.a","lockOwner":"x","expiryInSeconds":60}""")).Expect(200);

        Answer refused = await caller.PostAsync(
            "/v1.0-alpha1/lock/store",
            """{"resourceId":"other","lockOwner":"x","expiryInSeconds":60}"""
        );
        Assert.Equal("use locks/store:other", refused.ExpectProblem(403, "forbidden").Text("missing"));
        (await caller.GetAsync("/v1/locks/store:mine.a")).ExpectProblem(401, "unauthenticated");
    }
}
