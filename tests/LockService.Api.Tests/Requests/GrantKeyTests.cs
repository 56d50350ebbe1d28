using Xunit;

namespace LockService.Api.Tests.Requests;

/// <summary>Two clients that send the same idempotency key get the same lease, so a call that grants a lease needs a random key.</summary>
public sealed class GrantKeyTests(ServiceFixture fixture)
{
    private const string Header = "Idempotency-Key";

    private readonly string _name = $"keys-{Guid.NewGuid():n}";

    [Theory]
    [InlineData("locks/NAME/acquire", "{}")]
    [InlineData("semaphores/NAME/acquire", """{"limit":1}""")]
    [InlineData("elections/NAME/campaign", """{"candidate":"ann"}""")]
    [InlineData("groups/NAME/join", """{"member":"ann"}""")]
    [InlineData("once/NAME", "{}")]
    [InlineData("queues/NAME/dequeue", "{}")]
    public async Task Every_call_that_grants_a_lease_rejects_a_derived_key_and_accepts_a_random_one(string route, string body)
    {
        string path = $"/v1/{route.Replace("NAME", _name, StringComparison.Ordinal)}";

        Response rejected = await fixture.Caller.PostAsync(path, body, (Header, "nightly-2027-01-31"));

        rejected.ExpectProblem(400, "invalid-request").ExpectErrors(Header);
        Assert.Contains("openssl rand -hex 16", rejected.Text("detail"), StringComparison.Ordinal);
        Assert.DoesNotContain(await fixture.Tree.ResourcesAsync(), znode => znode.Contains(_name, StringComparison.Ordinal));
        (await fixture.Caller.PostAsync(path, body, (Header, $"{Guid.NewGuid()}"))).Expect(200);
    }

    /// <summary>Most HTTP clients and proxies join the values of a repeated header with commas.</summary>
    [Fact]
    public async Task Key_that_is_sent_twice_is_reported_as_such()
    {
        Response rejected = await fixture.Caller.PostAsync(
            $"/v1/locks/{_name}/acquire",
            "{}",
            (Header, $"{Guid.NewGuid()}, {Guid.NewGuid()}")
        );

        Assert.Contains("must be sent once", rejected.ExpectProblem(400, "invalid-request").Text("detail"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Verify_ignores_a_key()
    {
        string verify = $"/v1/locks/{_name}/verify";
        Response held = await fixture.Caller.PostAsync($"/v1/locks/{_name}/acquire", "{}");
        string body = $$"""{"leaseId":"{{held.Text("leaseId")}}"}""";
        Assert.Equal("""{"valid":true}""", (await fixture.Caller.PostAsync(verify, body, (Header, "k"))).Body);

        (await fixture.Caller.PostAsync($"/v1/locks/{_name}/release", body)).Expect(204);

        Assert.Equal("""{"valid":false}""", (await fixture.Caller.PostAsync(verify, body, (Header, "k"))).Body);
    }

    [Theory]
    [InlineData("8e03978e-40d5-43e8-bc93-6894a57f9324", 200)]
    [InlineData("\"8E03978E-40D5-43E8-BC93-6894A57F9324\"", 200)]
    [InlineData("0194b7a2-40d5-73e8-bc93-6894a57f9324", 200)]
    [InlineData("8e03978e40d553e8bc936894a57f9324", 200)]
    [InlineData("\"8E03978E40D533E8BC936894A57F9324\"", 200)]
    [InlineData("", 200)]
    [InlineData("8e03978e-40d5-33e8-bc93-6894a57f9324", 400)]
    [InlineData("8e03978e-40d5-53e8-bc93-6894a57f9324", 400)]
    [InlineData("00000000-0000-0000-0000-000000000000", 400)]
    [InlineData("00000000000000000000000000000000", 400)]
    [InlineData("ffffffff-ffff-ffff-FFFF-ffffffffffff", 400)]
    [InlineData("8e03978e40d543e8bc936894a57f932", 400)]
    [InlineData("8e03978e40d543e8bc936894a57f93245", 400)]
    [InlineData("8e03978e40d543e8bc936894a57f932g", 400)]
    [InlineData("8e03978e4-0d5-43e8-bc93-6894a57f9324", 400)]
    [InlineData("0x03978e-40d5-43e8-bc93-6894a57f9324", 400)]
    [InlineData("{8e03978e-40d5-43e8-bc93-6894a57f9324}", 400)]
    [InlineData("\" 8e03978e40d543e8bc936894a57f9324\"", 400)]
    [InlineData("order-8e03978e-40d5-43e8-bc93-6894a57f9324", 400)]
    public async Task Key_must_be_a_random_UUID_or_32_hex_digits(string key, int status) =>
        (await fixture.Caller.PostAsync($"/v1/locks/{_name}/acquire", null, (Header, key))).Expect(status);

    [Theory]
    [InlineData("orders%2F8e03978e-40d5-43e8-bc93-6894a57f9324", "8e03978e-40d5-43e8-bc93-6894a57f9324")]
    [InlineData("order-8E03978E-40D5-43E8-BC93-6894A57F9324.pay", "8e03978e40d543e8bc936894a57f9324")]
    [InlineData("%38e03978e40d543e8bc936894a57f9324", "\"8E03978E-40D5-43E8-BC93-6894A57F9324\"")]
    [InlineData("order_8e03978e_40d5_43e8_bc93_6894a57f9324", "8e03978e-40d5-43e8-bc93-6894a57f9324")]
    public async Task Key_that_occurs_in_the_name_is_rejected(string name, string key)
    {
        Response rejected = await fixture.Caller.PostAsync($"/v1/locks/{name}/acquire", null, (Header, key));

        rejected.ExpectProblem(400, "invalid-request").ExpectErrors(Header);
    }
}
