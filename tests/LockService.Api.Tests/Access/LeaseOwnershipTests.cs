using System.Security.Claims;
using LockService.Api.Access;
using LockService.Api.Principals;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace LockService.Api.Tests.Access;

/// <summary>A publicly readable identifier does not let one principal act on another's lease, unless it has the admin permission.</summary>
[Collection(SharedKeyedService.Name)]
public sealed class LeaseOwnershipTests(KeyedService service)
{
    private readonly string _name = Guid.NewGuid().ToString("n");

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
