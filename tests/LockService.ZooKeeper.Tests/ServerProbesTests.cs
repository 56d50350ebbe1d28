using System.Net;
using LockService.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests;

/// <summary>Listens at several loopback addresses, which not every operating system has.</summary>
[Trait("Category", "Integration")]
public sealed class ServerProbesTests
{
    [Fact]
    public async Task Every_address_of_a_host_name_is_classified()
    {
        await using var own = new InMemoryTestServer();
        await using var other = new InMemoryTestServer();
        IPEndPoint[] at = [.. Enumerable.Range(1, 4).Select(i => IPEndPoint.Parse($"127.0.0.{i}:{own.Port}"))];
        using var toOwn = new ZooKeeperProxy(own.Port, at[1]);
        using var toOther = new ZooKeeperProxy(other.Port, at[2]);
        await using var client = new ZooKeeperClient(
            PatientOptions.For($"zookeeper:{own.Port}") with
            {
                Names = new NameResolver(_ => [.. at.Select(endpoint => endpoint.Address)], TimeSpan.FromSeconds(10)),
            }
        );

        IReadOnlyDictionary<IPEndPoint, Membership> found = await client.FindMembersAsync("/marker");

        Assert.Equal(
            [Membership.Member, Membership.Member, Membership.Foreign, Membership.Unknown],
            at.Select(endpoint => found[endpoint])
        );
        Assert.Null(await client.ExistsAsync("/marker"));
    }
}
