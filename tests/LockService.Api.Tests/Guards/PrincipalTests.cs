using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using LockService.Api.Tests.Access;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Guards;

/// <summary>The guards where callers say who they are.</summary>
public sealed class PrincipalTests(KeyedService service) : IClassFixture<KeyedService>
{
    [Fact]
    public async Task The_audit_names_principals_and_what_their_requests_name_without_any_secret()
    {
        TestKey[] keys = await service.AddAsync(("audited", ["use locks/a*"]));
        Caller caller = keys[0].CallerOf(service);
        string lease = (await caller.PostAsync("/v1/multilocks/acquire", """{"locks":[{"name":"a1"},{"name":"a2"}]}"""))
            .Expect(200)
            .Text("leaseId");
        (await caller.PostAsync("/v1/multilocks/release", $$"""{"leaseId":"{{lease}}"}""")).Expect(204);
        (await caller.PostAsync("/v1/multilocks/acquire", """{"locks":[{"name":"a1"},{"name":"b1"}]}""")).Expect(403);

        await Eventually.TrueAsync("all is told", () => Lines().Count == 3);

        Assert.Equal(["a1 a2 200", "a1 204", "a1 b1 403"], Lines().Select(line => $"{line["Resource"]} {line["Status"]}"));
        Assert.All(Lines(), line => Assert.StartsWith((string)line["KeyId"]!, keys[0].Text, StringComparison.Ordinal));
        string all = string.Join('\n', service.Process.AuditTail());
        Assert.DoesNotContain(lease[..20], all, StringComparison.Ordinal);
        Assert.DoesNotContain(keys[0].Text[^43..], all, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Strangers_are_told_of_and_any_host_will_do()
    {
        // Of the many refusals of one address not all are told, and other tests were refused from here just now.
        await Eventually.TrueAsync("it is told", async () =>
        {
            Answer refused = await service.Nobody.PostAsync("/v1/locks/stranger/acquire", null, ("Host", "locks.example.com"));
            refused.ExpectProblem(401, "unauthenticated");
            return service.Process.AuditTail().Any(line => line.Contains("\"stranger\"", StringComparison.Ordinal));
        });
    }

    [Fact]
    public async Task Nobody_can_have_anothers_request_forgotten_whatever_he_knows_of_it()
    {
        TestKey[] keys = await service.AddAsync(("forgetful", ["use counters/f*"]), ("forger", ["use counters/f*"]));
        (Caller owner, Caller forger) = (keys[0].CallerOf(service), keys[1].CallerOf(service));
        string told = (await IncrementAsync()).Expect(200).Headers["Idempotency-Record"];
        byte[] digest = SHA256.HashData(Encoding.UTF8.GetBytes("forgetful\0POST\0/v1/counters/{name}/increment\0f1\0key"));
        string guessed = Convert.ToHexStringLower(digest)[..3] + Base64Url.EncodeToString(digest)[..22];

        Assert.StartsWith(guessed, told, StringComparison.Ordinal);
        foreach (string record in (string[])[guessed, guessed + new string('0', told.Length - guessed.Length), told])
        {
            (await ForgetAsync(forger, record)).ExpectProblem(400, "invalid-request");
        }

        Answer again = await IncrementAsync();
        Assert.Equal((1, "true"), (again.Expect(200).Number("value"), again.Headers["Idempotency-Replayed"]));
        (await ForgetAsync(owner, told)).Expect(204);
        Assert.Equal(2, (await IncrementAsync()).Expect(200).Number("value"));

        Task<Answer> IncrementAsync() => owner.PostAsync("/v1/counters/f1/increment", null, ("Idempotency-Key", "key"));

        static Task<Answer> ForgetAsync(Caller caller, string record) =>
            caller.PostAsync("/v1/idempotency/forget", $$"""{"records":["{{record}}"]}""");
    }

    private List<JsonObject> Lines() => [.. service.Process.AuditedRequests().Where(request => (string?)request["Principal"] == "audited")];
}
