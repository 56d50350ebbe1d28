using Xunit;

namespace LockService.Api.Tests.Preview.Once;

/// <summary>The HTTP contract of single-flight values.</summary>
public sealed class OnceEndpointTests(ServiceFixture fixture)
{
    private readonly string _key = $"value-{Guid.NewGuid():n}";

    [Fact]
    public async Task First_client_becomes_the_loader_and_the_others_get_its_value()
    {
        Response loader = (await GetAsync("""{"ttlMs":60000}""")).Expect(200);
        Task<Response> waiting = GetAsync("""{"waitMs":600000}""");
        Response refused = await GetAsync("""{"waitMs":0}""");

        (await PutAsync($$"""{"leaseId":"{{loader.Text("leaseId")}}","value":{"a":[1,null] } }""")).Expect(204);

        Assert.Equal(
            ["key", "role", "leaseId", "fencingToken", "owner", "ttlMs", "waitedMs", "acquiredAt", "expiresAt"],
            loader.Json.Select(member => member.Key)
        );
        Assert.Equal((_key, "loader", 60_000), (loader.Text("key"), loader.Text("role"), loader.Number("ttlMs")));
        refused.ExpectProblem(409, "not-loaded");
        Assert.Equal(("1", 1_000), (refused.Headers["Retry-After"], refused.Number("retryAfterMs")));
        foreach (Response reader in new[] { await waiting, await GetAsync() })
        {
            Assert.Equal(["key", "role", "value", "ageMs"], reader.Expect(200).Json.Select(member => member.Key));
            Assert.Equal(("reader", """{"a":[1,null]}"""), (reader.Text("role"), reader.Json["value"]!.ToJsonString()));
        }

        (await PutAsync($$"""{"leaseId":"{{loader.Text("leaseId")}}","value":2}""")).ExpectProblem(410, "lease-lost");
    }

    [Fact]
    public async Task A_value_may_be_null()
    {
        string lease = (await GetAsync()).Expect(200).Text("leaseId");

        (await PutAsync($$"""{"leaseId":"{{lease}}","value":null}""")).Expect(204);

        Response reader = (await GetAsync()).Expect(200);
        Assert.True(reader.Json.ContainsKey("value"));
        Assert.Null(reader.Json["value"]);
    }

    [Fact]
    public async Task Loader_can_renew_and_release_and_invalidation_ends_its_lease()
    {
        string first = (await GetAsync()).Expect(200).Text("leaseId");
        Assert.Equal(90_000, (await PostAsync("renew", $$"""{"leaseId":"{{first}}","ttlMs":90000}""")).Expect(200).Number("ttlMs"));
        Assert.Equal("once", (await fixture.Caller.GetAsync($"/v1/leases/{first}")).Expect(200).Text("kind"));
        (await PostAsync("release", $$"""{"leaseId":"{{first}}"}""")).Expect(204);
        string second = (await GetAsync()).Expect(200).Text("leaseId");

        (await fixture.Caller.SendAsync(HttpMethod.Delete, $"/v1/once/{_key}", null)).Expect(204);

        (await PutAsync($$"""{"leaseId":"{{second}}","value":1}""")).ExpectProblem(410, "lease-lost");
        Assert.Equal("loader", (await GetAsync()).Expect(200).Text("role"));
    }

    [Theory]
    [InlineData("""{"value":1}""", "leaseId")]
    [InlineData("""{"leaseId":"x"}""", "value")]
    [InlineData("""{"leaseId":"x","value":1,"ttlMs":0}""", "ttlMs")]
    public async Task Invalid_request_is_rejected(string body, string member)
    {
        Response refused = await PutAsync(body);

        refused.ExpectProblem(400, "invalid-request");
        Assert.Contains(member, refused.Json["errors"]!.AsObject().Select(error => error.Key));
    }

    [Fact]
    public async Task A_value_of_more_than_256_KiB_is_too_large()
    {
        string lease = (await GetAsync()).Expect(200).Text("leaseId");

        (await PutAsync($$"""{"leaseId":"{{lease}}","value":"{{new string('x', 256 * 1024)}}"}""")).ExpectProblem(413, "too-large");
        (await PutAsync($$"""{"leaseId":"{{lease}}","value":"{{new string('x', (256 * 1024) - 2)}}"}""")).Expect(204);
    }

    private Task<Response> GetAsync(string? body = null) => fixture.Caller.PostAsync($"/v1/once/{_key}", body);

    private Task<Response> PutAsync(string body) => fixture.Caller.SendAsync(HttpMethod.Put, $"/v1/once/{_key}", body);

    private Task<Response> PostAsync(string verb, string body) => fixture.Caller.PostAsync($"/v1/once/{_key}/{verb}", body);
}
