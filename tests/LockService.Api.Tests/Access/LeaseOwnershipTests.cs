using System.Security.Claims;
using LockService.Api.Access;
using LockService.Testing;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace LockService.Api.Tests.Access;

/// <summary>A publicly readable identifier does not let one principal act on another's lease, unless it has the admin permission.</summary>
[Collection(SharedKeyedService.Name)]
public sealed class LeaseOwnershipTests(KeyedService service)
{
    private static readonly HttpMethod s_lock = new("LOCK");
    private static readonly HttpMethod s_unlock = new("UNLOCK");

    private readonly string _name = Guid.NewGuid().ToString("n");

    [Fact]
    public async Task Terraform_lock_ID_from_an_error_does_not_let_another_principal_write_or_unlock()
    {
        string path = $"/terraform/{_name}";
        (Caller ann, Caller bob, Caller admin) = await CallersAsync($"use locks/terraform:{_name}", $"use config/terraform:{_name}");
        (await ann.SendAsync(s_lock, path, """{"ID":"a","Who":"ann@pc"}""")).Expect(200);
        string id = (await bob.SendAsync(s_lock, path, """{"ID":"b","Who":"bob@pc"}""")).ExpectProblem(423, "state-locked").Text("ID");

        Answer write = await bob.PostAsync($"{path}?ID={id}", "{}");
        Answer unlock = await bob.SendAsync(s_unlock, path, $$"""{"ID":"{{id}}"}""");

        Assert.All([write, unlock], refused =>
            Assert.Equal($"admin locks/terraform:{_name}", refused.ExpectProblem(403, "forbidden").Text("missing"))
        );
        Assert.Equal("ann", (await ann.PostAsync($"{path}?ID=a", "{}")).Expect(200).Text("modifiedBy"));
        Assert.Equal(
            "lock a of ann@pc",
            (await ann.GetAsync($"/v1/config/terraform:{_name}/history")).Expect(200).Json["items"]![0]!["comment"]!.ToString()
        );
        Assert.Equal("admin", (await admin.PostAsync($"{path}?ID=a", "[]")).Expect(200).Text("modifiedBy"));
        (await admin.SendAsync(s_unlock, path, """{"ID":"a"}""")).Expect(200);
        (await bob.SendAsync(s_lock, path, """{"ID":"b"}""")).Expect(200);
    }

    [Fact]
    public async Task Dapr_owner_unlocks_only_for_the_same_principal()
    {
        (Caller ann, Caller bob, Caller admin) = await CallersAsync($"use locks/store:{_name}");
        string locked = $$"""{"resourceId":"{{_name}}","lockOwner":"worker","expiryInSeconds":600}""";
        string unlocked = $$"""{"resourceId":"{{_name}}","lockOwner":"worker"}""";
        (await ann.PostAsync("/v1.0-alpha1/lock/store", locked)).Expect(200);

        Assert.Equal("""{"status":2}""", (await bob.PostAsync("/v1.0-alpha1/unlock/store", unlocked)).Expect(200).Body);
        Assert.True((bool)(await bob.GetAsync($"/v1/locks/store:{_name}")).Expect(200).Json["held"]!);

        Assert.Equal("""{"status":0}""", (await ann.PostAsync("/v1.0-alpha1/unlock/store", unlocked)).Expect(200).Body);
        (await ann.PostAsync("/v1.0-alpha1/lock/store", locked)).Expect(200);
        Assert.Equal("""{"status":0}""", (await admin.PostAsync("/v1.0-alpha1/unlock/store", unlocked)).Expect(200).Body);
    }

    [Fact]
    public async Task Group_member_can_be_replaced_only_by_the_same_principal()
    {
        string join = $"/v1/groups/{_name}/join";
        (Caller ann, Caller bob, Caller admin) = await CallersAsync($"use groups/{_name}");
        string first = (await ann.PostAsync(join, """{"member":"worker"}""")).Expect(200).Text("leaseId");

        (await bob.PostAsync(join, """{"member":"worker"}""")).ExpectProblem(409, "name-taken");

        (await ann.PostAsync($"/v1/groups/{_name}/renew", $$"""{"leaseId":"{{first}}"}""")).Expect(200);
        string second = (await ann.PostAsync(join, """{"member":"worker"}""")).Expect(200).Text("leaseId");
        (await ann.PostAsync($"/v1/groups/{_name}/renew", $$"""{"leaseId":"{{first}}"}""")).ExpectProblem(410, "lease-lost");
        (await admin.PostAsync(join, """{"member":"worker"}""")).Expect(200);
        (await ann.PostAsync($"/v1/groups/{_name}/renew", $$"""{"leaseId":"{{second}}"}""")).ExpectProblem(410, "lease-lost");
    }

    [Fact]
    public async Task Barrier_participant_name_is_reserved_for_its_principal()
    {
        string arrive = $"/v1/barriers/{_name}/arrive";
        (Caller ann, Caller bob, _) = await CallersAsync($"use barriers/{_name}");
        Task<Answer> waiting = ann.PostAsync(arrive, """{"participant":"a","parties":2,"data":1,"waitMs":600000}""");
        await Eventually.TrueAsync("ann waits", async () =>
            (await ann.GetAsync($"/v1/barriers/{_name}")).Expect(200).Json["participants"]!.AsArray().Count == 1
        );

        (await bob.PostAsync(arrive, """{"participant":"a","parties":2,"data":2,"waitMs":600000}""")).ExpectProblem(409, "name-taken");

        (await bob.PostAsync(arrive, """{"participant":"b","parties":2,"waitMs":600000}""")).Expect(200);
        Assert.Equal(1, (int)(await waiting).Expect(200).Json["participants"]![0]!["data"]!);
    }

    [Fact]
    public async Task Lease_id_can_be_used_by_another_principal()
    {
        (Caller ann, Caller bob, _) = await CallersAsync($"use locks/{_name}");
        string lease = (await ann.PostAsync($"/v1/locks/{_name}/acquire")).Expect(200).Text("leaseId");

        (await bob.PostAsync($"/v1/locks/{_name}/renew", $$"""{"leaseId":"{{lease}}"}""")).Expect(200);
        (await bob.PostAsync($"/v1/locks/{_name}/release", $$"""{"leaseId":"{{lease}}"}""")).Expect(204);
    }

    [Fact]
    public void Lease_granted_without_authentication_can_be_used_by_any_principal()
    {
        var caller = new CallerIdentity("ann", "test", "key", new Permissions([Permission.Parse("use *")!]), () => null);
        var context = new DefaultHttpContext { User = new ClaimsPrincipal(caller) };
        Func<string?, bool> counts = LeaseOwnership.MayActOn(context, "locks", "a");

        Assert.Equal([true, true, false], new[] { null, "ann", "bob" }.Select(counts));
    }

    /// <summary>Creates two principals with the same permissions, and an administrator.</summary>
    private async Task<(Caller Ann, Caller Bob, Caller Admin)> CallersAsync(params string[] permissions)
    {
        TestKey[] keys = await service.AddAsync(("ann", permissions), ("bob", permissions), ("admin", ["admin *"]));
        return (keys[0].CallerOf(service), keys[1].CallerOf(service), keys[2].CallerOf(service));
    }
}
