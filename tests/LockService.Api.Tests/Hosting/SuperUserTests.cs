using LockService.Api.Tests.Guards;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Api.Tests.Hosting;

[Trait("Category", "Integration")]
public sealed class SuperUserTests
{
    private readonly int _port = FreePort.Next();

    [Fact]
    public async Task Only_the_super_user_can_delete_a_znode_whose_ACL_denies_all_access()
    {
        // The digest of super:test, from ZooKeeper's own tests.
        await using StandaloneService service = await StandaloneService.StartAsync(
            $"EmbeddedPort={_port}",
            "EmbeddedSuperDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU="
        );
        await using ZooKeeperClient super = Open("test");
        await using ZooKeeperClient other = Open("guess");
        await other.CreateAsync("/closed", acl: [new Acl(Permissions.Create, "world", "anyone")]);
        await other.CreateAsync("/closed/child");

        Assert.Equal(ErrorCode.NoAuth, (await Assert.ThrowsAsync<RequestRejectedException>(() => other.DeleteAsync("/closed/child"))).Code);
        await super.DeleteAsync("/closed/child");
    }

    private ZooKeeperClient Open(string password) =>
        new(
            new ZooKeeperOptions
            {
                Servers = ConnectString.Parse($"127.0.0.1:{_port}"),
                SessionTimeout = TimeSpan.FromMinutes(1),
                Credentials = new CredentialOptions { Digest = [new UserPassword("super", password)], AllowPasswordsWithoutTls = true },
            }
        );
}
