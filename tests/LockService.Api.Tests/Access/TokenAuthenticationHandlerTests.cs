using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Access;

/// <summary>What a token's claims grant, and why credentials are rejected.</summary>
[Collection(SharedKeyedService.Name)]
public sealed class TokenAuthenticationHandlerTests(KeyedService service)
{
    [Theory]
    [InlineData("""{"scope":"use:locks/users/eve\u00a0admin:locks/payroll"}""")]
    [InlineData("""{"scope":"use:locks/users/eve\u3000admin:locks/payroll"}""")]
    [InlineData("""{"scope":"use:locks/users/eve\tadmin:locks/payroll"}""")]
    [InlineData("""{"scope":"use:locks/users/eve\nadmin:*"}""")]
    [InlineData("""{"scope":"admin:locks/%2A"}""")]
    [InlineData("""{"scope":"admin:locks/pay%2a"}""")]
    [InlineData("""{"scope":"admin locks/payroll"}""")]
    [InlineData("""{"scope":"openid admin *"}""")]
    [InlineData("""{"scope":["use:locks/users/eve admin:locks/payroll"]}""")]
    [InlineData("""{"scope":{"note":"not admin:* at all"}}""")]
    [InlineData("""{"scope":[["not admin:* at all"]]}""")]
    [InlineData("""{"SCOPE":"admin:*"}""")]
    public async Task Scope_grants_nothing_that_it_does_not_say(string claims) =>
        (await ForceReleaseAsync(claims)).ExpectProblem(403, "forbidden");

    [Theory]
    [InlineData("""{"scope":"openid  admin:locks/pay* email"}""")]
    [InlineData("""{"scope":"admin:*/p%61yroll"}""")]
    [InlineData("""{"scope":["openid","admin:locks/payroll"]}""")]
    [InlineData("""{"scope":["admin locks/payroll"]}""")]
    public async Task Scope_in_a_string_or_an_array_grants_its_permission(string claims) => (await ForceReleaseAsync(claims)).Expect(204);

    [Theory]
    [InlineData("{}", """{"crit":["x"],"x":1}""", "'crit'")]
    [InlineData("{}", """{"crit":"b64","b64":false}""", "'crit'")]
    [InlineData("{}", """{"crit":null}""", "'crit'")]
    [InlineData("{}", """{"alg":"none"}""", "signature")]
    [InlineData("""{"aud":"elsewhere"}""", "{}", "audience 'elsewhere'")]
    [InlineData("""{"iss":"https://other.example"}""", "{}", "issuer 'https://other.example'")]
    [InlineData("""{"exp":1000000000}""", "{}", "expired at 2001-09-09")]
    [InlineData("""{"nbf":4000000000,"exp":4000000001}""", "{}", "not valid before 2096-10-02")]
    [InlineData("""{"iss":null}""", "{}", "")]
    [InlineData("""{"aud":null}""", "{}", "")]
    [InlineData("""{"exp":null}""", "{}", "")]
    [InlineData("{}", """{"alg":null}""", "")]
    [InlineData("{}", """{"alg":"HS256"}""", "signature")]
    [InlineData("""{"sub":""}""", "{}", "'sub'")]
    [InlineData("""{"sub":["ada","root"]}""", "{}", "")]
    public async Task Invalid_token_is_rejected_and_the_reason_is_logged(string claims, string header, string reason) =>
        Assert.Contains(reason, await ReasonForAsync(service.Issuer.HeaderWith(claims, header)), StringComparison.Ordinal);

    [Fact]
    public async Task RSA_key_may_be_published_as_numbers_or_as_a_certificate()
    {
        using var rsa = RSA.Create(2048);
        using X509Certificate2 certificate = new CertificateRequest(
            "CN=issuer",
            rsa,
            HashAlgorithmName.SHA256,
            RSASignaturePadding.Pkcs1
        ).CreateSelfSigned(DateTimeOffset.UnixEpoch, service.Clocks.Soon().AddDays(1));
        string modulus = Base64Url.EncodeToString(rsa.ExportParameters(includePrivateParameters: false).Modulus);
        string asNumbers = $$"""{"kty":"RSA","kid":"r","n":"{{modulus}}","e":"AQAB"}""";
        string asCertificate = $$"""{"kty":"RSA","kid":"r","x5c":["{{Convert.ToBase64String(certificate.RawData)}}"]}""";
        string signed = string.Join('.', service.Issuer.HeaderWith(header: """{"alg":"RS256","kid":"r"}""").Value.Split(' ', '.')[1..3]);
        byte[] signature = rsa.SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var caller = new Caller(service.Instance.Http, ("Authorization", $"Bearer {signed}.{Base64Url.EncodeToString(signature)}"));

        // Each key is read twice, because a reload compares it with its previous version.
        foreach (string key in new[] { asNumbers, asNumbers, asCertificate, asCertificate })
        {
            using var added = new TokenIssuer("added");
            service.Replace(service.PathOf("issuer.json"), $$"""{"keys":[{{key}},{{added.Key}},{{service.Issuer.Key}}]}""");
            await Eventually.TrueAsync("the keys are reloaded", async () =>
                (int)(await service.Nobody.GetAsync("/v1/locks/a", added.HeaderWith())).Status == 200
            );

            (await caller.GetAsync("/v1/locks/a")).Expect(200);
        }
    }

    [Theory]
    [InlineData("alg", "\"ES256\"", null)]
    [InlineData("alg", "\"ES384\"", "not published for the algorithm 'ES256'")]
    [InlineData("key_ops", """["sign","verify"]""", null)]
    [InlineData("key_ops", """["deriveKey"]""", "no current signing key")]
    [InlineData("key_ops", "[]", "no current signing key")]
    public async Task Key_verifies_tokens_only_if_it_is_published_for_that_operation_and_algorithm(
        string field,
        string value,
        string? reason
    )
    {
        using var restricted = new TokenIssuer("restricted");
        using var added = new TokenIssuer("added");
        JsonNode key = JsonNode.Parse(restricted.Key)!;
        key[field] = JsonNode.Parse(value);

        service.Replace(service.PathOf("issuer.json"), $$"""{"keys":[{{key.ToJsonString()}},{{added.Key}},{{service.Issuer.Key}}]}""");
        await Eventually.TrueAsync("the keys are reloaded", async () =>
            (int)(await service.Nobody.GetAsync("/v1/locks/a", added.HeaderWith())).Status == 200
        );

        if (reason is null)
        {
            (await service.Nobody.GetAsync("/v1/locks/a", restricted.HeaderWith())).Expect(200);
        }
        else
        {
            Assert.Contains(reason, await ReasonForAsync(restricted.HeaderWith()), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Null_key_id_and_token_id_count_as_absent()
    {
        using var stranger = new TokenIssuer();

        Assert.Contains("signature", await ReasonForAsync(stranger.HeaderWith(header: """{"kid":null}""")), StringComparison.Ordinal);
        (await service.Nobody.GetAsync("/v1/locks/a", service.Issuer.HeaderWith("""{"jti":null}""", """{"kid":null}"""))).Expect(200);
    }

    [Fact]
    public async Task Reason_for_rejecting_a_key_or_signature_is_logged_without_the_secret()
    {
        TestKey known = (await service.AddAsync(("mistyped", ["read *"])))[0];
        string id = known.Text.Split('.')[0];
        TestKey unknown = TestKey.New();
        string secret = unknown.Text.Split('.')[1];
        using var stranger = new TokenIssuer("k9");

        Assert.Equal("The API key is not in the key file.", await ReasonForAsync(unknown.Header));
        Assert.Equal($"The secret of the API key '{id}' is wrong.", await ReasonForAsync(("Authorization", $"Bearer {id}.{secret}")));
        Assert.Equal("The credential does not have the form of an API key.", await ReasonForAsync(("Authorization", $"Bearer {secret}")));
        Assert.Equal("The Authorization header has no bearer credential.", await ReasonForAsync(("Authorization", $"Basic {secret}")));
        Assert.Equal("The token is malformed.", await ReasonForAsync(("Authorization", "Bearer a.b.c")));
        Assert.Contains("key 'k9'", await ReasonForAsync(stranger.HeaderWith()), StringComparison.Ordinal);
        Assert.DoesNotContain(secret, service.Instance.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Log_names_the_principal_of_an_expired_key_or_token_but_not_of_a_wrong_secret_or_signature()
    {
        TestKey expired = TestKey.New(DateTimeOffset.UnixEpoch);
        string id = expired.Text.Split('.')[0];
        service.Set("billing", [expired], "read *");
        await service.AddAsync("loaded-with-billing", "read *");
        const string claims = """{"sub":"billing","nbf":1,"exp":60}""";
        using var stranger = new TokenIssuer();

        Assert.Equal($"The API key '{id}' of the principal 'billing' has expired.", await ReasonForAsync(expired.Header));
        Assert.Contains("'billing'", await ReasonForAsync(service.Issuer.HeaderWith(claims)), StringComparison.Ordinal);
        Assert.DoesNotContain("billing", await ReasonForAsync(stranger.HeaderWith(claims)), StringComparison.Ordinal);
        Assert.Equal(
            $"The secret of the API key '{id}' is wrong.",
            await ReasonForAsync(("Authorization", $"Bearer {id}.{TestKey.New().Text.Split('.')[1]}"))
        );
    }

    [Fact]
    public async Task Bidirectional_override_from_a_client_is_escaped_in_responses_and_logs()
    {
        var caller = new Caller(service.Instance.Http, service.Issuer.HeaderWith("""{"sub":"eve\u202e","scope":"admin:*"}"""));
        string path = $"/v1/locks/{Guid.NewGuid():n}";

        Response granted = (await caller.PostAsync($"{path}/acquire", """{"owner":"a\u202eb"}""")).Expect(200);
        Response held = (await caller.PostAsync($"{path}/acquire")).ExpectProblem(409, "lock-held");
        Response invalid = (await caller.PostAsync($"{path}/acquire", """{"mode":"a\u202eb"}""")).ExpectProblem(400, "invalid-request");
        (await caller.SendAsync(HttpMethod.Delete, $"{path}?force=true&reason=%E2%80%AEreversed", null)).Expect(204);
        await Eventually.TrueAsync("the force-release is audited", () =>
            service.Instance.AuditedRequests().Any(line => (string?)line["Reason"] == "\u202Ereversed")
        );

        Assert.Equal("a\u202Eb", granted.Text("owner"));
        string[] texts = [granted.Body, held.Body, held.Text("detail"), invalid.Text("detail"), service.Instance.Log];
        Assert.All(texts, text => Assert.DoesNotContain('\u202E', text));
    }

    private Task<Response> ForceReleaseAsync(string claims) =>
        service.Nobody.SendAsync(HttpMethod.Delete, "/v1/locks/payroll", null, service.Issuer.HeaderWith(claims));

    /// <summary>Sends a request that must get 401, and returns the reason in its audit entry. The client tries to forge the reason.</summary>
    private async Task<string> ReasonForAsync((string, string) credential)
    {
        string id = Guid.NewGuid().ToString("n");
        JsonObject? entry = null;

        // The request is repeated, because other tests may have used up this second's limit on logged rejections.
        await Eventually.TrueAsync("the rejection is audited", async () =>
        {
            Response response = await service.Nobody.SendAsync(
                HttpMethod.Delete,
                "/v1/locks/a?reason=forged",
                null,
                credential,
                ("X-Request-Id", id)
            );
            response.ExpectProblem(401, "unauthenticated");
            entry = service.Instance.AuditedRequests().FirstOrDefault(line => (string?)line["RequestId"] == id);
            return entry is not null;
        });
        return (string)entry!["Reason"]!;
    }
}
